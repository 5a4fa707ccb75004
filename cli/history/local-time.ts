// Formats the timestamps that the history commands print.

const padTwoDigits = (number: number): string => String(number).padStart(2, '0');

/**
 * Formats a time as `2026-12-23 14:05:59` in the local time zone, or as spaces if it is unknown.
 */
export function localTime(time: string | undefined): string {
  const parsed = new Date(time ?? '');
  if (Number.isNaN(parsed.getTime())) return ' '.repeat('2026-12-23 14:05:59'.length);
  const date = [
    parsed.getFullYear(),
    padTwoDigits(parsed.getMonth() + 1),
    padTwoDigits(parsed.getDate()),
  ].join('-');
  const timeOfDay = [parsed.getHours(), parsed.getMinutes(), parsed.getSeconds()];
  return `${date} ${timeOfDay.map(padTwoDigits).join(':')}`;
}
