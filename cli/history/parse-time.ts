// The words of `frontdesk at`: a revision (1234), how long ago (10m, 1h30m), a time of the day (14:30, 14:30:05), a whole date and time,
// or now.
import { goDuration } from '../../apiserver/apimachinery/duration.js';
import { UsageError } from '../../apiserver/flags/config.js';

export type Moment =
  | { readonly type: 'now' }
  | { readonly type: 'revision'; readonly revision: number }
  | { readonly type: 'time'; readonly time: Date };

const dayMs = 24 * 3_600_000;

/** Throws UsageError. */
export function readMoment(text: string, now: Date): Moment {
  if (text === 'now') return { type: 'now' };
  if (/^[1-9]\d{0,14}$/.test(text)) return { type: 'revision', revision: Number(text) };
  const time = agoOf(text, now) ?? clockTimeOf(text, now) ?? dateOf(text);
  if (time === undefined)
    throw new UsageError(
      'say when: a revision (kubectl shows it as resourceVersion), 10m, 14:30, or now',
    );
  return { type: 'time', time };
}

function agoOf(text: string, now: Date): Date | undefined {
  const ago = goDuration(text);
  return ago === undefined || ago <= 0 ? undefined : new Date(now.getTime() - ago);
}

/** Where the reader is; what is still to come today was yesterday. */
function clockTimeOf(text: string, now: Date): Date | undefined {
  const [, hours, minutes, seconds = '0'] =
    /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/.exec(text) ?? [];
  if (hours === undefined) return undefined;
  const time = new Date(now);
  time.setHours(Number(hours), Number(minutes), Number(seconds), 0);
  return time > now ? new Date(time.getTime() - dayMs) : time;
}

function dateOf(text: string): Date | undefined {
  const time = new Date(text);
  return /^\d{4}-\d\d-\d\d/.test(text) && !Number.isNaN(time.getTime()) ? time : undefined;
}
