// X.509 v3 certificates (RFC 5280) over P-256 keys: a CA, server and client certificates. node:crypto makes keys and signs; der-writer.ts
// writes the rest. Imported only when something must be made. Read next: pki.ts (files).
import {
  createECDH,
  createHash,
  createPrivateKey,
  createPublicKey,
  randomBytes,
  sign,
  type KeyObject,
} from 'node:crypto';
import { isIP } from 'node:net';
import {
  bits,
  identifier,
  integer,
  numbered,
  octets,
  renamed,
  sequence,
  set,
  text,
  time,
  truth,
  type Der,
} from './der-writer.js';

/** PEM texts of a certificate and its key. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

export interface Subject {
  readonly commonName: string;
  readonly organizations?: readonly string[];
}

export interface Validity {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

const ids = {
  ecdsaWithSha256: '1.2.840.10045.4.3.2',
  ecPublicKey: '1.2.840.10045.2.1',
  p256: '1.2.840.10045.3.1.7',
  commonName: '2.5.4.3',
  organization: '2.5.4.10',
  subjectKey: '2.5.29.14',
  keyUsage: '2.5.29.15',
  otherNames: '2.5.29.17',
  constraints: '2.5.29.19',
  authorityKey: '2.5.29.35',
  extendedUsage: '2.5.29.37',
  serverAuth: '1.3.6.1.5.5.7.3.1',
  clientAuth: '1.3.6.1.5.5.7.3.2',
} as const;

interface Signer {
  readonly key: KeyObject;
  readonly identifier: Der;
}

/** Of the authorities there are: reading a key's PEM takes ten times as long as signing with it. */
const signers = new WeakMap<KeyPair, Signer>();

function signerOf(authority: KeyPair): Signer {
  const known = signers.get(authority);
  if (known !== undefined) return known;
  const key = createPrivateKey(authority.key);
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'der' });
  const signer = { key, identifier: keyIdentifier(publicKey) };
  signers.set(authority, signer);
  return signer;
}

/** A self-signed CA. */
export function createAuthority(commonName: string, validity: Validity): KeyPair {
  const keys = newKeys();
  const signer = { key: createPrivateKey(keys.pem), identifier: keyIdentifier(keys.publicKey) };
  const authority = issue({
    subject: { commonName },
    issuer: { commonName },
    keys,
    signingKey: signer.key,
    validity,
    extensions: [
      extension(ids.constraints, sequence(truth), true),
      // digitalSignature, keyCertSign, cRLSign
      extension(ids.keyUsage, bits(Uint8Array.of(0b1000_0110), 1), true),
      extension(ids.subjectKey, octets(signer.identifier)),
    ],
  });
  signers.set(authority, signer);
  return authority;
}

/** A server certificate for host names and IP addresses. */
export function createServerCertificate(
  authority: KeyPair,
  authorityName: string,
  commonName: string,
  hosts: readonly string[],
  validity: Validity,
): KeyPair {
  return createLeaf(authority, authorityName, { commonName }, validity, [
    extension(ids.extendedUsage, sequence(identifier(ids.serverAuth))),
    extension(ids.otherNames, sequence(...hosts.map(generalName))),
  ]);
}

/** A client certificate: CN is the user's name, each O one of its groups. */
export function createClientCertificate(
  authority: KeyPair,
  authorityName: string,
  subject: Subject,
  validity: Validity,
): KeyPair {
  return createLeaf(authority, authorityName, subject, validity, [
    extension(ids.extendedUsage, sequence(identifier(ids.clientAuth))),
  ]);
}

function createLeaf(
  authority: KeyPair,
  authorityName: string,
  subject: Subject,
  validity: Validity,
  extensions: readonly Der[],
): KeyPair {
  const signer = signerOf(authority);
  return issue({
    subject,
    issuer: { commonName: authorityName },
    keys: newKeys(),
    signingKey: signer.key,
    validity,
    extensions: [
      extension(ids.constraints, sequence(), true),
      // digitalSignature
      extension(ids.keyUsage, bits(Uint8Array.of(0b1000_0000), 7), true),
      extension(ids.authorityKey, sequence(renamed(0, signer.identifier))),
      ...extensions,
    ],
  });
}

/** What a request for a certificate gets: its own name, key and hosts, and the usages that were asked for. */
export interface Granted {
  readonly subject: Der;
  readonly publicKey: Der;
  readonly otherNames: Der | undefined;
  readonly usages: readonly string[];
  readonly validity: Validity;
}

/** As Kubernetes names them: bits of keyUsage, counted from the first. */
const keyUsages: Readonly<Record<string, number>> = {
  signing: 0,
  'digital signature': 0,
  'content commitment': 1,
  'key encipherment': 2,
  'data encipherment': 3,
  'key agreement': 4,
};
const extendedUsages: Readonly<Record<string, string>> = {
  'server auth': ids.serverAuth,
  'client auth': ids.clientAuth,
};

