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

const token =
  /\\Q(?<literal>[^\\]*(?:\\(?!E)[^\\]*)*)(?:\\E)?|\\(?<escape>[^])|(?<class>\[\^?\]?[^\]\\]*(?:\\[^][^\]\\]*)*\]?)|\{(?<low>\d{1,4})(?<more>,(?<high>\d{0,4}))?\}|(?<group>[()])|[^]/gy;

/** Returns an approximate upper bound. */
export function patternSize(text: string): number {
  if (text.length > maxCharacters) return text.length;
  const isFolded = /\(\?[a-zA-Z]*i/.test(text);
  const groups = [0];
  let last = 0;
  const add = (size: number): void => {
    groups.push((groups.pop() ?? 0) + size);
    last = size;
  };
  for (const { 0: whole, groups: found = {} } of text.matchAll(token)) {
    if (found['low'] !== undefined) {
      const times = Math.max(Number(found['low']), Number(found['high'] ?? 0), 1);
      const before = last;
      add(before * (times - 1));
      last = before * times;
    } else if (found['group'] === '(') groups.push(0);
    else if (found['group'] === ')') add((groups.length > 1 ? (groups.pop() ?? 0) : 0) + 1);
    else if (found['literal'] !== undefined) add(found['literal'].length);
    else add(sizeOf(whole, isFolded));
  }
  return groups.reduce((total, size) => total + size, 0);
}

function sizeOf(part: string, isFolded: boolean): number {
  const unicode = part.match(/\\[pP]/g)?.length ?? 0;
  const isWide = isFolded && part.startsWith('[') && /\\[xPWDS0-7]|\[\^|[^\0-\x7f]/.test(part);
  const isNegated = isFolded && /^\\[WDS]/.test(part);
  const folded = isWide ? foldedClassSize : isNegated ? foldedEscapeSize : 0;
  return 1 + unicode * unicodeClassSize + folded;
}
