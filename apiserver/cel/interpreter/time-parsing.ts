// Parses and formats timestamps and durations with nanosecond precision. Timestamps span the years
// 1 to 9999, and durations about 292 years.
import { goDuration } from '../../apimachinery/duration.js';
import { parseTime } from '../../apimachinery/time.js';
import { Failure } from './error-value.js';
import { intMax, intMin } from './numbers.js';
import { Duration, Timestamp } from './values.js';

export const nanosPerSecond = 1_000_000_000n;
const firstNanos = -62_135_596_800n * nanosPerSecond;
const lastNanos = 253_402_300_799n * nanosPerSecond + 999_999_999n;

const timestampOverflow = new Failure('timestamp overflow');
const durationOverflow = new Failure('duration overflow');

export const timestampAt = (nanos: bigint, minutesEast = 0): Timestamp | Failure =>
  nanos < firstNanos || nanos > lastNanos ? timestampOverflow : new Timestamp(nanos, minutesEast);

export const durationOf = (nanos: bigint): Duration | Failure =>
  nanos < intMin || nanos > intMax ? durationOverflow : new Duration(nanos);

export function parseTimestamp(text: string): Timestamp | Failure {
  const ms = parseTime(text.replace(/[.,]\d+/, ''));
  if (ms === undefined) return new Failure(`cannot parse timestamp: ${JSON.stringify(text)}`);
  const fraction = /[.,](\d+)/.exec(text)?.[1] ?? '';
  const nanos = BigInt(fraction.slice(0, 9).padEnd(9, '0'));
  return timestampAt(BigInt(ms / 1000) * nanosPerSecond + nanos, offsetOf(text));
}

function offsetOf(text: string): number {
  const [, sign, hours, minutes] = /([+-])(\d\d):(\d\d)$/.exec(text) ?? [];
  return (sign === '-' ? -1 : 1) * (Number(hours ?? 0) * 60 + Number(minutes ?? 0));
}

const pad = (value: number, digits: number): string => String(value).padStart(digits, '0');

export function shownTimestamp({ nanos, minutesEast }: Timestamp): string {
  const { seconds, rest } = split(nanos);
  const date = new Date((seconds + minutesEast * 60) * 1000);
  const day = `${pad(date.getUTCFullYear(), 4)}-${pad(date.getUTCMonth() + 1, 2)}-${pad(date.getUTCDate(), 2)}`;
  const time = [date.getUTCHours(), date.getUTCMinutes(), date.getUTCSeconds()]
    .map((part) => pad(part, 2))
    .join(':');
  const fraction = rest === 0 ? '' : `.${pad(rest, 9).replace(/0+$/, '')}`;
  return `${day}T${time}${fraction}${shownOffset(minutesEast)}`;
}

function shownOffset(minutesEast: number): string {
  if (minutesEast === 0) return 'Z';
  const size = Math.abs(minutesEast);
  const hours = pad(Math.floor(size / 60), 2);
  return `${minutesEast < 0 ? '-' : '+'}${hours}:${pad(size % 60, 2)}`;
}

/** Splits nanoseconds into whole seconds, rounded down, and the remaining nanoseconds. */
export function split(nanos: bigint): { readonly seconds: number; readonly rest: number } {
  const rest = ((nanos % nanosPerSecond) + nanosPerSecond) % nanosPerSecond;
  return { seconds: Number((nanos - rest) / nanosPerSecond), rest: Number(rest) };
}

const unitNanos: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1000n,
  µs: 1000n,
  ms: 1_000_000n,
  s: nanosPerSecond,
  m: 60n * nanosPerSecond,
  h: 3600n * nanosPerSecond,
};

export function parseDuration(text: string): Duration | Failure {
  if (goDuration(text) === undefined)
    return new Failure(`time: invalid duration ${JSON.stringify(text)}`);
  let nanos = 0n;
  for (const [, whole = '', fraction = '', unit = ''] of text.matchAll(
    /(\d*)(?:\.(\d*))?(ns|us|\u00b5s|ms|s|m|h)/g,
  )) {
    const size = unitNanos[unit] ?? 0n;
    const digits = fraction.slice(0, 18);
    nanos +=
      BigInt(whole || 0) * size + (BigInt(digits || 0) * size) / 10n ** BigInt(digits.length);
  }
  return durationOf(text.startsWith('-') ? -nanos : nanos);
}

/** Formats a duration in seconds, such as `90.5s`. */
export function shownDuration({ nanos }: Duration): string {
  const size = nanos < 0n ? -nanos : nanos;
  const fraction = String(size % nanosPerSecond)
    .padStart(9, '0')
    .replace(/0+$/, '');
  return `${nanos < 0n ? '-' : ''}${size / nanosPerSecond}${fraction === '' ? '' : `.${fraction}`}s`;
}
