// Generates PKCS #10 certificate requests, in the format that OpenSSL produces, with their keys.
import { generateKeyPairSync, sign } from 'node:crypto';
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
  type Der,
} from '../../../apiserver/pki/der-writer.ts';

export interface TestCsr {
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
  encodeOrganization = utf8String,
  uids: readonly string[] = [],
): TestCsr {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const named = (type: string, value: Der) => set(sequence(oid(type), value));
  const hostNames = sequence(...hosts.map((host) => implicit(2, Buffer.from(host))));
  const extensions = sequence(sequence(oid('2.5.29.17'), octetString(hostNames)));
  const extensionRequest = sequence(oid('1.2.840.113549.1.9.14'), set(extensions));
  const info = sequence(
    integer(Uint8Array.of(0)),
    sequence(
      named('2.5.4.10', encodeOrganization(organization)),
      ...[names].flat().map((name) => named('2.5.4.3', utf8String(name))),
      ...uids.map((uid) => named('1.3.6.1.4.1.57683.2', utf8String(uid))),
    ),
    publicKey.export({ type: 'spki', format: 'der' }),
    explicit(0, ...(hosts.length === 0 ? [] : [extensionRequest])),
  );
  const method = sequence(oid('1.2.840.10045.4.3.2'));
  const der = Buffer.from(sequence(info, method, bitString(sign('sha256', info, privateKey))));
  const label = 'CERTIFICATE REQUEST';
  const pem = `-----BEGIN ${label}-----\n${der.toString('base64')}\n-----END ${label}-----\n`;
  return {
    request: Buffer.from(pem).toString('base64'),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}
