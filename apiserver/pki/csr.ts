// What somebody asks for who wants a certificate (PKCS #10, RFC 2986): a name, a key, and perhaps hosts, signed with that key.
//
//   SEQUENCE { SEQUENCE { version, subject, subjectPublicKeyInfo, [0] attributes }, algorithm, signature }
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
  /** As they were sent: DER. */
  readonly subject: Buffer;
  readonly publicKey: Buffer;
  /** The value of the extension subjectAltName. */
  readonly otherNames: Buffer | undefined;
  /** What sorts of names are in it. */
  readonly sortsOfNames: ReadonlySet<SortOfName>;
}

const hashes: Readonly<Record<string, string | null>> = {
  '1.2.840.113549.1.1.11': 'sha256',
  '1.2.840.113549.1.1.12': 'sha384',
  '1.2.840.113549.1.1.13': 'sha512',
  '1.2.840.10045.4.3.2': 'sha256',
  '1.2.840.10045.4.3.3': 'sha384',
  '1.2.840.10045.4.3.4': 'sha512',
  // Ed25519 has its own.
  '1.3.101.112': null,
};

/** A thousand hosts, or the largest key there is. Of zeros alone each two bytes are an element. */
const pemLengthMax = 64 * 1024;
/** Nobody's name is as long. */
const subjectBytesMax = 16 * 1024;

/** Undefined: it cannot be read, is too long, or is not signed with the key it names. */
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
 * The groups that it asks for, whoever has signed it and however: another program may take signatures that are not taken here.
 * Undefined: nobody can say.
 */
export function organizationsAskedFor(pem: string): readonly string[] | undefined {
  try {
    const [block] = pemBlocks(pem);
    // However long it is: what follows the subject is not looked at.
    const [outer] = eachElement(Buffer.from(block?.content ?? '', 'base64'));
    const [info] = eachElement(contentOf(outer, tag.sequence));
    const [, subject] = eachElement(contentOf(info, tag.sequence));
    return textsIn(namesIn(subject), organization);
  } catch {
    return undefined;
  }
}

/**
 * Whether it has the form of one. Whose signature is on it is asked before a certificate is made; so is what is too long to be looked at
 * now.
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
  const hash = hashes[dottedOf(contentOf(method, tag.identifier))];
  const key = createPublicKey({ key: publicKey.whole, format: 'der', type: 'spki' });
  // The first byte counts the bits at the end that mean nothing: there are none.
  const signed = contentOf(signature, tag.bits).subarray(1);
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

/** By their tags in a GeneralName. */
const sortsOfNames: Readonly<Record<number, SortOfName>> = {
  0x81: 'Email',
  0x82: 'DNS',
  0x86: 'URI',
  0x87: 'IP',
};

const organization = '2.5.4.10';

/** Type and text of a part of a name. */
type Part = readonly [type: string, text: string];

const textsIn = (parts: readonly Part[], type: string): readonly string[] =>
  parts.filter(([of]) => of === type).map(([, text]) => text);

function namesIn(subject: Element | undefined): readonly Part[] {
  if (subject !== undefined && subject.whole.length > subjectBytesMax) throw new NotDer();
  return elementsOf(contentOf(subject, tag.sequence)).flatMap((set) =>
    elementsOf(contentOf(set, tag.set)).map((part): Part => {
      const [type, text] = elementsOf(contentOf(part, tag.sequence));
      return [dottedOf(contentOf(type, tag.identifier)), textOf(text)];
    }),
  );
}

/** Whoever reads the certificate later knows all these sorts of text: a group is one in each of them. */
function textOf(element: Element | undefined): string {
  const { type = 0, content = Buffer.alloc(0) } = element ?? {};
  const encoding = encodings[type];
  if (encoding === undefined) throw new NotDer();
  // It has its bytes the other way round, and programs in Go leave out a zero at its end.
  return type === tag.wideText
    ? Buffer.from(content).swap16().toString('utf16le').replace(/\0$/, '')
    : content.toString(encoding);
}

const encodings: Readonly<Record<number, BufferEncoding>> = {
  [tag.text]: 'utf8',
  [tag.digits]: 'latin1',
  [tag.printableText]: 'latin1',
  [tag.oldText]: 'latin1',
  [tag.plainText]: 'latin1',
  [tag.wideText]: 'utf16le',
};

const extensionRequest = '1.2.840.113549.1.9.14';
const subjectAltName = '2.5.29.17';

/** Among the extensions that are asked for. */
function otherNamesIn(attributes: Element | undefined): Buffer | undefined {
  for (const attribute of attributes === undefined ? [] : elementsOf(attributes.content)) {
    const [type, values] = elementsOf(contentOf(attribute, tag.sequence));
    if (dottedOf(contentOf(type, tag.identifier)) !== extensionRequest) continue;
    const [list] = elementsOf(contentOf(values, tag.set));
    for (const extension of elementsOf(contentOf(list, tag.sequence))) {
      const parts = elementsOf(contentOf(extension, tag.sequence));
      if (dottedOf(contentOf(parts[0], tag.identifier)) === subjectAltName)
        return contentOf(parts.at(-1), tag.octets);
    }
  }
  return undefined;
}
