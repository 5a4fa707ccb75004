// Parses JSON integers exactly, up to 64 bits.

const minInt64 = -(2n ** 63n);
const maxUint64 = 2n ** 64n - 1n;

/**
 * Returns a number if that is exact, a bigint if it fits in 64 bits, or else a double, as in Go.
 */
export function integerFromText(text: string): number | bigint {
  const value = Number(text);
  // 20 digits and a sign hold every 64-bit integer.
  if (text.length > 21) return value;
  if (Number.isSafeInteger(value)) return value === 0 ? 0 : value;
  const exact = BigInt(text);
  return exact >= minInt64 && exact <= maxUint64 ? exact : value;
}
