// Implements etcd's additional certificate checks: the CRL and the allowed names. The CRL is
// reloaded when its file changes, so revocation needs no restart.
import { X509Certificate } from 'node:crypto';
import { statSync } from 'node:fs';
import { isIP } from 'node:net';
import { mastersGroup } from '../../../apiserver/apimachinery/user-info.ts';
import { normalizeSerial, revokedSerials } from '../../../apiserver/pki/crl.ts';
import { subjectNames, type SubjectNames } from '../../../apiserver/pki/subject-names.ts';
import { isUnspecified } from '../../../apiserver/pki/serving-sans.ts';
import { hostAndPort, isSocketFile } from '../../flags/parser/url-parsers.ts';
import type { TlsLimits } from '../../flags/member-config.ts';
import { readInputFile } from '../../../runtime/files/read-input.ts';
import type { TlsRules } from '../../../runtime/net/listen.ts';
import { withUsageError } from '../../../runtime/options/flag-parser.ts';

type CertificateCheck = NonNullable<TlsRules['checkCertificate']>;

/**
 * @param flag The name of the CRL flag, for error messages.
 * @throws UsageError if the CRL is unreadable or invalid.
 */
export function readTlsRules(limits: TlsLimits, flag: string): TlsRules {
  const { crlFile, allowedNames, allowedHosts, ciphers, minVersion, maxVersion } = limits;
  const checks: CertificateCheck[] = [];
  if (crlFile !== undefined) checks.push(createCrlCheck(crlFile, flag));
  if (allowedNames.length > 0)
    checks.push((certificate) =>
      rejectUnless(allowedNames.includes(namesOf(certificate).commonName)),
    );
  if (allowedHosts.length > 0)
    checks.push((certificate) =>
      rejectUnless(allowedHosts.some((host) => matchesHost(certificate, host))),
    );
  return {
    ...(ciphers.length > 0 && { ciphers: ciphers.join(':') }),
    minVersion,
    ...(maxVersion && { maxVersion }),
    ...(checks.length > 0 && { checkCertificate: combineChecks(checks) }),
  };
}

/** Returns etcd's error message unless the certificate is allowed. */
const rejectUnless = (isAllowed: boolean): string | undefined =>
  isAllowed ? undefined : 'client certificate authentication failed';

const combineChecks =
  (checks: readonly CertificateCheck[]): CertificateCheck =>
  (certificate) => {
    for (const check of checks) {
      const reason = check(certificate);
      if (reason !== undefined) return reason;
    }
    return undefined;
  };

const namesOf = (certificate: X509Certificate): SubjectNames =>
  subjectNames(certificate.toLegacyObject().subject);

/** Requires `system:masters`, because the etcd API bypasses Kubernetes authorization. */
export const administratorsOnly: CertificateCheck = (certificate) =>
  rejectUnless(namesOf(certificate).organizations.includes(mastersGroup));

const matchesHost = (certificate: X509Certificate, host: string): boolean =>
  (isIP(host) === 0
    ? certificate.checkHost(host, { subject: 'never' })
    : certificate.checkIP(host)) !== undefined;

/** Returns the hosts of the URLs for which a client would reject the certificate. */
export function findUncoveredHosts(pem: Uint8Array, urls: readonly string[]): readonly string[] {
  const certificate = new X509Certificate(pem);
  return urls
    .filter((url) => !isSocketFile(url))
    .map((url) => hostAndPort(url).host)
    .filter((host) => !isUnspecified(host) && !matchesHost(certificate, host));
}

function createCrlCheck(path: string, flag: string): CertificateCheck {
  let loadedFingerprint = '';
  let serials: ReadonlySet<string> = new Set();
  const reloadIfChanged = (): void => {
    const { mtimeMs, size, ino } = statSync(path);
    const fingerprint = [mtimeMs, size, ino].join();
    if (fingerprint === loadedFingerprint) return;
    serials = revokedSerials(readInputFile(path));
    loadedFingerprint = fingerprint;
  };
  withUsageError(`--${flag}`, reloadIfChanged);
  return (certificate) => {
    try {
      reloadIfChanged();
    } catch (error) {
      // Fail closed: without the CRL, the certificate may have been revoked.
      return String(error);
    }
    for (
      let current: X509Certificate | undefined = certificate;
      current;
      current = current.issuerCertificate
    ) {
      if (serials.has(normalizeSerial(current.serialNumber)))
        return `transport: certificate serial ${current.serialNumber} revoked`;
    }
    return undefined;
  };
}
