// Creates X.509 v3 CA, server and client certificates (RFC 5280). New keys are P-256. node:crypto
// generates keys and signs, and the rest is encoded as DER here, because loading the ASN.1 packages
// would slow every startCluster(). This module is imported only when a certificate is needed.
import { createECDH, createPrivateKey, createPublicKey, randomBytes, sign } from 'node:crypto';
import { isIPv4 } from 'node:net';
import { contentOf } from './der-reader.ts';
import {
  bitString,
  oid,
  integer,
  explicit,
  octetString,
  implicit,
  sequence,
  set,
  utf8String,
  time,
  booleanTrue,
  type Der,
} from './der-writer.ts';
import { isIpSan } from './serving-sans.ts';
import { computeKeyIdentifier, createSigner, getSigner, signers, type Signer } from './signer.ts';

/** A certificate and its private key, in PEM. */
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

const oids = {
  ecPublicKey: '1.2.840.10045.2.1',
  p256: '1.2.840.10045.3.1.7',
  commonName: '2.5.4.3',
  organization: '2.5.4.10',
  subjectKey: '2.5.29.14',
  keyUsage: '2.5.29.15',
  subjectAltName: '2.5.29.17',
  constraints: '2.5.29.19',
  authorityKey: '2.5.29.35',
  extendedUsage: '2.5.29.37',
  serverAuth: '1.3.6.1.5.5.7.3.1',
  clientAuth: '1.3.6.1.5.5.7.3.2',
} as const;

/** Creates a CA for `key`, a private key in PEM, or for a new key. */
export function createCa(commonName: string, validity: Validity, key?: string): KeyPair {
  const keys = loadOrGenerateKeys(key);
  const subject = { commonName };
  const identifier = computeKeyIdentifier(keys.publicKey);
  const signer = createSigner(distinguishedName(subject), identifier, createPrivateKey(keys.pem));
  const ca = issue({
    subject,
    keys,
    signer,
    validity,
    extensions: [
      extension(oids.constraints, sequence(booleanTrue), true),
      // digitalSignature, keyCertSign, cRLSign
      extension(oids.keyUsage, bitString(Uint8Array.of(0b1000_0110), 1), true),
      extension(oids.subjectKey, octetString(identifier)),
    ],
  });
  signers.set(ca, signer);
  return ca;
}

/** Creates a server certificate for the given DNS names and IP addresses, by default with a new key. */
export function createServerCertificate(
  ca: KeyPair,
  commonName: string,
  hosts: readonly string[],
  { key, ...validity }: Validity & { readonly key?: string | undefined },
): KeyPair {
  return createLeaf(ca, { subject: { commonName }, validity, key }, [
    extension(oids.extendedUsage, sequence(oid(oids.serverAuth))),
    extension(oids.subjectAltName, sequence(...hosts.map(generalName))),
  ]);
}

/** Creates a client certificate. The CN is the user name, and each O is a group. */
export function createClientCertificate(
  ca: KeyPair,
  subject: Subject,
  validity: Validity,
  key?: string,
): KeyPair {
  return createLeaf(ca, { subject, validity, key }, [
    extension(oids.extendedUsage, sequence(oid(oids.clientAuth))),
  ]);
}

/** Creates a certificate with a new key that is valid for both a server and a client. */
export function createPeerCertificate(
  ca: KeyPair,
  subject: Subject,
  host: string,
  validity: Validity,
): KeyPair {
  return createLeaf(ca, { subject, validity, key: undefined }, [
    extension(oids.extendedUsage, sequence(oid(oids.serverAuth), oid(oids.clientAuth))),
    extension(oids.subjectAltName, sequence(generalName(host))),
  ]);
}

function loadOrGenerateKeys(key: string | undefined): GeneratedKeys {
  if (key === undefined) return generateKeys();
  return { pem: key, publicKey: createPublicKey(key).export({ type: 'spki', format: 'der' }) };
}

