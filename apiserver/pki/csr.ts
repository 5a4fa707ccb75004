// Parses certificate signing requests (PKCS #10, RFC 2986): a subject, a public key and optional
// SANs, signed with that key.
//
//   SEQUENCE { SEQUENCE { version, subject, subjectPublicKeyInfo, [0] attributes },
//              algorithm, signature }
import { createPublicKey, verify } from 'node:crypto';
import { pemBlocks } from '../apimachinery/pem.js';
import {
  contentOf,
  decodeOid,
  eachElement,
  parseElements,
  DerError,
  tag,
  type DerElement,
} from './der-reader.js';

export type SanType = 'DNS' | 'Email' | 'IP' | 'URI' | 'other';

export interface CertificateRequest {
  readonly commonName: string;
  readonly organizations: readonly string[];
  /** The subject and public key, in their original DER encoding. */
  readonly subject: Buffer;
  readonly publicKey: Buffer;
  /** The value of the subjectAltName extension. */
  readonly subjectAltNames: Buffer | undefined;
  /** The types of the SANs in the request. */
  readonly sanTypes: ReadonlySet<SanType>;
}

const hashes: Readonly<Record<string, string | null>> = {
  '1.2.840.113549.1.1.11': 'sha256',
  '1.2.840.113549.1.1.12': 'sha384',
  '1.2.840.113549.1.1.13': 'sha512',
  '1.2.840.10045.4.3.2': 'sha256',
  '1.2.840.10045.4.3.3': 'sha384',
  '1.2.840.10045.4.3.4': 'sha512',
  // Ed25519 takes no separate hash algorithm.
  '1.3.101.112': null,
};

/**
 * Enough for a thousand hosts or the largest key. It bounds parsing, because every two zero bytes
 * parse as an element.
 */
const maxPemLength = 64 * 1024;
/** No legitimate subject is this long. */
const maxSubjectBytes = 16 * 1024;

