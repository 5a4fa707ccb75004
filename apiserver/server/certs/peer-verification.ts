// Implements etcd's additional certificate checks: the CRL and the allowed names. The CRL is
// reloaded when its file changes, so revocation needs no restart.
import type { X509Certificate } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { isIP } from 'node:net';
import { mastersGroup } from '../../apimachinery/user-info.js';
import { normalSerial, revokedSerials } from '../../pki/crl.js';
import { subjectNames, type SubjectNames } from '../../pki/subject-names.js';
import { UsageError } from '../../flags/config.js';
import type { TlsLimits } from '../../flags/member-config.js';
import type { TlsRules } from '../../../store/index.js';

type Refusal = NonNullable<TlsRules['refusal']>;

/**
 * @param flag The name of the CRL flag, for error messages.
 * @throws UsageError if the CRL is unreadable or invalid.
 */
export function readTlsRules(limits: TlsLimits, flag: string): TlsRules {
  const { crlFile, allowedNames, allowedHosts, ciphers, minVersion, maxVersion } = limits;
  const refusals: Refusal[] = [];
  if (crlFile !== undefined) refusals.push(revocation(crlFile, flag));
  if (allowedNames.length > 0)
    refusals.push((certificate) => isNot(allowedNames.includes(namesOf(certificate).commonName)));
  if (allowedHosts.length > 0)
    refusals.push((certificate) => isNot(allowedHosts.some((host) => isFor(certificate, host))));
  return {
    ...(ciphers.length > 0 && { ciphers: ciphers.join(':') }),
    minVersion,
    ...(maxVersion && { maxVersion }),
    ...(refusals.length > 0 && { refusal: firstOf(refusals) }),
  };
}

/** Returns etcd's error message unless the certificate is allowed. */
const isNot = (isAllowed: boolean): string | undefined =>
  isAllowed ? undefined : 'client certificate authentication failed';

const firstOf =
  (refusals: readonly Refusal[]): Refusal =>
  (certificate) => {
    for (const refusal of refusals) {
      const why = refusal(certificate);
      if (why !== undefined) return why;
    }
    return undefined;
  };

const namesOf = (certificate: X509Certificate): SubjectNames =>
  subjectNames(certificate.toLegacyObject().subject);

/** Requires `system:masters`, because the etcd API bypasses Kubernetes authorization. */
export const administratorsOnly: Refusal = (certificate) =>
  isNot(namesOf(certificate).organizations.includes(mastersGroup));

const isFor = (certificate: X509Certificate, host: string): boolean =>
  (isIP(host) === 0
    ? certificate.checkHost(host, { subject: 'never' })
    : certificate.checkIP(host)) !== undefined;

function revocation(path: string, flag: string): Refusal {
  let seen = '';
  let serials: ReadonlySet<string> = new Set();
  const read = (): void => {
    const { mtimeMs, size, ino } = statSync(path);
    const state = [mtimeMs, size, ino].join();
    if (state === seen) return;
    serials = revokedSerials(readFileSync(path));
    seen = state;
  };
  try {
    read();
  } catch (error) {
    throw new UsageError(`--${flag}: ${error instanceof Error ? error.message : String(error)}`);
  }
  return (certificate) => {
    try {
      read();
    } catch (error) {
      // Fail closed: without the CRL, the certificate may have been revoked.
      return String(error);
    }
    for (let one: X509Certificate | undefined = certificate; one; one = one.issuerCertificate) {
      if (serials.has(normalSerial(one.serialNumber)))
        return `transport: certificate serial ${one.serialNumber} revoked`;
    }
    return undefined;
  };
}
