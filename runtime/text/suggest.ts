// Suggests the closest known name for a mistyped one.

/** Longer input is not a typo, and the edit distance takes quadratic time. */
const maxLength = 64;

/**
 * Returns the closest name within an edit distance of a third of the input's length, and at most
 * three. Returns undefined if there is none.
 */
export function closestTo(word: string, names: readonly string[]): string | undefined {
  if (word.length > maxLength) return undefined;
  const maxDistance = Math.min(3, Math.floor(word.length / 3));
  const distances = names.map((name) => ({
    name,
    distance: editDistance(word, name, maxDistance),
  }));
  const near = distances.filter(({ distance }) => distance <= maxDistance);
  return near.sort((a, b) => a.distance - b.distance)[0]?.name;
}

/** Returns a message suffix such as `; did you mean --secure-port?`, or an empty string. */
export function didYouMean(word: string, names: readonly string[], prefix = ''): string {
  const found = closestTo(word, names);
  return found === undefined ? '' : `; did you mean ${prefix}${found}?`;
}

/**
 * Counts insertions, deletions, substitutions and adjacent swaps (optimal string alignment). Returns
 * Infinity as soon as the count must exceed `limit`, which is true of most names.
 */
export function editDistance(from: string, to: string, limit: number): number {
  if (Math.abs(from.length - to.length) > limit) return Infinity;
  let rowBeforePrevious: number[] = [];
  let previousRow = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let i = 1; i <= from.length; i++) {
    const row = [i];
    for (let j = 1; j <= to.length; j++) {
      const isSame = from[i - 1] === to[j - 1];
      const isSwap = from[i - 1] === to[j - 2] && from[i - 2] === to[j - 1];
      row[j] = Math.min(
        cellAt(previousRow, j) + 1,
        cellAt(row, j - 1) + 1,
        cellAt(previousRow, j - 1) + (isSame ? 0 : 1),
        isSwap ? cellAt(rowBeforePrevious, j - 2) + 1 : Infinity,
      );
    }
    if (Math.min(...row) > limit) return Infinity;
    rowBeforePrevious = previousRow;
    previousRow = row;
  }
  return cellAt(previousRow, to.length);
}

const cellAt = (row: readonly number[], index: number): number => row[index] ?? Infinity;
