// Validates certificate fields: CA bundles and the `status.certificate` of a
// CertificateSigningRequest. An issued certificate must be base64-encoded PEM in which every block
// is an X.509 CERTIFICATE without headers. Text between blocks is ignored (RFC 7468 §5.2).
import { X509Certificate } from 'node:crypto';
import { pemBlocks } from '../../apimachinery/pem.ts';

/** Returns an error message if the issued certificate is invalid. Empty input is valid. */
export function validateIssuedCertificate(encoded: string): string | undefined {
  if (encoded === '') return undefined;
  const pem = Buffer.from(encoded, 'base64').toString('latin1');
  let blocks = 0;
  for (const { label, hasHeaders, text } of pemBlocks(pem)) {
    if (label !== 'CERTIFICATE')
      return `only CERTIFICATE PEM blocks are allowed, found ${JSON.stringify(label)}`;
    if (hasHeaders) return 'no PEM block headers are permitted';
    if (!isCertificate(text)) return 'x509: malformed certificate';
    blocks += 1;
  }
  return blocks === 0 ? 'must contain at least one CERTIFICATE PEM block' : undefined;
}

/**
 * Returns an error message if a CA bundle (base64-encoded PEM) contains no usable certificate.
 * Empty input is valid.
 */
export function validateCaBundle(encoded: string): string | undefined {
  if (encoded === '') return undefined;
  const blocks = [...pemBlocks(Buffer.from(encoded, 'base64').toString('latin1'))];
  const certificates = blocks.filter(({ label }) => label === 'CERTIFICATE');
  if (certificates.some(({ text }) => isCertificate(text))) return undefined;
  const detail =
    certificates.length > 0
      ? 'failed to parse certificate: x509: malformed certificate'
      : blocks.length > 0
        ? 'no valid certificate authority data seen'
        : 'unable to parse bytes as PEM block';
  return `unable to load root certificates: ${detail}`;
}

/** Returns undefined if the text is not an X.509 certificate. */
export function parseCertificate(pem: string): X509Certificate | undefined {
  try {
    return new X509Certificate(pem);
  } catch {
    return undefined;
  }
}

export const isCertificate = (pem: string): boolean => parseCertificate(pem) !== undefined;
