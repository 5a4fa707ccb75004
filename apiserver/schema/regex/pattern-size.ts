// Estimates a regular expression's compiled size from its source, with repetitions expanded:
// `(a{100}b){10}` is short but compiles to about 1,000 instructions.

/** A pattern of this size compiles in about 20 ms. Go allows millions, which would take seconds. */
export const maxPatternSize = 10_000;

/** Longer patterns are rejected without being scanned. */
const maxCharacters = 5 * maxPatternSize;

/** A class of Unicode characters has hundreds of ranges. */
const unicodeClassSize = 100;
/** With `(?i)` every character beyond ASCII that a class names is folded on its own. */
const foldedClassSize = 1_000;
const foldedEscapeSize = 10;

const tokenPattern =
  /\\Q(?<literal>[^\\]*(?:\\(?!E)[^\\]*)*)(?:\\E)?|\\(?<escape>[^])|(?<class>\[\^?\]?[^\]\\]*(?:\\[^][^\]\\]*)*\]?)|\{(?<low>\d{1,4})(?<more>,(?<high>\d{0,4}))?\}|(?<group>[()])|[^]/gy;

/** Returns an approximate upper bound. */
export function patternSize(text: string): number {
  if (text.length > maxCharacters) return text.length;
  const isFolded = /\(\?[a-zA-Z]*i/.test(text);
  // The size so far of each open group, outermost first. A repetition multiplies the last item.
  const groupSizes = [0];
  let lastItemSize = 0;
  const add = (size: number): void => {
    groupSizes.push((groupSizes.pop() ?? 0) + size);
    lastItemSize = size;
  };
  for (const { 0: whole, groups: captures = {} } of text.matchAll(tokenPattern)) {
    if (captures['low'] !== undefined) {
      const times = Math.max(Number(captures['low']), Number(captures['high'] ?? 0), 1);
      const repeatedSize = lastItemSize;
      add(repeatedSize * (times - 1));
      lastItemSize = repeatedSize * times;
    } else if (captures['group'] === '(') groupSizes.push(0);
    else if (captures['group'] === ')')
      add((groupSizes.length > 1 ? (groupSizes.pop() ?? 0) : 0) + 1);
    else if (captures['literal'] !== undefined) add(captures['literal'].length);
    else add(tokenSize(whole, isFolded));
  }
  return groupSizes.reduce((total, size) => total + size, 0);
}

function tokenSize(part: string, isFolded: boolean): number {
  const unicodeClasses = part.match(/\\[pP]/g)?.length ?? 0;
  const isWide = isFolded && part.startsWith('[') && /\\[xPWDS0-7]|\[\^|[^\0-\x7f]/.test(part);
  const isNegated = isFolded && /^\\[WDS]/.test(part);
  const folded = isWide ? foldedClassSize : isNegated ? foldedEscapeSize : 0;
  return 1 + unicodeClasses * unicodeClassSize + folded;
}
