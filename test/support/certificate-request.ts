// Generates PKCS #10 certificate requests, in the format that OpenSSL produces, with their keys.
import { generateKeyPairSync, sign } from 'node:crypto';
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
  type Der,
} from '../../apiserver/pki/der-writer.js';

export interface Asked {
  /** Base64-encoded PEM, as in spec.request. */
  readonly request: string;
  /** The private key in PEM. */
  readonly key: string;
}

/**
 * Creates a CSR. `names` is one or more common names, in order. `encodeOrganization` selects the
 * ASN.1 string type of the organization.
 */
export function certificateRequest(
  names: string | readonly string[],
  organization: string,
  hosts: readonly string[] = [],
  written = text,
  uids: readonly string[] = [],
): Asked {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const named = (type: string, value: Der) => set(sequence(identifier(type), value));
  const hostNames = sequence(...hosts.map((host) => renamed(2, Buffer.from(host))));
  const extensions = sequence(sequence(identifier('2.5.29.17'), octets(hostNames)));
  const wanted = sequence(identifier('1.2.840.113549.1.9.14'), set(extensions));
  const info = sequence(
    integer(Uint8Array.of(0)),
    sequence(
      named('2.5.4.10', written(organization)),
      ...[names].flat().map((name) => named('2.5.4.3', text(name))),
      ...uids.map((uid) => named('1.3.6.1.4.1.57683.2', text(uid))),
    ),
    publicKey.export({ type: 'spki', format: 'der' }),
    numbered(0, ...(hosts.length === 0 ? [] : [wanted])),
  );
  const method = sequence(identifier('1.2.840.10045.4.3.2'));
  const der = Buffer.from(sequence(info, method, bits(sign('sha256', info, privateKey))));
  const label = 'CERTIFICATE REQUEST';
  const pem = `-----BEGIN ${label}-----\n${der.toString('base64')}\n-----END ${label}-----\n`;
  return {
    request: Buffer.from(pem).toString('base64'),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}
