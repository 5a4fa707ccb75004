// Substring search in linear time. JavaScript's built-in search is O(n * m) in the worst case, so
// large inputs use Knuth-Morris-Pratt instead.

const maxNativeSteps = 10_000_000;
/**
 * The built-in forward search is always fast for needles up to this length: milliseconds per
 * megabyte.
 */
const maxShortNeedleLength = 100;

export function indexOfSubstring(text: string, needle: string, from = 0): number {
  if (needle.length <= maxShortNeedleLength || text.length * needle.length < maxNativeSteps)
    return text.indexOf(needle, from);
  return kmpSearch(text.length, needle.length, from, {
    text: (index) => text.charCodeAt(index),
    needle: (index) => needle.charCodeAt(index),
  });
}

export function lastIndexOfSubstring(text: string, needle: string, from = text.length): number {
  if (text.length * needle.length < maxNativeSteps) return text.lastIndexOf(needle, from);
  // Runs the same search over both strings in reverse.
  const [textEnd, needleEnd] = [text.length - 1, needle.length - 1];
  const skipped = Math.max(0, text.length - needle.length - from);
  const found = kmpSearch(text.length, needle.length, skipped, {
    text: (index) => text.charCodeAt(textEnd - index),
    needle: (index) => needle.charCodeAt(needleEnd - index),
  });
  return found < 0 ? -1 : text.length - needle.length - found;
}

export function splitBySubstring(text: string, separator: string): string[] {
  if (text.length * separator.length < maxNativeSteps) return text.split(separator);
  const pieces: string[] = [];
  let from = 0;
  for (
    let index = indexOfSubstring(text, separator);
    index >= 0;
    index = indexOfSubstring(text, separator, from)
  ) {
    pieces.push(text.slice(from, index));
    from = index + separator.length;
  }
  return [...pieces, text.slice(from)];
}

interface CodeUnitReaders {
  readonly text: (index: number) => number;
  readonly needle: (index: number) => number;
}

function kmpSearch(
  textSize: number,
  needleSize: number,
  from: number,
  { text, needle }: CodeUnitReaders,
): number {
  const borders = buildFailureTable(needleSize, needle);
  let matched = 0;
  for (let index = from; index < textSize; index++) {
    const unit = text(index);
    while (matched > 0 && needle(matched) !== unit) matched = borders[matched - 1] ?? 0;
    if (needle(matched) === unit) matched++;
    if (matched === needleSize) return index - needleSize + 1;
  }
  return -1;
}

/** Builds the KMP failure table: the length of the longest proper border of each prefix. */
function buildFailureTable(size: number, needle: (index: number) => number): Int32Array {
  const borders = new Int32Array(size);
  let matched = 0;
  for (let index = 1; index < size; index++) {
    while (matched > 0 && needle(matched) !== needle(index)) matched = borders[matched - 1] ?? 0;
    if (needle(matched) === needle(index)) matched++;
    borders[index] = matched;
  }
  return borders;
}
