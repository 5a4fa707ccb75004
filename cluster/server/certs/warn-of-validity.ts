// Reports a certificate file that the other side of a connection would reject because of its dates.
import type { X509Certificate } from 'node:crypto';
import { parsePemCertificates } from '../../../apiserver/auth/authentication/certificate-chain.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import type { Log } from '../logger.ts';

/** Does nothing for a file without certificates. */
export function warnOfValidity(flag: string, file: string, text: string, log: Log): void {
  const certificates = parseIfPossible(text);
  const [first] = certificates;
  if (first === undefined) return;
  // During a rotation, a CA bundle also holds the old CA, whose expiry is harmless.
  if (isValidNow(first) || (first.ca && certificates.some(isValidNow))) return;
  const { validFrom: from, validTo: to } = first;
  log('certificate has expired or is not valid yet', { flag, file, from, to });
}

function isValidNow({ validFrom, validTo }: X509Certificate): boolean {
  const nowMs = systemTimeMs();
  return Date.parse(validFrom) <= nowMs && nowMs <= Date.parse(validTo);
}

function parseIfPossible(text: string): readonly X509Certificate[] {
  try {
    return parsePemCertificates(text);
  } catch {
    // The code that loads the file decides whether that is an error.
    return [];
  }
}
