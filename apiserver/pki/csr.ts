// Parses certificate signing requests (PKCS #10, RFC 2986): a subject, a public key and optional
// SANs, signed with that key.
//
//   SEQUENCE { SEQUENCE { version, subject, subjectPublicKeyInfo, [0] attributes },
//              algorithm, signature }
import { createPublicKey, verify } from 'node:crypto';
import { pemBlocks } from '../apimachinery/pem.js';
import {
  contentOf,
  dottedOf,
  eachElement,
  elementsOf,
  NotDer,
  tag,
  type Element,
} from './der-reader.js';

export type SortOfName = 'DNS' | 'Email' | 'IP' | 'URI' | 'other';

export interface CertificateRequest {
  readonly commonName: string;
  readonly organizations: readonly string[];
  /** The subject and public key, in their original DER encoding. */
  readonly subject: Buffer;
  readonly publicKey: Buffer;
  /** The value of the subjectAltName extension. */
  readonly otherNames: Buffer | undefined;
  /** The types of the SANs in the request. */
  readonly sortsOfNames: ReadonlySet<SortOfName>;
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
const pemLengthMax = 64 * 1024;
/** No legitimate subject is this long. */
const subjectBytesMax = 16 * 1024;

/** Returns undefined if the CSR is malformed, too long or not signed by its own key. */
export function readCertificateRequest(pem: string): CertificateRequest | undefined {
  if (pem.length > pemLengthMax) return undefined;
  try {
    const [block] = pemBlocks(pem);
    return block?.label === 'CERTIFICATE REQUEST'
      ? read(Buffer.from(block.content, 'base64'))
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
export function organizationsAskedFor(pem: string): readonly string[] | undefined {
  try {
    const [block] = pemBlocks(pem);
    // No size limit is needed, because nothing after the subject is parsed.
    const [outer] = eachElement(Buffer.from(block?.content ?? '', 'base64'));
    const [info] = eachElement(contentOf(outer, tag.sequence));
    const [, subject] = eachElement(contentOf(info, tag.sequence));
    return textsIn(namesIn(subject), organization);
  } catch {
    return undefined;
  }
}

/**
 * Returns true if the DER is structurally a CSR. The signature, and requests that are too long to
 * parse here, are checked before a certificate is issued.
 */
export function isCertificateRequest(der: Buffer): boolean {
  if (der.length > pemLengthMax) return true;
  try {
    const [outer] = elementsOf(der);
    const [info] = elementsOf(contentOf(outer, tag.sequence));
    const [, subject, publicKey, attributes] = elementsOf(contentOf(info, tag.sequence));
    namesIn(subject);
    contentOf(publicKey, tag.sequence);
    otherNamesIn(attributes);
    return true;
  } catch {
    return false;
  }
}

function read(der: Buffer): CertificateRequest | undefined {
  const [outer] = elementsOf(der);
  const [info, algorithm, signature] = elementsOf(contentOf(outer, tag.sequence));
  const [, subject, publicKey, attributes] = elementsOf(contentOf(info, tag.sequence));
  if (info === undefined || subject === undefined || publicKey === undefined) throw new NotDer();
  const [method] = elementsOf(contentOf(algorithm, tag.sequence));
  const hash = hashes[dottedOf(contentOf(method, tag.oid))];
  const key = createPublicKey({ key: publicKey.whole, format: 'der', type: 'spki' });
  // Skip the BIT STRING's count of unused bits, which is zero.
  const signed = contentOf(signature, tag.bitString).subarray(1);
  if (hash === undefined || !verify(hash, info.whole, key, signed)) return undefined;
  const names = namesIn(subject);
  const otherNames = otherNamesIn(attributes);
  const kinds =
    otherNames === undefined
      ? []
      : elementsOf(otherNames).flatMap(({ content }) => elementsOf(content));
  return {
    commonName: textsIn(names, '2.5.4.3').at(-1) ?? '',
    organizations: textsIn(names, organization),
    subject: subject.whole,
    publicKey: publicKey.whole,
    otherNames,
    sortsOfNames: new Set(kinds.map(({ type }) => sortsOfNames[type] ?? 'other')),
  };
}

/** Maps GeneralName tags to SAN types. */
const sortsOfNames: Readonly<Record<number, SortOfName>> = {
  0x81: 'Email',
  0x82: 'DNS',
  0x86: 'URI',
  0x87: 'IP',
};

const organization = '2.5.4.10';

/** The OID and value of one attribute of a distinguished name. */
type Part = readonly [type: string, text: string];

const textsIn = (parts: readonly Part[], type: string): readonly string[] =>
  parts.filter(([of]) => of === type).map(([, text]) => text);

function namesIn(subject: Element | undefined): readonly Part[] {
  if (subject !== undefined && subject.whole.length > subjectBytesMax) throw new NotDer();
  return elementsOf(contentOf(subject, tag.sequence)).flatMap((set) =>
    elementsOf(contentOf(set, tag.set)).map((part): Part => {
      const [type, text] = elementsOf(contentOf(part, tag.sequence));
      return [dottedOf(contentOf(type, tag.oid)), textOf(text)];
    }),
  );
}

/**
 * Decodes every string type that a verifier may later accept, so that no encoding can hide a group.
 */
function textOf(element: Element | undefined): string {
  const { type = 0, content = Buffer.alloc(0) } = element ?? {};
  const encoding = encodings[type];
  if (encoding === undefined) throw new NotDer();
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
function otherNamesIn(attributes: Element | undefined): Buffer | undefined {
  for (const attribute of attributes === undefined ? [] : elementsOf(attributes.content)) {
    const [type, values] = elementsOf(contentOf(attribute, tag.sequence));
    if (dottedOf(contentOf(type, tag.oid)) !== extensionRequest) continue;
    const [list] = elementsOf(contentOf(values, tag.set));
    for (const extension of elementsOf(contentOf(list, tag.sequence))) {
      const parts = elementsOf(contentOf(extension, tag.sequence));
      if (dottedOf(contentOf(parts[0], tag.oid)) === subjectAltName)
        return contentOf(parts.at(-1), tag.octetString);
    }
  }
  return undefined;
}
