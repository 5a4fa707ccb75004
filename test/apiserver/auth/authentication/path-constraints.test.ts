// The histories about authentication compare the other rules with kube-apiserver.
import { X509Certificate } from 'node:crypto';
import { meetsPathConstraints } from '../../../../apiserver/auth/authentication/path-constraints.ts';
import { octetString, oid, sequence } from '../../../../apiserver/pki/der-writer.ts';
import { issueCertificate } from '../../../support/certificates/certificate-traits.ts';

const extension = (id, ...bytes) => ({
  other: sequence(oid(id), octetString(Uint8Array.from(bytes))),
});

it.each([
  ['a leaf without digitalSignature', 'keyEncipherment', 'ca', true],
  ['a leaf for servers', 'serverAuth', 'ca', false],
  ['a CA for servers', 'clientAuth', 'serverAuth', false],
  ["Netscape's server type", 'netscapeServer', 'ca', false],
  ["Netscape's client type", extension('2.16.840.1.113730.1.1', 3, 2, 7, 0x80), 'ca', true],
  ['an issuer without the CA flag', 'clientAuth', 'onlyCertSign', false],
  ['a short RSA key', { keyType: ['rsa', { modulusLength: 1024 }] }, 'ca', false],
  ['a weak curve', 'clientAuth', { keyType: ['ec', { namedCurve: 'P-192' }] }, false],
  ['a malformed extension', extension('2.5.29.37', 5, 0), 'ca', false],
  ['name constraints', 'clientAuth', 'forbiddenName', false],
  ['policy constraints', 'explicitPolicy', 'ca', false],
])('meetsPathConstraints judges a path with %s', (_title, leafTrait, rootTrait, expected) => {
  const root = issueCertificate('CN=root', ['ca', rootTrait]);
  const path = [issueCertificate('CN=bob', [leafTrait], root), root];
  expect(meetsPathConstraints(path.map(({ cert }) => new X509Certificate(cert)))).toBe(expected);
});
