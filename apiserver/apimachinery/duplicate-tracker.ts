/** Tells of value after value whether it was there before, in one step each: lists of clients have no limit but the body's. */
export function repeats(): (value: unknown) => boolean {
  const seen = new Set<unknown>();
  return (value) => {
    if (seen.has(value)) return true;
    seen.add(value);
    return false;
  };
}