function createLeaf(
  ca: KeyPair,
  { subject, validity, key }: { subject: Subject; validity: Validity; key: string | undefined },
  extensions: readonly Der[],
): KeyPair {
  const signer = getSigner(ca);
  return issue({
    subject,
    keys: loadOrGenerateKeys(key),
    signer,
    validity,
    extensions: [
      extension(oids.constraints, sequence(), true),
      // digitalSignature
      extension(oids.keyUsage, bitString(Uint8Array.of(0b1000_0000), 7), true),
      extension(oids.authorityKey, sequence(implicit(0, signer.keyIdentifier))),
      ...extensions,
    ],
  });
}

/** The contents of a certificate for a CSR: its subject, public key, SANs and requested usages. */
export interface CertificateTemplate {
  readonly subject: Der;
  readonly publicKey: Der;
  readonly subjectAltNames: Der | undefined;
  readonly usages: readonly string[];
  readonly validity: Validity;
}

/** Maps Kubernetes usage names to keyUsage bit numbers. */
const keyUsages: Readonly<Record<string, number>> = {
  signing: 0,
  'digital signature': 0,
  'content commitment': 1,
  'key encipherment': 2,
  'data encipherment': 3,
  'key agreement': 4,
};
const extendedUsages: Readonly<Record<string, string>> = {
  'server auth': oids.serverAuth,
  'client auth': oids.clientAuth,
};

/** Signs a certificate for a CSR and returns it in PEM. The result is never a CA. */
export const signCsr = (ca: KeyPair, template: CertificateTemplate): string =>
  signTemplate(ca, template, { isCa: false });

export interface PublicKeyRequest extends Omit<CertificateTemplate, 'subject' | 'subjectAltNames'> {
  readonly subject: Subject;
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
  readonly isCa: boolean;
}

/** Signs a certificate for a key of any type, and returns it in PEM. */
export function signPublicKey(ca: KeyPair, request: PublicKeyRequest): string {
  const { subject, dnsNames, ipAddresses, isCa } = request;
  const names = [...dnsNames.map(dnsName), ...ipAddresses.map(ipAddress)];
  const subjectAltNames = names.length === 0 ? undefined : sequence(...names);
  const template = { ...request, subject: distinguishedName(subject), subjectAltNames };
  return signTemplate(ca, template, { isCa });
}

export const isSupportedUsage = (usage: string): boolean =>
  Object.hasOwn(keyUsages, usage) || Object.hasOwn(extendedUsages, usage);

const keyCertSignBit = 5;

function signTemplate(
  ca: KeyPair,
  template: CertificateTemplate,
  { isCa }: { readonly isCa: boolean },
): string {
  const signer = getSigner(ca);
  const { subject, publicKey, subjectAltNames, usages, validity } = template;
  const usageBits = usages.flatMap((usage) => keyUsages[usage] ?? []);
  if (isCa) usageBits.push(keyCertSignBit);
  const extendedUsageOids = usages.flatMap((usage) => extendedUsages[usage] ?? []);
  // In a BIT STRING, bit 0 is the most significant, and DER omits the zeros after the last set bit.
  const mask = usageBits.reduce((byte, bit) => byte | (0b1000_0000 >> bit), 0);
  const highestBit = Math.max(...usageBits, 0);
  return signCertificate({
    subject,
    publicKey,
    validity,
    signer,
    extensions: [
      extension(oids.constraints, isCa ? sequence(booleanTrue) : sequence(), true),
      ...(mask === 0
        ? []
        : [extension(oids.keyUsage, bitString(Uint8Array.of(mask), 7 - highestBit), true)]),
      ...(extendedUsageOids.length === 0
        ? []
        : [extension(oids.extendedUsage, sequence(...extendedUsageOids.map(oid)))]),
      extension(oids.authorityKey, sequence(implicit(0, signer.keyIdentifier))),
      ...(isCa ? [extension(oids.subjectKey, octetString(computeKeyIdentifier(publicKey)))] : []),
      // RFC 5280 §4.2.1.6 makes the names critical if they alone identify the subject.
      ...(subjectAltNames === undefined
        ? []
        : [extension(oids.subjectAltName, subjectAltNames, contentOf(subject).length === 0)]),
    ],
  });
}

interface IssueOptions {
  readonly subject: Subject;
  /** The subject's key pair. */
  readonly keys: GeneratedKeys;
  readonly signer: Signer;
  readonly validity: Validity;
  readonly extensions: readonly Der[];
}

