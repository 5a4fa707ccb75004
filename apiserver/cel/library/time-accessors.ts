// Accessors for the components of timestamps and durations. A time zone is an IANA name or an
// offset such as `+02:00`, and defaults to UTC.
import { overload, type Library, type Overload, type CelResult } from '../checker/declarations.ts';
import { CelError, type Duration, type Timestamp } from '../interpreter/values.ts';
import { splitNanos } from '../interpreter/time-parsing.ts';

/** Returns the zone's offset in minutes east of UTC, or undefined if the zone is unknown. */
function zoneOffsetMinutes(zone: string, ms: number): number | undefined {
  const fixed = /^([+-]?)(\d\d):(\d\d)$/.exec(zone);
  if (fixed) return (fixed[1] === '-' ? -1 : 1) * (Number(fixed[2]) * 60 + Number(fixed[3]));
  const format = getZoneFormat(zone);
  if (format === undefined) return undefined;
  const parts = new Map(format.formatToParts(ms).map(({ type, value }) => [type, Number(value)]));
  const part = (type: Intl.DateTimeFormatPartTypes): number => parts.get(type) ?? 0;
  const local = Date.UTC(
    part('year'),
    part('month') - 1,
    part('day'),
    part('hour') % 24,
    part('minute'),
    part('second'),
  );
  return Math.round((local - ms) / 60_000);
}

const maxCachedFormats = 64;
const formats = new Map<string, Intl.DateTimeFormat | undefined>();

function getZoneFormat(zone: string): Intl.DateTimeFormat | undefined {
  if (formats.has(zone)) return formats.get(zone);
  if (formats.size >= maxCachedFormats) formats.clear();
  const numeric = 'numeric';
  let format: Intl.DateTimeFormat | undefined;
  try {
    format = new Intl.DateTimeFormat('en-US', {
      timeZone: zone,
      hour12: false,
      year: numeric,
      month: numeric,
      day: numeric,
      hour: numeric,
      minute: numeric,
      second: numeric,
    });
  } catch {
    // Unknown zones are cached too.
  }
  formats.set(zone, format);
  return format;
}

type ComponentGetter = (date: Date, nanos: number) => number;

const dayOfYear: ComponentGetter = (date) =>
  Math.floor((date.getTime() - Date.UTC(date.getUTCFullYear(), 0, 1)) / 86_400_000);

const timestampAccessor = (name: string, read: ComponentGetter): readonly Overload[] => {
  const getComponent = ({ nanos }: Timestamp, zone?: string): CelResult => {
    const { seconds, rest: fractionNanos } = splitNanos(nanos);
    const offset = zone === undefined ? 0 : zoneOffsetMinutes(zone, seconds * 1000);
    if (offset === undefined) return new CelError(`unknown time zone ${zone ?? ''}`);
    return BigInt(read(new Date((seconds + offset * 60) * 1000), fractionNanos));
  };
  return [
    overload(`timestamp_to_${name}`, 'timestamp.() -> int', getComponent),
    overload(`timestamp_to_${name}_with_tz`, 'timestamp.(string) -> int', getComponent),
  ];
};

const durationAccessor = (name: string, nanosPerUnit: bigint): Overload =>
  overload(
    `duration_to_${name}`,
    'duration.() -> int',
    ({ nanos }: Duration) => nanos / nanosPerUnit,
  );

export const timeAccessorLibrary: Library = {
  getFullYear: timestampAccessor('year', (date) => date.getUTCFullYear()),
  getMonth: timestampAccessor('month', (date) => date.getUTCMonth()),
  getDayOfYear: timestampAccessor('day_of_year', dayOfYear),
  getDate: timestampAccessor('day_of_month_1_based', (date) => date.getUTCDate()),
  getDayOfMonth: timestampAccessor('day_of_month', (date) => date.getUTCDate() - 1),
  getDayOfWeek: timestampAccessor('day_of_week', (date) => date.getUTCDay()),
  getHours: [
    ...timestampAccessor('hours', (date) => date.getUTCHours()),
    durationAccessor('hours', 3_600_000_000_000n),
  ],
  getMinutes: [
    ...timestampAccessor('minutes', (date) => date.getUTCMinutes()),
    durationAccessor('minutes', 60_000_000_000n),
  ],
  getSeconds: [
    ...timestampAccessor('seconds', (date) => date.getUTCSeconds()),
    durationAccessor('seconds', 1_000_000_000n),
  ],
  getMilliseconds: [
    ...timestampAccessor('milliseconds', (_date, nanos) => Math.floor(nanos / 1_000_000)),
    // Returns the whole duration in milliseconds, not only the fraction of a second.
    durationAccessor('milliseconds', 1_000_000n),
  ],
};
