// Recognizes the parts of a text that differ between two runs of a controller: times, UIDs, and the
// addresses and Nodes that the simulated cluster assigns. They are replaced before the runs are
// compared. A value that the user's test scenario itself contains, such as a fixed date in a
// manifest, is a "constant" and is kept, however much it looks like one of these.
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { dayMs } from '../../../runtime/time/time-units.ts';
import type { Step } from '../model/scenario.ts';
import { secretTextsOf } from './secret-data.ts';

export const uidPattern = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g;
/**
 * Matches `10.244.0.7`, `10-244-0-7` as in a Pod's DNS name, and names such as `node-1` or
 * `zone-a`.
 */
export const assignablePattern = /\b10(?:[.-]\d{1,3}){3}\b|(?<![\w-])(?:node|zone)-\w+(?![\w-])/g;

/**
 * Matches RFC 3339, as in `2026-01-02T10:00:00Z`, and Go's default format, as in `2026-01-02
 * 10:00:00.5 +0000 UTC m=+0.25`. The seconds are optional.
 */
const timestampPattern =
  /\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z| ?[+-]\d\d:?\d\d)?(?: [A-Z]+ m=[+-][\d.]+)?/g;
/** Matches `10:00:00` in other formats, such as that of HTTP, but not inside a MAC address. */
const timeOfDayPattern = /(?<![\w:])[0-2]\d:[0-5]\d:[0-5]\d(?![\w:])/g;
/**
 * Matches the dates that fit into a name, such as `20260102`, `2026.01.02` or `2026-01-02-1000`.
 */
const datePattern =
  /(?<!\d)(20\d\d)[-.]?(\d\d)[-.]?(\d\d)(?:[-_.t]?\d\d(?:[-.]?\d\d){0,2})?(?!\d)/gi;
const unixTimePattern = /\d{8,}/g;
/** Milliseconds per unit of a Unix time, from minutes to nanoseconds. */
const unixTimeUnitsMs = [60_000, 1000, 1, 1e-3, 1e-6];

/** The values of a scenario that one of the patterns matches. */
export type Constants = ReadonlySet<string>;

export function findConstants(steps: readonly Step[]): Constants {
  const texts = steps.flatMap(({ action, conditions }) => {
    const manifests = 'manifests' in action ? action.manifests : [];
    const objects = [...manifests, ...conditions].map(({ object }) => object);
    return [
      ...objects.flatMap((object) => [stringifyJson(object), ...secretTextsOf(object)]),
      ...(action.type === 'run' ? action.command : []),
    ];
  });
  const text = texts.join('\n');
  const timePatterns = [timestampPattern, timeOfDayPattern, datePattern, unixTimePattern];
  const patterns = [uidPattern, assignablePattern, ...timePatterns];
  return new Set(patterns.flatMap((pattern) => text.match(pattern) ?? []));
}

export interface TimeContext {
  readonly nowMs: number;
  readonly constants: Constants;
}

/**
 * Replaces Unix times and dates such as `20260102`, but only those within two days of now. Any other
 * such number may not be a time at all, but a size or an ID.
 */
export function replaceCurrentTimes(
  text: string,
  replacement: string,
  { nowMs, constants }: TimeContext,
): string {
  const isCurrent = (ms: number): boolean => Math.abs(ms - nowMs) < 2 * dayMs;
  return text
    .replace(unixTimePattern, (digits) => {
      const isTime = unixTimeUnitsMs.some((unitMs) => isCurrent(Number(digits) * unitMs));
      return isTime && !constants.has(digits) ? replacement : digits;
    })
    .replace(datePattern, (date, year: string, month: string, day: string) => {
      const isTime = isCurrent(Date.parse(`${year}-${month}-${day}T12:00Z`));
      return isTime && !constants.has(date) ? replacement : date;
    });
}

/**
 * Replaces timestamps and times of day, however far from now they are, because their format is
 * unmistakable. It then applies `replaceCurrentTimes` to the rest.
 */
export function replaceTimes(text: string, replacement: string, context: TimeContext): string {
  // The years 1 and 1970 are the zero values of Go and Unix, and mean that a time was never set.
  const isZeroTime = (time: string): boolean => /^(?:0001|1970)-|^00:00:00$/.test(time);
  const replace = (time: string): string =>
    context.constants.has(time) || isZeroTime(time) ? time : replacement;
  const withoutTimestamps = text
    .replace(timestampPattern, replace)
    .replace(timeOfDayPattern, replace);
  return replaceCurrentTimes(withoutTimestamps, replacement, context);
}
