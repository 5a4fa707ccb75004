// Extracts the revoked serial numbers from a CRL (RFC 5280 §5).
//
//   CertificateList: SEQUENCE { tbsCertList, signatureAlgorithm, signature }
//   tbsCertList:     SEQUENCE { [INTEGER,] SEQUENCE, SEQUENCE, Time, [Time,]
//                               [SEQUENCE OF SEQUENCE { serial, … },] … }
import { contentOf, parseElements, DerError, tag, type DerElement } from './der-reader.js';

/**
 * Parses a CRL in PEM or DER and returns its normalized serial numbers. Throws if the file is not a
 * CRL.
 */
export function revokedSerials(file: Buffer): ReadonlySet<string> {
  try {
    return parseSerials(file);
  } catch (error) {
    throw error instanceof DerError
      ? new Error('the file contains no certificate revocation list')
      : error;
  }
}

function parseSerials(file: Buffer): ReadonlySet<string> {
  const pem = /-----BEGIN X509 CRL-----([^-]*)-----END/.exec(file.toString('latin1'))?.[1];
  const [list] = parseElements(pem === undefined ? file : Buffer.from(pem, 'base64'));
  const [signed] = parseElements(contentOf(list, tag.sequence));
  const fields = parseElements(contentOf(signed, tag.sequence));
  const isTime = ({ type }: DerElement): boolean =>
    type === tag.utcTime || type === tag.generalTime;
  const afterTimes = fields.findLastIndex(isTime) + 1;
  if (afterTimes === 0) throw new DerError();
  const revoked = fields[afterTimes];
  // A CRL without revoked certificates omits the field.
  if (revoked?.type !== tag.sequence) return new Set();
  return new Set(
    parseElements(revoked.content).map((entry) => {
      const [serial] = parseElements(contentOf(entry, tag.sequence));
      return normalizeSerial(contentOf(serial, tag.integer).toString('hex'));
    }),
  );
}

/** Normalizes a hexadecimal serial number to lower case without leading zeros. */
export const normalizeSerial = (hex: string): string => hex.toLowerCase().replace(/^0+/, '');
