const two = (number: number): string => String(number).padStart(2, '0');

/** `2026-12-23 14:05:59`, where the reader is; blanks of the same width for a time that nobody knows. */
export function localTime(time: string | undefined): string {
  const at = new Date(time ?? '');
  if (Number.isNaN(at.getTime())) return ' '.repeat(19);
  const date = [at.getFullYear(), two(at.getMonth() + 1), two(at.getDate())].join('-');
  return `${date} ${[at.getHours(), at.getMinutes(), at.getSeconds()].map(two).join(':')}`;
}
