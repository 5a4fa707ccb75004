// Substring search in linear time. JavaScript's built-in search is O(n * m) in the worst case, so
// large inputs use Knuth-Morris-Pratt instead.

const stepsMax = 10_000_000;
/**
 * The built-in forward search is always fast for needles up to this length: milliseconds per
 * megabyte.
 */
const shortMax = 100;

export function firstPlace(text: string, part: string, from = 0): number {
  if (part.length <= shortMax || text.length * part.length < stepsMax)
    return text.indexOf(part, from);
  return search(text.length, part.length, from, {
    text: (index) => text.charCodeAt(index),
    part: (index) => part.charCodeAt(index),
  });
}

export function lastPlace(text: string, part: string, from = text.length): number {
  if (text.length * part.length < stepsMax) return text.lastIndexOf(part, from);
  // Runs the same search over both strings in reverse.
  const [textEnd, partEnd] = [text.length - 1, part.length - 1];
  const skipped = Math.max(0, text.length - part.length - from);
  const found = search(text.length, part.length, skipped, {
    text: (index) => text.charCodeAt(textEnd - index),
    part: (index) => part.charCodeAt(partEnd - index),
  });
  return found < 0 ? -1 : text.length - part.length - found;
}

export function piecesOf(text: string, separator: string): string[] {
  if (text.length * separator.length < stepsMax) return text.split(separator);
  const pieces: string[] = [];
  let from = 0;
  for (let at = firstPlace(text, separator); at >= 0; at = firstPlace(text, separator, from)) {
    pieces.push(text.slice(from, at));
    from = at + separator.length;
  }
  return [...pieces, text.slice(from)];
}

interface Units {
  readonly text: (index: number) => number;
  readonly part: (index: number) => number;
}

function search(textSize: number, partSize: number, from: number, { text, part }: Units): number {
  const borders = bordersOf(partSize, part);
  let matched = 0;
  for (let index = from; index < textSize; index++) {
    const unit = text(index);
    while (matched > 0 && part(matched) !== unit) matched = borders[matched - 1] ?? 0;
    if (part(matched) === unit) matched++;
    if (matched === partSize) return index - partSize + 1;
  }
  return -1;
}

/** Builds the KMP failure table: the length of the longest proper border of each prefix. */
function bordersOf(size: number, part: (index: number) => number): Int32Array {
  const borders = new Int32Array(size);
  let matched = 0;
  for (let index = 1; index < size; index++) {
    while (matched > 0 && part(matched) !== part(index)) matched = borders[matched - 1] ?? 0;
    if (part(matched) === part(index)) matched++;
    borders[index] = matched;
  }
  return borders;
}
