// Formats the hunks of `diff -u`.
import { diffLines } from '../../runtime/diff-lines.js';

const contextLines = 3;

/** Returns the lines of the hunks, or none if the texts are equal. */
export function unifiedDiff(old: readonly string[], next: readonly string[]): string[] {
  const lines = diffLines(old, next);
  const ranges: { start: number; end: number }[] = [];
  for (const [index, line] of lines.entries()) {
    if (line.startsWith(' ')) continue;
    const [start, end] = [Math.max(index - contextLines, 0), index + contextLines + 1];
    const last = ranges.at(-1);
    if (last !== undefined && start <= last.end) last.end = end;
    else ranges.push({ start, end });
  }
  return ranges.flatMap(({ start, end }) => {
    const [earlier, hunk] = [lines.slice(0, start), lines.slice(start, end)];
    const positionIn = (sign: '-' | '+'): string => {
      const count = (part: readonly string[]): number =>
        part.filter((line) => line.startsWith(sign) || line.startsWith(' ')).length;
      const length = count(hunk);
      // An empty range is named by the line before it.
      const first = count(earlier) + Math.min(length, 1);
      return length === 1 ? `${sign}${first}` : `${sign}${first},${length}`;
    };
    return [`@@ ${positionIn('-')} ${positionIn('+')} @@`, ...hunk];
  });
}
