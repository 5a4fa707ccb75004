// Creates intermediate CAs. Clients send the intermediate certificate along with their own.
import { createPrivateKey, createPublicKey, sign } from 'node:crypto';
import { createCa, type KeyPair, type Validity } from '../../../apiserver/pki/certificates.ts';
import {
  bitString,
  oid,
  integer,
  explicit,
  octetString,
  sequence,
  set,
  utf8String,
  time,
  booleanTrue,
} from '../../../apiserver/pki/der-writer.ts';

/** Creates a CA certificate that is signed by `issuer`. */
export function createIntermediate(
  commonName: string,
  issuer: KeyPair & { readonly commonName: string },
  validity: Validity,
): KeyPair {
  const { key } = createCa(commonName, validity);
  const named = (name: string) => sequence(set(sequence(oid('2.5.4.3'), utf8String(name))));
  const method = sequence(oid('1.2.840.10045.4.3.2'));
  const constraints = sequence(oid('2.5.29.19'), booleanTrue, octetString(sequence(booleanTrue)));
  const body = sequence(
    explicit(0, integer(Uint8Array.of(2))),
    integer(Uint8Array.of(7)),
    method,
    named(issuer.commonName),
    sequence(time(validity.notBeforeMs), time(validity.notAfterMs)),
    named(commonName),
    createPublicKey(key).export({ type: 'spki', format: 'der' }),
    explicit(3, sequence(constraints)),
  );
  const signature = bitString(sign('sha256', body, createPrivateKey(issuer.key)));
  const der = Buffer.from(sequence(body, method, signature)).toString('base64');
  return { certificate: `-----BEGIN CERTIFICATE-----\n${der}\n-----END CERTIFICATE-----\n`, key };
}
