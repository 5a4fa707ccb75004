// Parses certificate signing requests (PKCS #10, RFC 2986): a subject, a public key and optional
// SANs, signed with that key.
import { createPublicKey, verify } from 'node:crypto';
import type { CertificationRequest } from '@peculiar/asn1-csr';
import type { AttributeValue, GeneralName } from '@peculiar/asn1-x509';
import { pemBlocks } from '../apimachinery/pem.ts';
import { loadAsn1 } from './asn1.ts';

export type SanType = 'DNS' | 'Email' | 'IP' | 'URI' | 'other';

export interface CertificateRequest {
  readonly commonName: string;
  readonly organizations: readonly string[];
  /** The subject and public key, in DER. */
  readonly subject: Buffer;
  readonly publicKey: Buffer;
  /** The value of the subjectAltName extension. */
  readonly subjectAltNames: Buffer | undefined;
  readonly sanTypes: ReadonlySet<SanType>;
}

const hashBySignatureOid: Readonly<Record<string, string | null>> = {
  '1.2.840.113549.1.1.11': 'sha256',
  '1.2.840.113549.1.1.12': 'sha384',
  '1.2.840.113549.1.1.13': 'sha512',
  '1.2.840.10045.4.3.2': 'sha256',
  '1.2.840.10045.4.3.3': 'sha384',
  '1.2.840.10045.4.3.4': 'sha512',
  // Ed25519 takes no separate hash algorithm.
  '1.3.101.112': null,
};

const oids = {
  commonName: '2.5.4.3',
  organization: '2.5.4.10',
  extensionRequest: '1.2.840.113549.1.9.14',
  subjectAltName: '2.5.29.17',
} as const;

/** These limits bound the parsing time. They allow a thousand hosts and the largest key. */
const maxBytes = 64 * 1024;
const maxElements = 2_500;

/** Returns undefined if the CSR is malformed, too long or not signed by its own key. */
export function parseCsr(pem: string): CertificateRequest | undefined {
  if (pem.length > maxBytes) return undefined;
  const [block] = pemBlocks(pem);
  return block?.label === 'CERTIFICATE REQUEST'
    ? parseDerCsr(Buffer.from(block.content, 'base64'))
    : undefined;
}

/** Like `parseCsr`, for a request that is not wrapped in PEM. */
export function parseDerCsr(der: Buffer): CertificateRequest | undefined {
  try {
    return parseAndVerify(der);
  } catch {
    return undefined;
  }
}

/**
 * Returns the organizations (groups) in a CSR, or undefined if it is malformed or too long. The
 * signature is not checked, because an external signer may accept algorithms that this server does
 * not.
 */
export function csrOrganizations(pem: string): readonly string[] | undefined {
  try {
    const [block] = pemBlocks(pem);
    const csr = parseRequest(Buffer.from(block?.content ?? '', 'base64'));
    return readSubject(csr).organizations;
  } catch {
    return undefined;
  }
}

/**
 * Returns true if the DER is structurally a CSR. The signature, and requests that are too long to
 * parse here, are checked before a certificate is issued.
 */
export function isCertificateRequest(der: Buffer): boolean {
  if (der.length > maxBytes) return true;
  try {
    const csr = parseRequest(der);
    readSubject(csr);
    findSubjectAltNames(csr);
    return true;
  } catch {
    return false;
  }
}

function parse<T>(der: ArrayBuffer | Buffer, type: new () => T): T {
  if (der.byteLength > maxBytes) throw new Error('the request is too long');
  const { AsnConvert } = loadAsn1('@peculiar/asn1-schema');
  return AsnConvert.parse(der, type, { berOptions: { maxNodes: maxElements } });
}

const parseRequest = (der: Buffer): CertificationRequest =>
  parse(der, loadAsn1('@peculiar/asn1-csr').CertificationRequest);

function parseAndVerify(der: Buffer): CertificateRequest | undefined {
  const { AsnConvert } = loadAsn1('@peculiar/asn1-schema');
  const { SubjectAlternativeName } = loadAsn1('@peculiar/asn1-x509');
  const csr = parseRequest(der);
  const { certificationRequestInfo: info, certificationRequestInfoRaw: signed } = csr;
  const hash = hashBySignatureOid[csr.signatureAlgorithm.algorithm];
  if (hash === undefined || signed === undefined) return undefined;
  const publicKey = Buffer.from(AsnConvert.serialize(info.subjectPKInfo));
  const key = createPublicKey({ key: publicKey, format: 'der', type: 'spki' });
  if (!verify(hash, Buffer.from(signed), key, Buffer.from(csr.signature))) return undefined;
  const subjectAltNames = findSubjectAltNames(csr);
  const names = subjectAltNames ? [...parse(subjectAltNames, SubjectAlternativeName)] : [];
  return {
    ...readSubject(csr),
    // The subject is encoded again, so that a certificate has exactly the names that were checked.
    subject: Buffer.from(AsnConvert.serialize(info.subject)),
    publicKey,
    subjectAltNames,
    sanTypes: new Set(names.map(sanTypeOf)),
  };
}

function sanTypeOf(name: GeneralName): SanType {
  if (name.dNSName !== undefined) return 'DNS';
  if (name.rfc822Name !== undefined) return 'Email';
  if (name.iPAddress !== undefined) return 'IP';
  return name.uniformResourceIdentifier === undefined ? 'other' : 'URI';
}

function readSubject({
  certificationRequestInfo: { subject },
}: CertificationRequest): Pick<CertificateRequest, 'commonName' | 'organizations'> {
  const attributes = [...subject].flatMap((set) =>
    [...set].map(({ type, value }) => ({ type, text: decodeString(value) })),
  );
  const valuesOf = (oid: string): string[] =>
    attributes.filter(({ type }) => type === oid).map(({ text }) => text);
  return {
    commonName: valuesOf(oids.commonName).at(-1) ?? '',
    organizations: valuesOf(oids.organization),
  };
}

/** Throws for a value that it cannot decode, so that no encoding can hide a group. */
function decodeString(value: AttributeValue): string {
  // Go drops a trailing NUL from a BMPString.
  if (value.bmpString !== undefined) return value.bmpString.replace(/\0$/, '');
  if (value.anyValue === undefined) return value.toString();
  const { NumericString, fromBER } = loadAsn1('asn1js');
  const { result } = fromBER(value.anyValue);
  if (result instanceof NumericString) return result.getValue();
  throw new Error('unsupported string type');
}

function findSubjectAltNames(csr: CertificationRequest): Buffer | undefined {
  const { Extensions } = loadAsn1('@peculiar/asn1-x509');
  for (const { type, values } of csr.certificationRequestInfo.attributes) {
    if (type !== oids.extensionRequest) continue;
    const extensions = parse(values[0] ?? new ArrayBuffer(0), Extensions);
    const extension = extensions.find(({ extnID }) => extnID === oids.subjectAltName);
    if (extension) return Buffer.from(extension.extnValue.buffer);
  }
  return undefined;
}
