// Parses Go durations (`1m30s`, `500ms`, `0`), as used in flags, cron schedules and CEL.
import { quote } from './api-error.ts';

const unitNanos: Readonly<Record<string, number>> = {
  ns: 1,
  us: 1e3,
  µs: 1e3,
  ms: 1e6,
  s: 1e9,
  m: 60e9,
  h: 3600e9,
};

const decimal = String.raw`\d+(?:\.\d*)?|\.\d+`;
const term = `(${decimal})(${Object.keys(unitNanos).join('|')})`;
const termPattern = new RegExp(term, 'g');
const durationPattern = new RegExp(`^[-+]?(?:0|(?:${term})+)$`);
/** Matches the valid terms and one more number, and captures the invalid unit after it. */
const invalidUnitPattern = new RegExp(`^[-+]?(?:${term})*(?:${decimal})(?<unit>[^\\d.]*)`);

/** CEL expressions parse user-supplied durations, and 1 MB of `1h1h1h` takes half a second. */
const maxDurationLength = 1_000;

const isDuration = (text: string): boolean =>
  text.length <= maxDurationLength && durationPattern.test(text);

/** Returns the duration in milliseconds, or undefined if the string is invalid. */
export function parseGoDuration(text: string): number | undefined {
  if (!isDuration(text)) return undefined;
  const sign = text.startsWith('-') ? -1 : 1;
  let total = 0;
  for (const [, amount, unit = ''] of text.matchAll(termPattern))
    total += sign * Number(amount) * ((unitNanos[unit] ?? 0) / 1e6);
  return total;
}

/** Like `parseGoDuration`, but returns exact nanoseconds. */
export function parseGoDurationNanos(text: string): bigint | undefined {
  if (!isDuration(text)) return undefined;
  let total = 0n;
  for (const [, amount = '', unit = ''] of text.matchAll(termPattern)) {
    const [whole = '', fraction = ''] = amount.split('.');
    const digits = fraction.slice(0, 18);
    total += (BigInt(whole + digits) * BigInt(unitNanos[unit] ?? 0)) / 10n ** BigInt(digits.length);
  }
  return text.startsWith('-') ? -total : total;
}

/** Returns Go's error message for an invalid duration. */
export function goDurationError(text: string): string {
  const unit = invalidUnitPattern.exec(text)?.groups?.['unit'];
  if (unit === undefined) return `time: invalid duration ${quote(text)}`;
  const problem = unit === '' ? 'missing unit' : `unknown unit ${quote(unit)}`;
  return `time: ${problem} in duration ${quote(text)}`;
}
