// Counts a string's code points, which is its size in CEL. V8 stores Latin-1 strings as single
// bytes, so they are recognized in constant time. Other strings need a scan that CEL's cost model
// ignores, so it is charged as work.
import { look } from './frame.js';

const wide = /[\u0100-\uffff]/;
/** The number of characters that JavaScript code scans per unit of work. */
export const charactersPerLook = 40;

export const isNarrow = (text: string): boolean => !wide.test(text);

export function textSize(text: string): number {
  if (isNarrow(text)) return text.length;
  look(text.length / charactersPerLook);
  let size = text.length;
  for (let index = 0; index < text.length; index++)
    if (
      (text.charCodeAt(index) & 0xfc00) === 0xd800 &&
      (text.charCodeAt(index + 1) & 0xfc00) === 0xdc00
    )
      size--;
  return size;
}
