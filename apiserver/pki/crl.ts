// Certificate revocation lists (RFC 5280, section 5): the serial numbers in them.
//
//   CertificateList: SEQUENCE { tbsCertList, signatureAlgorithm, signature }
//   tbsCertList:     SEQUENCE { [INTEGER,] SEQUENCE, SEQUENCE, Time, [Time,] [SEQUENCE OF SEQUENCE { serial, … },] … }
import { contentOf, elementsOf, NotDer, tag, type Element } from './der-reader.js';

/** `file`: PEM or DER. Serials as normalSerial gives them. Throws on what is no such list. */
export function revokedSerials(file: Buffer): ReadonlySet<string> {
  try {
    return serialsIn(file);
  } catch (error) {
    throw error instanceof NotDer ? new Error('no certificate revocation list in it') : error;
  }
}

function serialsIn(file: Buffer): ReadonlySet<string> {
  const pem = /-----BEGIN X509 CRL-----([^-]*)-----END/.exec(file.toString('latin1'))?.[1];
  const [list] = elementsOf(pem === undefined ? file : Buffer.from(pem, 'base64'));
  const [signed] = elementsOf(contentOf(list, tag.sequence));
  const fields = elementsOf(contentOf(signed, tag.sequence));
  const isTime = ({ type }: Element): boolean => type === tag.utcTime || type === tag.generalTime;
  const afterTimes = fields.findLastIndex(isTime) + 1;
  if (afterTimes === 0) throw new NotDer();
  const revoked = fields[afterTimes];
  // A list without any leaves the field out.
  if (revoked?.type !== tag.sequence) return new Set();
  return new Set(
    elementsOf(revoked.content).map((entry) => {
      const [serial] = elementsOf(contentOf(entry, tag.sequence));
      return normalSerial(contentOf(serial, tag.integer).toString('hex'));
    }),
  );
}

/** `hex`: in either case, with zeros in front or without. */
export const normalSerial = (hex: string): string => hex.toLowerCase().replace(/^0+/, '');
