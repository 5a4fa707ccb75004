// Counts a string's code points, which is its size in CEL. V8 stores Latin-1 strings as single
// bytes, so they are recognized in constant time. Other strings need a scan that CEL's cost model
// ignores, so it is charged as work.
import { chargeTraversal } from './frame.ts';

const nonLatin1 = /[\u0100-\uffff]/;
/** The number of characters that JavaScript code scans per unit of work. */
export const charsPerWorkUnit = 40;

export const isLatin1 = (text: string): boolean => !nonLatin1.test(text);

export function codePointLength(text: string): number {
  if (isLatin1(text)) return text.length;
  chargeTraversal(text.length / charsPerWorkUnit);
  let size = text.length;
  for (let index = 0; index < text.length; index++)
    if (
      (text.charCodeAt(index) & 0xfc00) === 0xd800 &&
      (text.charCodeAt(index + 1) & 0xfc00) === 0xdc00
    )
      size--;
  return size;
}
