// Decodes a user's file. Like kubectl, it reads UTF-8, and UTF-16 with a byte order mark (BOM).
// The library's own decoder would add the tables of all legacy encodings to each bundle.
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { YamlSyntaxError } from './yaml/syntax-error.ts';

const encodingOf = (bytes: Uint8Array): string => getBOMEncoding(bytes) ?? 'utf-8';

export const hasUtf8Bom = (bytes: Uint8Array): boolean => getBOMEncoding(bytes) === 'utf-8';

/** Decodes a file and drops its leading BOM. Invalid bytes become U+FFFD, as they do in kubectl. */
export const decodeText = (bytes: Uint8Array): string =>
  new TextDecoder(encodingOf(bytes)).decode(bytes);

/**
 * Describes the first byte that is not valid UTF-8, with its line. Returns undefined if the file
 * is valid UTF-8, or UTF-16. `text` is the result of decodeText.
 */
export function findEncodingError(
  bytes: Uint8Array,
  text: string,
): { readonly line: number; readonly reason: string } | undefined {
  if (!text.includes('\ufffd') || encodingOf(bytes) !== 'utf-8') return undefined;
  const encoded = Buffer.from(hasUtf8Bom(bytes) ? `\ufeff${text}` : text);
  if (encoded.equals(bytes)) return undefined;
  const offset = encoded.findIndex((byte, index) => byte !== bytes[index]);
  const line = encoded.toString('latin1', 0, offset).split('\n').length;
  return {
    line,
    reason: 'invalid UTF-8; if the file is Latin-1 or Windows-1252, save it as UTF-8',
  };
}

/** Decodes a YAML request body, in which kube-apiserver rejects invalid UTF-8. */
export function decodeYamlText(bytes: Uint8Array): string {
  const text = decodeText(bytes);
  const invalid = findEncodingError(bytes, text);
  if (invalid !== undefined) throw new YamlSyntaxError(invalid.line, invalid.reason);
  return text;
}
