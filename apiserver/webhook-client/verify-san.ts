// Whether a webhook's certificate is for the name it is called by. Go looks at the subject's alternative names only, so a certificate that
// has just a common name works with Node and fails in a real cluster: it has to fail here, and in Go's words, which people search for.
import { isIP } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';

export interface Names {
  readonly subject: PeerCertificate['subject'];
  /** As Node prints them: `DNS:a.svc, IP Address:10.0.0.1`. */
  readonly subjectaltname?: string | undefined;
}

/** Undefined: it is for that name. */
export function misnamed(name: string, certificate: Names): Error | undefined {
  if (matches(name, certificate)) return undefined;
  const why = isIP(name) === 0 ? whyNotName(name, certificate) : whyNotAddress(name, certificate);
  return Object.assign(new Error(why), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
}

/** Node falls back to the common name; without one it cannot. */
const matches = (name: string, { subject, subjectaltname }: Names): boolean =>
  checkServerIdentity(name, {
    subject: { ...subject, CN: '' },
    subjectaltname,
  } as PeerCertificate) === undefined; // as: it looks at these two only

function whyNotName(name: string, { subject, subjectaltname }: Names): string {
  const names = alternatives(subjectaltname, 'DNS:');
  if (names.length > 0) return `certificate is valid for ${names.join(', ')}, not ${name}`;
  const common = { subject, subjectaltname: `DNS:${String(subject.CN)}` };
  return subjectaltname === undefined && matches(name, common)
    ? 'certificate relies on legacy Common Name field, use SANs instead'
    : `certificate is not valid for any names, but wanted to match ${name}`;
}

function whyNotAddress(name: string, { subjectaltname }: Names): string {
  const addresses = alternatives(subjectaltname, 'IP Address:');
  return addresses.length === 0
    ? `cannot validate certificate for ${name} because it doesn't contain any IP SANs`
    : `certificate is valid for ${addresses.join(', ')}, not ${name}`;
}

const alternatives = (all: string | undefined, kind: string): readonly string[] =>
  (all ?? '')
    .split(', ')
    .filter((one) => one.startsWith(kind))
    .map((one) => one.slice(kind.length));
