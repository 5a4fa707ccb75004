// Reads int64 values, which a JavaScript number holds exactly only up to 2^53.

/** Parses decimal text as Go's strconv.ParseInt does. Returns undefined where that fails. */
export function parseInt64(text: string | undefined): bigint | undefined {
  if (text === undefined || !/^[+-]?\d+$/.test(text)) return undefined;
  const value = BigInt(text);
  return BigInt.asIntN(64, value) === value ? value : undefined;
}

/** An int64 field beyond the safe integer range is decoded as a bigint, whatever its type says. */
export const secondsToMs = (seconds: number | bigint): number => Number(seconds) * 1000;
