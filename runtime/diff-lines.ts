// Compares two texts line by line.
import diffModule from '@jest/diff-sequences';

// Safe because the package's ES module exports the function, but its types describe the CommonJS one.
const diffSequences = diffModule as unknown as typeof diffModule.default;

/** Returns all lines of both texts, each after a `-`, a `+` or a space. */
export function diffLines(old: readonly string[], next: readonly string[]): string[] {
  const lines: string[] = [];
  let [oldIndex, nextIndex] = [0, 0];
  const addUpTo = (count: number, oldStart: number, nextStart: number): void => {
    while (oldIndex < oldStart) lines.push(`-${old[oldIndex++] ?? ''}`);
    while (nextIndex < nextStart) lines.push(`+${next[nextIndex++] ?? ''}`);
    for (const line of old.slice(oldStart, oldStart + count)) lines.push(` ${line}`);
    [oldIndex, nextIndex] = [oldStart + count, nextStart + count];
  };
  diffSequences(old.length, next.length, (a, b) => old[a] === next[b], addUpTo);
  addUpTo(0, old.length, next.length);
  return lines;
}
