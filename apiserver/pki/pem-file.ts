// Explains why a user's PEM file cannot be read. OpenSSL reports only "DECODER routines::unsupported"
// or "no start line", and ignores an unreadable CA.
import { createPrivateKey, type KeyObject } from 'node:crypto';

const beginMark = '-----BEGIN ';
const beginLine = /(?:^|\n)\ufeff?-----BEGIN [^\r\n-]+-----[ \t\r]*\n/;
const encryptedKeyHeader = /^(?:-----BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: 4,ENCRYPTED)/m;

export const isEncryptedKey = (text: string): boolean => encryptedKeyHeader.test(text);

/** Returns what has happened to a text in which no PEM block starts, or undefined if one does. */
export function findPemLayoutError(text: string): string | undefined {
  if (beginLine.test(text)) return undefined;
  if (text.trim() === '') return 'it is empty';
  if (!text.replaceAll('\0', '').includes(beginMark))
    return 'it has no "-----BEGIN" line; if it is DER or PKCS #12, convert it with openssl';
  if (text.includes('\0')) return 'it is UTF-16 without a byte order mark; save it as UTF-8';
  if (/^[ \t]+-----BEGIN /m.test(text)) return 'its lines are indented; remove the indentation';
  return 'its line breaks are lost; "-----BEGIN …-----" must be on a line of its own';
}

/** @throws Error that names the cause, and quotes nothing from the text. */
export function parsePrivateKey(text: string): KeyObject {
  if (isEncryptedKey(text))
    throw new Error('the private key is encrypted with a passphrase; decrypt it with openssl pkey');
  try {
    return createPrivateKey(text);
  } catch (cause) {
    const otherReason = text.includes('PRIVATE KEY-----')
      ? 'the key is incomplete or damaged'
      : 'it has only a certificate or a public key';
    throw new Error(`no PEM private key in it: ${findPemLayoutError(text) ?? otherReason}`, {
      cause,
    });
  }
}
