// Parses and formats timestamps and durations with nanosecond precision. Timestamps span the years
// 1 to 9999, and durations about 292 years.
import { parseGoDurationNanos } from '../../apimachinery/duration.ts';
import { parseTime } from '../../apimachinery/time.ts';
import { CelError, Duration, Timestamp, maxInt64, minInt64 } from './values.ts';

export const nanosPerSecond = 1_000_000_000n;
const minTimestampNanos = -62_135_596_800n * nanosPerSecond;
const maxTimestampNanos = 253_402_300_799n * nanosPerSecond + 999_999_999n;

const timestampOverflow = new CelError('timestamp overflow');
const durationOverflow = new CelError('duration overflow');

export const checkedTimestamp = (nanos: bigint, minutesEast = 0): Timestamp | CelError =>
  nanos < minTimestampNanos || nanos > maxTimestampNanos
    ? timestampOverflow
    : new Timestamp(nanos, minutesEast);

export const checkedDuration = (nanos: bigint): Duration | CelError =>
  nanos < minInt64 || nanos > maxInt64 ? durationOverflow : new Duration(nanos);

export function parseTimestamp(text: string): Timestamp | CelError {
  const ms = parseTime(text.replace(/[.,]\d+/, ''));
  if (ms === undefined) return new CelError(`cannot parse timestamp: ${JSON.stringify(text)}`);
  const fraction = /[.,](\d+)/.exec(text)?.[1] ?? '';
  const nanos = BigInt(fraction.slice(0, 9).padEnd(9, '0'));
  return checkedTimestamp(BigInt(ms / 1000) * nanosPerSecond + nanos, offsetOf(text));
}

function offsetOf(text: string): number {
  const [, sign, hours, minutes] = /([+-])(\d\d):(\d\d)$/.exec(text) ?? [];
  return (sign === '-' ? -1 : 1) * (Number(hours ?? 0) * 60 + Number(minutes ?? 0));
}

const pad = (value: number, digits: number): string => String(value).padStart(digits, '0');

export function timestampToString({ nanos, minutesEast }: Timestamp): string {
  const { seconds, rest } = splitNanos(nanos);
  const date = new Date((seconds + minutesEast * 60) * 1000);
  const day = `${pad(date.getUTCFullYear(), 4)}-${pad(date.getUTCMonth() + 1, 2)}-${pad(date.getUTCDate(), 2)}`;
  const time = [date.getUTCHours(), date.getUTCMinutes(), date.getUTCSeconds()]
    .map((part) => pad(part, 2))
    .join(':');
  const fraction = rest === 0 ? '' : `.${pad(rest, 9).replace(/0+$/, '')}`;
  return `${day}T${time}${fraction}${offsetToString(minutesEast)}`;
}

function offsetToString(minutesEast: number): string {
  if (minutesEast === 0) return 'Z';
  const size = Math.abs(minutesEast);
  const hours = pad(Math.floor(size / 60), 2);
  return `${minutesEast < 0 ? '-' : '+'}${hours}:${pad(size % 60, 2)}`;
}

/** Splits nanoseconds into whole seconds, rounded down, and the remaining nanoseconds. */
export function splitNanos(nanos: bigint): { readonly seconds: number; readonly rest: number } {
  const rest = ((nanos % nanosPerSecond) + nanosPerSecond) % nanosPerSecond;
  return { seconds: Number((nanos - rest) / nanosPerSecond), rest: Number(rest) };
}

export function parseDuration(text: string): Duration | CelError {
  const nanos = parseGoDurationNanos(text);
  if (nanos === undefined) return new CelError(`time: invalid duration ${JSON.stringify(text)}`);
  return checkedDuration(nanos);
}

/** Formats a duration in seconds, such as `90.5s`. */
export function durationToString({ nanos }: Duration): string {
  const size = nanos < 0n ? -nanos : nanos;
  const fraction = String(size % nanosPerSecond)
    .padStart(9, '0')
    .replace(/0+$/, '');
  return `${nanos < 0n ? '-' : ''}${size / nanosPerSecond}${fraction === '' ? '' : `.${fraction}`}s`;
}
