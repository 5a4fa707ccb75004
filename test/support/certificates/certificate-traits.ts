// Issues certificates with named traits, most of which a verifier must notice.
import { generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import {
  bitString,
  booleanTrue,
  explicit,
  implicit,
  integer,
  octetString,
  oid,
  sequence,
  set,
  time,
  utf8String,
} from '../../../apiserver/pki/der-writer.ts';

const small = (value) => integer(Uint8Array.of(value));
const extension = (id, value) => sequence(oid(id), octetString(value));
const critical = (id, value) => sequence(oid(id), booleanTrue, octetString(value));
const constraints = (...fields) => ({ constraints: critical('2.5.29.19', sequence(...fields)) });
const usage = (bit) => ({
  usage: critical('2.5.29.15', bitString(Uint8Array.of(0x80 >> bit), 7 - bit)),
});
const purposes = (...ids) => ({ purposes: extension('2.5.29.37', sequence(...ids.map(oid))) });
const [serverAuth, clientAuth] = ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'];
const dnsName = (name) => implicit(2, Buffer.from(name));
const permit = (domain) => ({
  names: extension('2.5.29.30', sequence(explicit(0, sequence(dnsName(domain))))),
});

/** A trait replaces a setting of `issueCertificate`, or sets an extension. */
export const certificateTraits = {
  ca: constraints(booleanTrue),
  notCa: constraints(),
  noConstraints: { constraints: undefined },
  onlyCertSign: { constraints: undefined, ...usage(5) },
  pathLength0: constraints(booleanTrue, small(0)),
  pathLength1: constraints(booleanTrue, small(1)),
  version1: { isVersion1: true },
  expired: { years: [2001, 2002] },
  notYetValid: { years: [2098, 2099] },
  digitalSignature: usage(0),
  keyEncipherment: usage(2),
  keyAgreement: usage(4),
  certSign: usage(5),
  clientAuth: purposes(clientAuth),
  serverAuth: purposes(serverAuth),
  bothPurposes: purposes(serverAuth, clientAuth),
  anyPurpose: purposes('2.5.29.37.0'),
  unknownPurpose: purposes('1.2.3.4'),
  netscapeServer: {
    netscape: extension('2.16.840.1.113730.1.1', bitString(Uint8Array.of(0x40), 6)),
  },
  unknownExtension: { unknown: extension('1.2.3.4', sequence()) },
  unknownCritical: { unknown: critical('1.2.3.4', sequence()) },
  permittedName: permit('example.com'),
  forbiddenName: permit('example.org'),
  explicitPolicy: { policy: extension('2.5.29.36', sequence(implicit(0, Uint8Array.of(0)))) },
  otherKeyId: { authority: extension('2.5.29.35', sequence(implicit(0, Uint8Array.of(1)))) },
  sha1: { hash: 'sha1' },
  sha384: { hash: 'sha384' },
  ed25519: { keyType: ['ed25519'] },
  p384: { keyType: ['ec', { namedCurve: 'P-384' }] },
  rsa: { keyType: ['rsa', { modulusLength: 2048 }] },
  forged: { isForged: true },
};

const withNull = (id) => sequence(oid(id), Uint8Array.of(5, 0));
const algorithms = {
  'ec sha1': sequence(oid('1.2.840.10045.4.1')),
  'ec sha256': sequence(oid('1.2.840.10045.4.3.2')),
  'ec sha384': sequence(oid('1.2.840.10045.4.3.3')),
  'rsa sha1': withNull('1.2.840.113549.1.1.5'),
  'rsa sha256': withNull('1.2.840.113549.1.1.11'),
  'rsa sha384': withNull('1.2.840.113549.1.1.12'),
  'ed25519 null': sequence(oid('1.3.101.112')),
};
const attributes = { CN: '2.5.4.3', O: '2.5.4.10', OU: '2.5.4.11', UID: '1.3.6.1.4.1.57683.2' };

const encodeName = (name) =>
  sequence(
    ...name.split(',').map((part) => {
      const [type, value] = part.split('=');
      return set(sequence(oid(attributes[type]), utf8String(value)));
    }),
  );

/** Certificates with the same `keyName` share a key, which is slow to generate. */
const keysByName = new Map();

function keysOf(name, type) {
  const id = JSON.stringify([name, type]);
  if (!keysByName.has(id)) {
    const { privateKey, publicKey } = generateKeyPairSync(...type);
    const pem = privateKey.export({ type: 'pkcs8', format: 'pem' });
    keysByName.set(id, {
      privateKey,
      pem,
      spki: publicKey.export({ type: 'spki', format: 'der' }),
    });
  }
  return keysByName.get(id);
}

/**
 * `subject` has the form `O=dev,CN=bob`. A trait is a name in `certificateTraits`, or such a value.
 * Without an `issuer`, the certificate is self-signed.
 */
export function issueCertificate(subject, traits, issuer) {
  const {
    years = [2020, 2090],
    hash = 'sha256',
    keyType = ['ec', { namedCurve: 'P-256' }],
    keyName = subject,
    isVersion1,
    isForged,
    ...extensions
  } = Object.assign(
    {
      keyId: extension('2.5.29.14', octetString(randomBytes(20))),
      hosts: extension('2.5.29.17', sequence(dnsName('web.example.com'))),
    },
    ...traits.map((trait) => certificateTraits[trait] ?? trait),
  );
  const keys = keysOf(keyName, keyType);
  const { privateKey } = issuer?.keys ?? keys;
  const digest = privateKey.asymmetricKeyType === 'ed25519' ? null : hash;
  const algorithm = algorithms[`${privateKey.asymmetricKeyType} ${digest}`];
  const fields = [
    integer(Uint8Array.of(1, ...randomBytes(8))),
    algorithm,
    encodeName(issuer?.subject ?? subject),
    sequence(...years.map((year) => time(Date.UTC(year, 0)))),
    encodeName(subject),
    keys.spki,
  ];
  const list = explicit(3, sequence(...Object.values(extensions).filter(Boolean)));
  const body = isVersion1 ? sequence(...fields) : sequence(explicit(0, small(2)), ...fields, list);
  const signature = sign(digest, isForged ? randomBytes(8) : body, privateKey);
  const der = Buffer.from(sequence(body, algorithm, bitString(signature)));
  const cert = `-----BEGIN CERTIFICATE-----\n${der.toString('base64')}\n-----END CERTIFICATE-----\n`;
  return { subject, keys, keyName, keyType, cert, key: keys.pem };
}