/** PEM. Whatever it asks for, it is never an authority. */
export function signRequested(authority: KeyPair, authorityName: string, granted: Granted): string {
  const signer = signerOf(authority);
  const { subject, publicKey, otherNames, usages, validity } = granted;
  const used = usages.flatMap((usage) => keyUsages[usage] ?? []);
  const extended = usages.flatMap((usage) => extendedUsages[usage] ?? []);
  const mask = used.reduce((byte, bit) => byte | (0b1000_0000 >> bit), 0);
  const last = Math.max(...used, 0);
  return issueTo({
    ...{ subject, publicKey, validity },
    issuer: { commonName: authorityName },
    signingKey: signer.key,
    extensions: [
      extension(ids.constraints, sequence(), true),
      ...(mask === 0 ? [] : [extension(ids.keyUsage, bits(Uint8Array.of(mask), 7 - last), true)]),
      ...(extended.length === 0
        ? []
        : [extension(ids.extendedUsage, sequence(...extended.map(identifier)))]),
      extension(ids.authorityKey, sequence(renamed(0, signer.identifier))),
      ...(otherNames === undefined ? [] : [extension(ids.otherNames, otherNames)]),
    ],
  });
}

interface Issue {
  readonly subject: Subject;
  readonly issuer: Subject;
  /** The subject's. */
  readonly keys: NewKeys;
  readonly signingKey: KeyObject;
  readonly validity: Validity;
  readonly extensions: readonly Der[];
}

const issue = ({ subject, keys, ...request }: Issue): KeyPair => ({
  certificate: issueTo({
    ...request,
    subject: distinguishedName(subject),
    publicKey: keys.publicKey,
  }),
  key: keys.pem,
});

type IssueTo = Omit<Issue, 'subject' | 'keys'> & Pick<Granted, 'subject' | 'publicKey'>;

function issueTo({ validity, ...request }: IssueTo): string {
  const algorithm = sequence(identifier(ids.ecdsaWithSha256));
  const body = sequence(
    numbered(0, integer(Uint8Array.of(2))), // version 3
    integer(serialNumber()),
    algorithm,
    distinguishedName(request.issuer),
    sequence(time(validity.notBeforeMs), time(validity.notAfterMs)),
    request.subject,
    request.publicKey,
    numbered(3, sequence(...request.extensions)),
  );
  const signature = bits(sign('sha256', body, request.signingKey));
  return pem('CERTIFICATE', sequence(body, algorithm, signature));
}

/** 126 random bits below a 1: positive, and never shortened by leading zeros. */
function serialNumber(): Uint8Array {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40;
  return bytes;
}

/** One RDN a value, organisations first, as Go's pkix writes them. */
function distinguishedName({ organizations = [], commonName }: Subject): Der {
  const named = (type: string, value: string): Der => set(sequence(identifier(type), text(value)));
  return sequence(
    ...organizations.map((name) => named(ids.organization, name)),
    named(ids.commonName, commonName),
  );
}

const extension = (type: string, value: Der, isCritical = false): Der =>
  sequence(identifier(type), ...(isCritical ? [truth] : []), octets(value));

/** A name, or an address as its bytes. */
const generalName = (host: string): Der =>
  isIP(host) === 0 ? renamed(2, Buffer.from(host)) : renamed(7, addressBytes(host));

function addressBytes(address: string): Der {
  if (isIP(address) === 4) return Uint8Array.from(address.split('.'), Number);
  // URL knows all forms (a dotted tail among them) but a zone, and writes the shortest.
  const plain = new URL(`http://[${address.replace(/%.*$/, '')}]`).hostname.slice(1, -1);
  const [head = [], tail = []] = plain.split('::').map((half) => half.split(':').filter(Boolean));
  const zeros = Array<string>(8 - head.length - tail.length).fill('0');
  return Buffer.from(
    [...head, ...zeros, ...tail].map((part) => part.padStart(4, '0')).join(''),
    'hex',
  );
}

/** PEM of a key of its own. */
export const newKey = (): string => newKeys().pem;

interface NewKeys {
  /** SubjectPublicKeyInfo (RFC 5480 §2). */
  readonly publicKey: Der;
  /** RFC 5915 §3, as a real cluster's kubeconfigs have it: fabric8's Java client takes a key of PKCS #8 for an RSA one. */
  readonly pem: string;
}

const algorithmOfKeys = sequence(identifier(ids.ecPublicKey), identifier(ids.p256));
const secretBytes = 32;

/** Out of bare numbers: OpenSSL's encoders take longer than making a key. A JWK of a new key is no way: its export can hang Node 20. */
function newKeys(): NewKeys {
  const pair = createECDH('prime256v1');
  const point = bits(pair.generateKeys());
  const secret = Buffer.alloc(secretBytes);
  // It comes without leading zeros.
  const number = pair.getPrivateKey();
  secret.set(number, secretBytes - number.length);
  const curve = numbered(0, identifier(ids.p256));
  const version = integer(Uint8Array.of(1));
  return {
    publicKey: sequence(algorithmOfKeys, point),
    pem: pem('EC PRIVATE KEY', sequence(version, octets(secret), curve, numbered(1, point))),
  };
}

/** RFC 5280 §4.2.1.2, method 1 taken over the whole SubjectPublicKeyInfo: any stable digest will do. */
const keyIdentifier = (publicKey: Der): Der => createHash('sha1').update(publicKey).digest();

function pem(label: string, der: Der): string {
  const lines =
    Buffer.from(der)
      .toString('base64')
      .match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}
