// Extracts the revoked serial numbers from a CRL (RFC 5280 §5).
//
//   CertificateList: SEQUENCE { tbsCertList, signatureAlgorithm, signature }
//   tbsCertList:     SEQUENCE { [INTEGER,] SEQUENCE, SEQUENCE, Time, [Time,]
//                               [SEQUENCE OF SEQUENCE { serial, … },] … }
//
// The elements are located by position. The CertificateList schema of @peculiar/asn1-x509 silently
// drops the revoked certificates of a CRL that has no nextUpdate.
//
// A CRL is parsed synchronously whenever its file changes, so a long list blocks the event loop.
import type { AsnType } from 'asn1js';
import { loadAsn1 } from './asn1.ts';

/**
 * Parses a CRL in PEM or DER and returns its normalized serial numbers. Throws if the file is not a
 * CRL.
 */
export function revokedSerials(file: Buffer): ReadonlySet<string> {
  const { fromBER, Integer, Sequence, UTCTime } = loadAsn1('asn1js');
  const fail = (): never => {
    throw new Error('the file contains no certificate revocation list');
  };
  const childrenOf = (element: AsnType | undefined): readonly AsnType[] =>
    element instanceof Sequence ? element.valueBlock.value : fail();
  const pem = /-----BEGIN X509 CRL-----([^-]*)-----END/.exec(file.toString('latin1'))?.[1];
  const der = pem === undefined ? file : Buffer.from(pem, 'base64');
  // The operator supplies the file, so its size is not limited.
  const { offset, result } = fromBER(der, { maxNodes: Infinity, maxContentLength: Infinity });
  if (offset === -1) fail();
  const fields = childrenOf(childrenOf(result)[0]);
  // GeneralizedTime is a subclass of UTCTime.
  const afterTimes = fields.findLastIndex((field) => field instanceof UTCTime) + 1;
  if (afterTimes === 0) fail();
  const revoked = fields[afterTimes];
  // A CRL without revoked certificates omits the field.
  if (!(revoked instanceof Sequence)) return new Set();
  return new Set(
    childrenOf(revoked).map((entry) => {
      const [serial] = childrenOf(entry);
      const bytes = serial instanceof Integer ? serial.valueBlock.valueHexView : fail();
      return normalizeSerial(Buffer.from(bytes).toString('hex'));
    }),
  );
}

/** Normalizes a hexadecimal serial number to lower case without leading zeros. */
export const normalizeSerial = (hex: string): string => hex.toLowerCase().replace(/^0+/, '');
