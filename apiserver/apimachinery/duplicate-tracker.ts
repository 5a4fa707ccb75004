// Detects repeated values in a list, for validation.

/**
 * Returns a function that reports whether it has seen a value before. Each call is O(1), which
 * matters because only the body size limits the length of a client's list.
 */
export function createDuplicateTracker(): (value: unknown) => boolean {
  const seen = new Set<unknown>();
  return (value) => {
    if (seen.has(value)) return true;
    seen.add(value);
    return false;
  };
}
