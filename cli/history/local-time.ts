const padTwoDigits = (number: number): string => String(number).padStart(2, '0');

/**
 * Formats a time as `2026-12-23 14:05:59` in the local time zone, or as spaces if it is unknown.
 */
export function localTime(time: string | undefined): string {
  const at = new Date(time ?? '');
  if (Number.isNaN(at.getTime())) return ' '.repeat(19);
  const date = [at.getFullYear(), padTwoDigits(at.getMonth() + 1), padTwoDigits(at.getDate())].join(
    '-',
  );
  return `${date} ${[at.getHours(), at.getMinutes(), at.getSeconds()].map(padTwoDigits).join(':')}`;
}
