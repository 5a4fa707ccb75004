// Parses a string with the format `duration`: a Go duration such as `1.5h`, or any text that has whole
// numbers with units, such as `5 days` or `P1D`. Whatever else is in that text is ignored.
import { parseGoDurationNanos } from '../../../apimachinery/duration.ts';

const second = 1_000_000_000n;
const day = 86_400n * second;

const unitNanos: readonly (readonly [RegExp, bigint])[] = [
  [/^(?:ns$|nano)/, 1n],
  [/^(?:[u\u00b5]s$|micro)/, 1_000n],
  [/^(?:ms$|milli)/, 1_000_000n],
  [/^(?:s$|sec)/, second],
  [/^(?:m$|min)/, 60n * second],
  [/^(?:hr?$|hour)/, 3_600n * second],
  [/^(?:d$|day)/, day],
  [/^(?:wk?$|week)/, 7n * day],
];

/** Returns nanoseconds, or undefined if the text is no duration. */
export function parseDurationFormat(text: string): bigint | undefined {
  let total = parseGoDurationNanos(text);
  if (total !== undefined) return total;
  for (const [, count = '', unit = ''] of text
    .toLowerCase()
    .matchAll(/(?<!\d)(\d{1,18})\s*([a-z\u00b5]+)/g)) {
    const nanos = unitNanos.find(([pattern]) => pattern.test(unit))?.[1];
    if (nanos !== undefined) total = (total ?? 0n) + BigInt(count) * nanos;
  }
  return total;
}
