// The name, key identifier and signature algorithm with which a CA issues certificates. They come
// from its own certificate and key, because an operator may supply those.
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  X509Certificate,
  type KeyObject,
} from 'node:crypto';
import { getOrCompute } from '../../runtime/collections/collections.ts';
import { contentOf, itemsOf } from './der-reader.ts';
import { oid, sequence, tagged, type Der } from './der-writer.ts';

export interface Signer {
  /** The CA's subject, byte for byte, because Go compares names without normalizing them. */
  readonly name: Der;
  readonly keyIdentifier: Der;
  readonly key: KeyObject;
  readonly algorithm: Der;
  /** Undefined if the algorithm includes its hash function. */
  readonly hash: string | undefined;
}

interface Ca {
  readonly certificate: string;
  readonly key: string;
}

type SignatureAlgorithm = Pick<Signer, 'algorithm' | 'hash'>;

const derNull = tagged(0x05);

/** These are the choices of Go's crypto/x509, by the type of the key or the name of its curve. */
const signatureAlgorithms: Readonly<Record<string, SignatureAlgorithm>> = {
  rsa: { algorithm: sequence(oid('1.2.840.113549.1.1.11'), derNull), hash: 'sha256' },
  prime256v1: { algorithm: sequence(oid('1.2.840.10045.4.3.2')), hash: 'sha256' },
  secp384r1: { algorithm: sequence(oid('1.2.840.10045.4.3.3')), hash: 'sha384' },
  secp521r1: { algorithm: sequence(oid('1.2.840.10045.4.3.4')), hash: 'sha512' },
  ed25519: { algorithm: sequence(oid('1.3.101.112')), hash: undefined },
};

const subjectKeyIdentifierOid = oid('2.5.29.14');
const versionTag = 0xa0;
const extensionsTag = 0xa3;

/** Caches the signer of each CA, because parsing the PEM takes ten times as long as signing. */
export const signers = new WeakMap<Ca, Signer>();

/** @throws Error if kubectl could not verify a signature of the CA's key. */
export function getSigner(ca: Ca): Signer {
  return getOrCompute(signers, ca, () => {
    const [body] = itemsOf(new X509Certificate(ca.certificate).raw);
    // RFC 5280 §4.1 gives the order of the fields, of which only the first and the last are optional.
    const fields = itemsOf(body).filter(([tag]) => tag !== versionTag);
    const [_serial, _algorithm, _issuer, _validity, subject = sequence(), ...rest] = fields;
    const key = createPrivateKey(ca.key);
    // A verifier ignores the identifier if the CA's certificate has none.
    const identifier =
      findSubjectKeyIdentifier(rest.find(([tag]) => tag === extensionsTag)) ??
      computeKeyIdentifier(createPublicKey(key).export({ type: 'spki', format: 'der' }));
    return createSigner(subject, identifier, key);
  });
}

export function createSigner(name: Der, keyIdentifier: Der, key: KeyObject): Signer {
  const keyType = key.asymmetricKeyDetails?.namedCurve ?? key.asymmetricKeyType ?? 'unknown';
  const algorithm = signatureAlgorithms[keyType];
  if (algorithm === undefined)
    throw new Error(`its key is ${keyType}, but must be RSA, P-256, P-384, P-521 or Ed25519`);
  return { name, keyIdentifier, key, ...algorithm };
}

function findSubjectKeyIdentifier(extensionsField: Der | undefined): Der | undefined {
  const [extensions] = itemsOf(extensionsField);
  for (const extension of itemsOf(extensions)) {
    const [type, ...rest] = itemsOf(extension);
    const value = rest.at(-1);
    if (type && value && Buffer.compare(type, subjectKeyIdentifierOid) === 0)
      return contentOf(contentOf(value));
  }
  return undefined;
}

/**
 * Follows method 1 of RFC 5280 §4.2.1.2, but over the whole SubjectPublicKeyInfo. Any stable digest
 * is allowed.
 */
export const computeKeyIdentifier = (publicKey: Der): Der =>
  createHash('sha1').update(publicKey).digest();
