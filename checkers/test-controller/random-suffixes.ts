// Learns from several runs which names and map keys are partly random, such as `db-7f3a` and `db-c019`.

/**
 * Returns a function that reduces a partly random string to its constant prefix and `*`, as in `db-*`,
 * and keeps all other strings.
 * @param runs The strings that each run has.
 */
export function learnRandomSuffixes(
  runs: readonly (readonly string[])[],
): (text: string) => string {
  const runCounts = new Map<string, number>();
  for (const run of runs)
    for (const text of new Set(run)) runCounts.set(text, (runCounts.get(text) ?? 0) + 1);
  const isConstant = (text: string): boolean => (runCounts.get(text) ?? 0) > 1;
  const [first = [], ...others] = runs.map((run) => run.filter((text) => !isConstant(text)));
  const prefixes = [...new Set(first.map((text) => findSharedPrefix(text, others)))]
    .filter((prefix) => prefix !== '')
    .sort((a, b) => b.length - a.length);
  return (text) => {
    const prefix = prefixes.find((candidate) => text.startsWith(candidate));
    return prefix === undefined || isConstant(text) ? text : `${prefix}*`;
  };
}

/** Returns the longest prefix of `text` that ends in a separator and occurs in each of the runs. */
function findSharedPrefix(text: string, runs: readonly (readonly string[])[]): string {
  const lengths = runs.map((run) =>
    run.reduce((longest, other) => Math.max(longest, commonPrefixLength(text, other)), 0),
  );
  const shared = text.slice(0, Math.min(...lengths));
  return /^.*[-./["]/.exec(shared)?.[0] ?? '';
}

export function commonPrefixLength(a: string, b: string): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}