/** Returns undefined if the CSR is malformed, too long or not signed by its own key. */
export function parseCsr(pem: string): CertificateRequest | undefined {
  if (pem.length > maxPemLength) return undefined;
  try {
    const [block] = pemBlocks(pem);
    return block?.label === 'CERTIFICATE REQUEST'
      ? parseAndVerify(Buffer.from(block.content, 'base64'))
      : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Returns the organizations (groups) in a CSR, or undefined if its subject cannot be parsed. The
 * signature is not checked, because an external signer may accept algorithms that this server does
 * not.
 */
export function csrOrganizations(pem: string): readonly string[] | undefined {
  try {
    const [block] = pemBlocks(pem);
    // No size limit is needed, because nothing after the subject is parsed.
    const [outer] = eachElement(Buffer.from(block?.content ?? '', 'base64'));
    const [info] = eachElement(contentOf(outer, tag.sequence));
    const [, subject] = eachElement(contentOf(info, tag.sequence));
    return attributeValues(parseSubject(subject), organization);
  } catch {
    return undefined;
  }
}

/**
 * Returns true if the DER is structurally a CSR. The signature, and requests that are too long to
 * parse here, are checked before a certificate is issued.
 */
export function isCertificateRequest(der: Buffer): boolean {
  if (der.length > maxPemLength) return true;
  try {
    const [outer] = parseElements(der);
    const [info] = parseElements(contentOf(outer, tag.sequence));
    const [, subject, publicKey, attributes] = parseElements(contentOf(info, tag.sequence));
    parseSubject(subject);
    contentOf(publicKey, tag.sequence);
    findSubjectAltNames(attributes);
    return true;
  } catch {
    return false;
  }
}

function parseAndVerify(der: Buffer): CertificateRequest | undefined {
  const [outer] = parseElements(der);
  const [info, algorithm, signature] = parseElements(contentOf(outer, tag.sequence));
  const [, subject, publicKey, attributes] = parseElements(contentOf(info, tag.sequence));
  if (info === undefined || subject === undefined || publicKey === undefined) throw new DerError();
  const [method] = parseElements(contentOf(algorithm, tag.sequence));
  const hash = hashes[decodeOid(contentOf(method, tag.oid))];
  const key = createPublicKey({ key: publicKey.whole, format: 'der', type: 'spki' });
  // Skip the BIT STRING's count of unused bits, which is zero.
  const signed = contentOf(signature, tag.bitString).subarray(1);
  if (hash === undefined || !verify(hash, info.whole, key, signed)) return undefined;
  const names = parseSubject(subject);
  const subjectAltNames = findSubjectAltNames(attributes);
  const kinds =
    subjectAltNames === undefined
      ? []
      : parseElements(subjectAltNames).flatMap(({ content }) => parseElements(content));
  return {
    commonName: attributeValues(names, '2.5.4.3').at(-1) ?? '',
    organizations: attributeValues(names, organization),
    subject: subject.whole,
    publicKey: publicKey.whole,
    subjectAltNames,
    sanTypes: new Set(kinds.map(({ type }) => sanTypeByTag[type] ?? 'other')),
  };
}

/** Maps GeneralName tags to SAN types. */
const sanTypeByTag: Readonly<Record<number, SanType>> = {
  0x81: 'Email',
  0x82: 'DNS',
  0x86: 'URI',
  0x87: 'IP',
};

const organization = '2.5.4.10';

/** The OID and value of one attribute of a distinguished name. */
type NameAttribute = readonly [type: string, text: string];

const attributeValues = (fields: readonly NameAttribute[], type: string): readonly string[] =>
  fields.filter(([of]) => of === type).map(([, value]) => value);

function parseSubject(subject: DerElement | undefined): readonly NameAttribute[] {
  if (subject !== undefined && subject.whole.length > maxSubjectBytes) throw new DerError();
  return parseElements(contentOf(subject, tag.sequence)).flatMap((set) =>
    parseElements(contentOf(set, tag.set)).map((attribute): NameAttribute => {
      const [type, value] = parseElements(contentOf(attribute, tag.sequence));
      return [decodeOid(contentOf(type, tag.oid)), decodeString(value)];
    }),
  );
}

/**
 * Decodes every string type that a verifier may later accept, so that no encoding can hide a group.
 */
function decodeString(element: DerElement | undefined): string {
  const { type = 0, content = Buffer.alloc(0) } = element ?? {};
  const encoding = encodings[type];
  if (encoding === undefined) throw new DerError();
  // A BMPString is big-endian, and Go drops a trailing NUL from it.
  return type === tag.bmpString
    ? Buffer.from(content).swap16().toString('utf16le').replace(/\0$/, '')
    : content.toString(encoding);
}

const encodings: Readonly<Record<number, BufferEncoding>> = {
  [tag.utf8String]: 'utf8',
  [tag.numericString]: 'latin1',
  [tag.printableString]: 'latin1',
  [tag.teletexString]: 'latin1',
  [tag.ia5String]: 'latin1',
  [tag.bmpString]: 'utf16le',
};

const extensionRequest = '1.2.840.113549.1.9.14';
const subjectAltName = '2.5.29.17';

/** Returns the subjectAltName from the requested extensions. */
function findSubjectAltNames(attributes: DerElement | undefined): Buffer | undefined {
  for (const attribute of attributes === undefined ? [] : parseElements(attributes.content)) {
    const [type, values] = parseElements(contentOf(attribute, tag.sequence));
    if (decodeOid(contentOf(type, tag.oid)) !== extensionRequest) continue;
    const [list] = parseElements(contentOf(values, tag.set));
    for (const extension of parseElements(contentOf(list, tag.sequence))) {
      const fields = parseElements(contentOf(extension, tag.sequence));
      if (decodeOid(contentOf(fields[0], tag.oid)) === subjectAltName)
        return contentOf(fields.at(-1), tag.octetString);
    }
  }
  return undefined;
}
