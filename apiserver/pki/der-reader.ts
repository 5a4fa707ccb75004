// Splits DER values (ITU-T X.690) that OpenSSL has already parsed, so it validates nothing. The
// ASN.1 packages would slow every start, and would not return the original bytes.
import type { Der } from './der-writer.ts';

/** Returns where the content of the first value in `bytes` starts and ends. */
function locateContent(bytes: Der): { readonly start: number; readonly end: number } {
  const first = bytes[1] ?? 0;
  if (first < 0x80) return { start: 2, end: 2 + first };
  const start = 2 + (first & 0x7f);
  const length = bytes.subarray(2, start).reduce((sum, digit) => sum * 256 + digit, 0);
  return { start, end: start + length };
}

/** Returns a value without its tag and length. */
export function contentOf(value: Der): Der {
  const { start, end } = locateContent(value);
  return value.subarray(start, end);
}

/** Returns the complete values inside a SEQUENCE or an EXPLICIT tag. An absent value has none. */
export function itemsOf(value: Der | undefined): Der[] {
  const items: Der[] = [];
  let rest = value ? contentOf(value) : new Uint8Array();
  while (rest.length > 0) {
    const { end } = locateContent(rest);
    items.push(rest.subarray(0, end));
    rest = rest.subarray(end);
  }
  return items;
}
