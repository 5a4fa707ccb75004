// Finds the times at which a cron schedule fires. A local time that a daylight saving change skips
// does not fire, and one that it repeats fires twice.
import { minuteMs } from '../../../runtime/time/time-units.ts';
import type { FieldValues, Schedule } from '../../../apiserver/kinds/batch/cron-job/schedule.ts';

/** February 29 can be eight years away, and a date such as February 30 never comes. */
const searchLimitMs = 9 * 365 * 24 * 60 * minuteMs;

/** Keyed by lowercase name, which bounds the size, because Intl ignores case. */
const offsetFormats = new Map<string, Intl.DateTimeFormat>();

/** Returns the zone's UTC offset, such as `+05:30`, or `Z`. */
function offsetAt(atMs: number, timeZone: string | undefined): string {
  if (timeZone === undefined) return 'Z';
  const format =
    offsetFormats.get(timeZone.toLowerCase()) ??
    new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
  offsetFormats.set(timeZone.toLowerCase(), format);
  return /[+-](?!00:00)\d\d:\d\d/.exec(format.format(atMs))?.[0] ?? 'Z';
}

/** Returns a Date whose UTC fields are the local time. */
const localTime = (atMs: number, offset: string): Date =>
  // Local midnight at the epoch, parsed with its offset, is minus that offset in milliseconds.
  new Date(atMs - Date.parse(`1970-01-01T00:00:00${offset}`));

export function formatLocalTime(atMs: number, { timeZone }: Schedule): string {
  const offset = offsetAt(atMs, timeZone);
  return localTime(atMs, offset)
    .toISOString()
    .replace(/\.\d+Z$/, offset);
}

/** Returns how far the search can skip ahead without missing a time, or 0 if this time fires. */
function minutesToSkip(
  [minutes, hours, days, months, weekdays]: readonly FieldValues[],
  time: Date,
) {
  const dayMatches = [days?.values.has(time.getUTCDate()), weekdays?.values.has(time.getUTCDay())];
  // If both day fields are restricted, either of them may match.
  const isDay =
    days?.isWildcard || weekdays?.isWildcard ? dayMatches.every(Boolean) : dayMatches.some(Boolean);
  const [hour, minute] = [time.getUTCHours(), time.getUTCMinutes()];
  // Stopping at 22:00 leaves a margin for a daylight saving change during the day.
  if (!isDay || !months?.values.has(time.getUTCMonth() + 1))
    return Math.max(22 - hour, 1) * 60 - minute;
  if (!hours?.values.has(hour)) return 60 - minute;
  return Math.min(60, ...[...(minutes?.values ?? [])].filter((each) => each >= minute)) - minute;
}

const periodMs = (everyMs: number): number => Math.max(Math.floor(everyMs / 1000), 1) * 1000;

/** Returns the first time after `afterMs`, or Infinity. `@every` counts from `afterMs`. */
export function nextTimeMs(schedule: Schedule, afterMs: number): number {
  if ('everyMs' in schedule) return afterMs + periodMs(schedule.everyMs);
  let atMs = (Math.floor(afterMs / minuteMs) + 1) * minuteMs;
  while (atMs < afterMs + searchLimitMs) {
    const skip = minutesToSkip(schedule.fields, localTime(atMs, offsetAt(atMs, schedule.timeZone)));
    if (skip === 0) return atMs;
    atMs += skip * minuteMs;
  }
  return Infinity;
}

/**
 * Returns the run to start now, and estimates how many are due, from the gap between the first two.
 * Like kube-controller-manager, it looks back only one or two such gaps, so a schedule with uneven
 * gaps may have no run to make up.
 */
export function findDueRun(
  schedule: Schedule,
  afterMs: number,
  nowMs: number,
): { dueMs: number | undefined; dueCount: number } {
  const firstMs = nextTimeMs(schedule, afterMs);
  if (firstMs > nowMs) return { dueMs: undefined, dueCount: 0 };
  const gapMs = nextTimeMs(schedule, firstMs) - firstMs;
  const dueCount = Math.floor((nowMs - firstMs) / gapMs) + 1;
  if (dueCount === 1) return { dueMs: firstMs, dueCount };
  return { dueMs: lastTimeMs(schedule, firstMs + (dueCount - 2) * gapMs, nowMs), dueCount };
}

/** Returns the last time in (`afterMs`, `nowMs`], without visiting all that were missed. */
export function lastTimeMs(schedule: Schedule, afterMs: number, nowMs: number): number | undefined {
  let lastMs = nextTimeMs(schedule, afterMs);
  if (lastMs > nowMs) return undefined;
  if ('everyMs' in schedule) return nowMs - ((nowMs - afterMs) % periodMs(schedule.everyMs));
  // This is a binary search. The schedule fires at `lastMs`, and not in (`endMs`, `nowMs`].
  for (let endMs = nowMs; endMs - lastMs >= minuteMs;) {
    const middleMs = (lastMs + endMs) / 2;
    const foundMs = nextTimeMs(schedule, middleMs);
    if (foundMs <= nowMs) lastMs = foundMs;
    else endMs = middleMs;
  }
  return lastMs;
}
