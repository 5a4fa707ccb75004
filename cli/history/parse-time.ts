// Parses the argument of `frontdesk at`: a revision (1234), an age (10m, 1h30m), a time of day
// (14:30, 14:30:05), a full date and time, or `now`.
import { dayMs } from '../../runtime/time/time-units.ts';
import { parseGoDuration } from '../../apiserver/apimachinery/duration.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';

export type PointInTime =
  | { readonly type: 'now' }
  | { readonly type: 'revision'; readonly revision: number }
  | { readonly type: 'time'; readonly time: Date };

/** Throws a UsageError if the text has none of the accepted formats. */
export function parsePointInTime(text: string, now: Date): PointInTime {
  if (text === 'now') return { type: 'now' };
  if (/^[1-9]\d{0,14}$/.test(text)) return { type: 'revision', revision: Number(text) };
  const time = parseAge(text, now) ?? parseTimeOfDay(text, now) ?? parseDate(text);
  if (time === undefined)
    throw new UsageError(
      'specify a point in time: a revision (kubectl shows it as resourceVersion), 10m, 14:30, or now',
    );
  return { type: 'time', time };
}

function parseAge(text: string, now: Date): Date | undefined {
  const ago = parseGoDuration(text);
  return ago === undefined || ago <= 0 ? undefined : new Date(now.getTime() - ago);
}

/** Parses a local time of day. A time that is still in the future today refers to yesterday. */
function parseTimeOfDay(text: string, now: Date): Date | undefined {
  const [, hours, minutes, seconds = '0'] =
    /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/.exec(text) ?? [];
  if (hours === undefined) return undefined;
  const time = new Date(now);
  time.setHours(Number(hours), Number(minutes), Number(seconds), 0);
  return time > now ? new Date(time.getTime() - dayMs) : time;
}

function parseDate(text: string): Date | undefined {
  const time = new Date(text);
  return /^\d{4}-\d\d-\d\d/.test(text) && !Number.isNaN(time.getTime()) ? time : undefined;
}
