// Compares strings by their UTF-8 bytes, as Go does.

/** Differs from UTF-16's order, JavaScript's own, only for surrogate pairs. */
export function compareUtf8(a: string, b: string): number {
  if (a === b) return 0;
  const length = Math.min(a.length, b.length);
  for (let index = 0; index < length; index++) {
    const left = a.charCodeAt(index);
    const right = b.charCodeAt(index);
    if (left !== right) return codePointRank(left) - codePointRank(right);
  }
  return a.length - b.length;
}

export function isInByteOrder(texts: readonly string[]): boolean {
  for (let index = 1; index < texts.length; index++)
    if (compareUtf8(texts[index - 1] ?? '', texts[index] ?? '') > 0) return false;
  return true;
}

const highUnits = /[\ud800-\uffff]/g;

/** Returns a string that `<`, which is much faster, orders as `compareUtf8` orders the text. */
export const toUtf8SortKey = (text: string): string =>
  text.replace(highUnits, (unit) => String.fromCharCode(codePointRank(unit.charCodeAt(0))));

/** Moves surrogates above all other code units, because their code points are larger. */
const codePointRank = (unit: number): number =>
  unit >= 0xe000 ? unit - 0x800 : unit >= 0xd800 ? unit + 0x2000 : unit;