const issue = ({ subject, keys, ...request }: IssueOptions): KeyPair => ({
  certificate: signCertificate({
    ...request,
    subject: distinguishedName(subject),
    publicKey: keys.publicKey,
  }),
  key: keys.pem,
});

type SignOptions = Omit<IssueOptions, 'subject' | 'keys'> &
  Pick<CertificateTemplate, 'subject' | 'publicKey'>;

function signCertificate({ validity, signer, ...request }: SignOptions): string {
  const { algorithm } = signer;
  const body = sequence(
    explicit(0, integer(Uint8Array.of(2))), // version 3
    integer(serialNumber()),
    algorithm,
    signer.name,
    sequence(time(validity.notBeforeMs), time(validity.notAfterMs)),
    request.subject,
    request.publicKey,
    explicit(3, sequence(...request.extensions)),
  );
  const signature = bitString(sign(signer.hash, body, signer.key));
  return pem('CERTIFICATE', sequence(body, algorithm, signature));
}

/**
 * Returns 126 random bits after the bits 01, so that the number is positive and has a fixed length.
 */
function serialNumber(): Uint8Array {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40;
  return bytes;
}

/** Encodes one RDN per value, organizations first, as Go's pkix does. */
function distinguishedName({ organizations = [], commonName }: Subject): Der {
  const rdn = (type: string, value: string): Der => set(sequence(oid(type), utf8String(value)));
  return sequence(
    ...organizations.map((name) => rdn(oids.organization, name)),
    ...(commonName === '' ? [] : [rdn(oids.commonName, commonName)]),
  );
}

const extension = (type: string, value: Der, isCritical = false): Der =>
  sequence(oid(type), ...(isCritical ? [booleanTrue] : []), octetString(value));

const dnsName = (name: string): Der => implicit(2, Buffer.from(name));
const ipAddress = (address: string): Der => implicit(7, addressBytes(address));
const generalName = (host: string): Der => (isIpSan(host) ? ipAddress(host) : dnsName(host));

function addressBytes(address: string): Der {
  if (isIPv4(address)) return Uint8Array.from(address.split('.'), Number);
  // URL normalizes every IPv6 notation, including a dotted tail, but does not accept a zone.
  const normalized = new URL(`http://[${address.replace(/%.*$/, '')}]`).hostname.slice(1, -1);
  const [head = [], tail = []] = normalized
    .split('::')
    .map((half) => half.split(':').filter(Boolean));
  const zeros = Array<string>(8 - head.length - tail.length).fill('0');
  return Buffer.from(
    [...head, ...zeros, ...tail].map((part) => part.padStart(4, '0')).join(''),
    'hex',
  );
}

/** Generates a standalone private key, in PEM. */
export const generatePrivateKey = (): string => generateKeys().pem;

interface GeneratedKeys {
  /** SubjectPublicKeyInfo (RFC 5480 §2). */
  readonly publicKey: Der;
  /**
   * The SEC 1 format (RFC 5915 §3), as in a real cluster's kubeconfigs. fabric8's Java client
   * assumes that a PKCS #8 key is RSA.
   */
  readonly pem: string;
}

const keyAlgorithm = sequence(oid(oids.ecPublicKey), oid(oids.p256));
const secretBytes = 32;

/**
 * Encodes a new key from its raw numbers, because OpenSSL's encoders take longer than key
 * generation.
 */
function generateKeys(): GeneratedKeys {
  const pair = createECDH('prime256v1');
  const point = bitString(pair.generateKeys());
  const secret = Buffer.alloc(secretBytes);
  // The private key is returned without leading zeros, so pad it.
  const privateKey = pair.getPrivateKey();
  secret.set(privateKey, secretBytes - privateKey.length);
  const curve = explicit(0, oid(oids.p256));
  const version = integer(Uint8Array.of(1));
  return {
    publicKey: sequence(keyAlgorithm, point),
    pem: pem('EC PRIVATE KEY', sequence(version, octetString(secret), curve, explicit(1, point))),
  };
}

function pem(label: string, der: Der): string {
  const lines =
    Buffer.from(der)
      .toString('base64')
      .match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}
