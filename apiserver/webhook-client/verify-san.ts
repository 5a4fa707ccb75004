// Verifies a webhook's certificate against its host name. Go checks only the SANs, so a certificate
// with just a common name works in Node.js but fails in a real cluster. It must fail here too, with
// Go's message, which users search for.
import { isIP } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';

export interface CertificateNames {
  readonly subject: PeerCertificate['subject'];
  /** In Node's format: `DNS:a.svc, IP Address:10.0.0.1`. */
  readonly subjectaltname?: string | undefined;
}

/** Returns an error if the certificate is not valid for `name`. */
export function verifySan(name: string, certificate: CertificateNames): Error | undefined {
  if (matches(name, certificate)) return undefined;
  const message =
    isIP(name) === 0
      ? describeDnsMismatch(name, certificate)
      : describeIpMismatch(name, certificate);
  return Object.assign(new Error(message), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
}

/** Clears the common name, so that Node.js cannot fall back to it. */
const matches = (name: string, { subject, subjectaltname }: CertificateNames): boolean =>
  checkServerIdentity(name, {
    subject: { ...subject, CN: '' },
    subjectaltname,
    // Safe because checkServerIdentity reads only these two fields.
  } as PeerCertificate) === undefined;

function describeDnsMismatch(name: string, { subject, subjectaltname }: CertificateNames): string {
  const names = sansOfType(subjectaltname, 'DNS:');
  if (names.length > 0) return `certificate is valid for ${names.join(', ')}, not ${name}`;
  const withCommonNameAsSan = { subject, subjectaltname: `DNS:${String(subject.CN)}` };
  return subjectaltname === undefined && matches(name, withCommonNameAsSan)
    ? 'certificate relies on legacy Common Name field, use SANs instead'
    : `certificate is not valid for any names, but wanted to match ${name}`;
}

function describeIpMismatch(name: string, { subjectaltname }: CertificateNames): string {
  const addresses = sansOfType(subjectaltname, 'IP Address:');
  return addresses.length === 0
    ? `cannot validate certificate for ${name} because it doesn't contain any IP SANs`
    : `certificate is valid for ${addresses.join(', ')}, not ${name}`;
}

const sansOfType = (subjectAltNames: string | undefined, typePrefix: string): readonly string[] =>
  (subjectAltNames ?? '')
    .split(', ')
    .filter((san) => san.startsWith(typePrefix))
    .map((san) => san.slice(typePrefix.length));
