// Learns from several runs of a controller which names and map keys are partly random. If one run
// has `db-7f3a` and the others have `db-c019` and `db-55e1`, all become `db-*`, so that the runs
// can be compared. A string that occurs in more than one run is constant, and stays as it is.

/**
 * Returns a function that reduces a partly random string to its constant prefix and `*`, as in `db-*`,
 * and keeps all other strings.
 * @param runs The strings that each run has.
 */
export function learnRandomSuffixes<Text extends string>(
  runs: readonly (readonly Text[])[],
): (text: Text) => Text {
  const runCountByText = new Map<string, number>();
  for (const run of runs)
    for (const text of new Set(run)) runCountByText.set(text, (runCountByText.get(text) ?? 0) + 1);
  const isConstant = (text: string): boolean => (runCountByText.get(text) ?? 0) > 1;
  const varyingByRun = runs.map((run) => run.filter((text) => !isConstant(text)));
  const [firstRun = [], ...otherRuns] = varyingByRun;
  // The longest prefix comes first, so that `db-replica-` wins over `db-`.
  const prefixes = [...new Set(firstRun.map((text) => findSharedPrefix(text, otherRuns)))]
    .filter((prefix) => prefix !== '')
    .sort((a, b) => b.length - a.length);
  return (text) => {
    const prefix = prefixes.find((candidate) => text.startsWith(candidate));
    // Safe because a key or a path may end in `*`.
    return prefix === undefined || isConstant(text) ? text : (`${prefix}*` as Text);
  };
}

/** Returns the longest prefix of `text` that ends in a separator and occurs in each of the runs. */
function findSharedPrefix(text: string, runs: readonly (readonly string[])[]): string {
  const longestMatchByRun = runs.map((run) =>
    run.reduce((longest, other) => Math.max(longest, commonPrefixLength(text, other)), 0),
  );
  const shared = text.slice(0, Math.min(...longestMatchByRun));
  // The separators are - . / [ and ". Cutting after the last one drops random characters that agree
  // by chance, such as the 7 of `db-7f3a` and `db-7c01`.
  return /^.*[-./["]/.exec(shared)?.[0] ?? '';
}

export function commonPrefixLength(a: string, b: string): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}
