// Creates intermediate CAs. Clients send the intermediate certificate along with their own.
import { createPrivateKey, createPublicKey, sign } from 'node:crypto';
import { createAuthority, type KeyPair, type Validity } from '../../apiserver/pki/certificates.js';
import {
  bits,
  identifier,
  integer,
  numbered,
  octets,
  sequence,
  set,
  text,
  time,
  truth,
} from '../../apiserver/pki/der-writer.js';

/** Creates a CA certificate that is signed by `issuer`. */
export function createIntermediate(
  commonName: string,
  above: KeyPair & { readonly commonName: string },
  validity: Validity,
): KeyPair {
  const { key } = createAuthority(commonName, validity);
  const named = (name: string) => sequence(set(sequence(identifier('2.5.4.3'), text(name))));
  const method = sequence(identifier('1.2.840.10045.4.3.2'));
  const constraints = sequence(identifier('2.5.29.19'), truth, octets(sequence(truth)));
  const body = sequence(
    numbered(0, integer(Uint8Array.of(2))),
    integer(Uint8Array.of(7)),
    method,
    named(above.commonName),
    sequence(time(validity.notBeforeMs), time(validity.notAfterMs)),
    named(commonName),
    createPublicKey(key).export({ type: 'spki', format: 'der' }),
    numbered(3, sequence(constraints)),
  );
  const signature = bits(sign('sha256', body, createPrivateKey(above.key)));
  const der = Buffer.from(sequence(body, method, signature)).toString('base64');
  return { certificate: `-----BEGIN CERTIFICATE-----\n${der}\n-----END CERTIFICATE-----\n`, key };
}
