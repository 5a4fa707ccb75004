// Compares strings by their UTF-8 bytes, as Go does.

/** Differs from UTF-16's order, JavaScript's own, only for surrogate pairs. */
export function compareUtf8(a: string, b: string): number {
  if (a === b) return 0;
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at++) {
    const left = a.charCodeAt(at);
    const right = b.charCodeAt(at);
    if (left !== right) return pastSurrogates(left) - pastSurrogates(right);
  }
  return a.length - b.length;
}

export function isInByteOrder(texts: readonly string[]): boolean {
  for (let at = 1; at < texts.length; at++)
    if (compareUtf8(texts[at - 1] ?? '', texts[at] ?? '') > 0) return false;
  return true;
}

const pastSurrogates = (unit: number): number =>
  unit >= 0xe000 ? unit - 0x800 : unit >= 0xd800 ? unit + 0x2000 : unit;
