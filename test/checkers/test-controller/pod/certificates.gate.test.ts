import { createPrivateKey, X509Certificate } from 'node:crypto';
import {
  findCertificateLimits,
  issueCertificates,
} from '../../../../checkers/test-controller/pod/certificates.ts';

const metadata = { namespace: 'system', name: 'tls' };
const certificate = (spec) => ({
  apiVersion: 'cert-manager.io/v1',
  kind: 'Certificate',
  metadata,
  spec: { secretName: 'tls', dnsNames: ['web.system.svc'], ...spec },
});

it.each([
  [undefined, 'rsa', 'RSA PRIVATE KEY'],
  [{ algorithm: 'ECDSA', size: 384 }, 'ec', 'EC PRIVATE KEY'],
  [{ algorithm: 'ECDSA', encoding: 'PKCS8' }, 'ec', 'PRIVATE KEY'],
  [{ algorithm: 'Ed25519' }, 'ed25519', 'PRIVATE KEY'],
])('issueCertificates honors the privateKey %j', (privateKey, type, label) => {
  const [{ stringData }] = issueCertificates([certificate({ privateKey })]);
  const issued = new X509Certificate(stringData['tls.crt']);
  expect(issued.publicKey.asymmetricKeyType).toBe(type);
  expect(stringData['tls.key']).toContain(`-----BEGIN ${label}-----`);
  expect(issued.checkPrivateKey(createPrivateKey(stringData['tls.key']))).toBe(true);
  expect(issued.verify(new X509Certificate(stringData['ca.crt']).publicKey)).toBe(true);
  expect(issued.checkHost('web.system.svc')).toBe('web.system.svc');
});

it.each([
  [{ commonName: 'system:metrics', dnsNames: [] }, 'CN=system:metrics', undefined],
  [
    { commonName: 'web', ipAddresses: ['10.0.0.1'] },
    'CN=web',
    'DNS:web.system.svc, IP Address:10.0.0.1',
  ],
  [{ dnsNames: ['web:443'] }, '', 'DNS:web:443'],
])(
  'issueCertificates gives %j only the names that it asks for',
  (spec, subject, subjectAltName) => {
    const [{ stringData }] = issueCertificates([certificate(spec)]);
    const issued = new X509Certificate(stringData['tls.crt']);
    expect([issued.subject, issued.subjectAltName]).toEqual([subject, subjectAltName]);
  },
);

it('issueCertificates names the Certificate that has an invalid address', () => {
  expect(() => issueCertificates([certificate({ ipAddresses: ['10.0.0.1:443'] })])).toThrow(
    'Certificate tls: "10.0.0.1:443" in spec.ipAddresses is not an IP address',
  );
});

it("issueCertificates fills a placeholder, and keeps the user's own certificate", () => {
  const secret = (text) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata,
    data: { 'tls.crt': text },
  });
  const [placeholder, own] = [secret(''), secret('b3du')];
  expect(issueCertificates([certificate({}), placeholder])).toEqual([]);
  expect(placeholder.stringData['tls.crt']).toContain('BEGIN CERTIFICATE');
  expect(issueCertificates([certificate({}), own])).toEqual([]);
  expect(own).toEqual(secret('b3du'));
});

it.each([
  [{ data: { 'tls.crt': btoa('own'), 'ca.crt': btoa('own CA') } }, 'own CA'],
  [{ stringData: { 'tls.crt': 'own', 'ca.crt': 'own CA' } }, 'own CA'],
  [{ stringData: { 'tls.crt': 'own' } }, 'unchanged'],
  [{}, 'BEGIN CERTIFICATE'],
])('issueCertificates injects the CA of a Secret with %j', (fields, ca) => {
  const clientConfig = { service: metadata, caBundle: btoa('unchanged') };
  issueCertificates([
    certificate({}),
    { apiVersion: 'v1', kind: 'Secret', metadata, ...fields },
    {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingWebhookConfiguration',
      metadata: { annotations: { 'cert-manager.io/inject-ca-from': 'system/tls' } },
      webhooks: [{ clientConfig }],
    },
  ]);
  expect(atob(clientConfig.caBundle)).toContain(ca);
});

it('findCertificateLimits names the fields and usages that have no effect', () => {
  const spec = { uris: ['spiffe://a'], usages: ['server auth', 'code signing'] };
  expect(findCertificateLimits([certificate({}), certificate(spec)])).toEqual([
    'Certificate tls is issued without uris, the usage "code signing"',
  ]);
});
