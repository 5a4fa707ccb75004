// Finds the name that the author of a wrong one probably meant. From the strictest to the loosest:
//
//   isCertainTypo      `setings` for `settings`, but not `api` for `app`
//   correctTypo        `shpo` for `shop`, but not `team-b` for `team-a`
//   findSimilarName    also `team-b` for `team-a`, `DB` for `db`, and `db` for `shop-db`
//   findNameToSuggest  also `db` for `db-headless`
//
// A check may take a match of the first three as evidence of a mistake, and report a finding instead
// of a note. The last one is meant for the hint "did you mean".
import { closestTo, editDistance } from '../runtime/text/suggest.ts';

const maxListedNames = 5;

export const isWithinTypoDistance = (typed: string, intended: string): boolean =>
  closestTo(typed, [intended]) !== undefined;

/** Each digit is a word of its own, so that `db-12` is no typo of `db-13`. */
const wordsOf = (text: string): string[] => text.toLowerCase().match(/[a-z]+|\d/g) ?? [];

function hasSimilarWords(typed: readonly string[], intended: readonly string[]): boolean {
  const differsOnlyInSeparators = typed.join('') === intended.join('');
  if (differsOnlyInSeparators) return true;
  return (
    typed.length === intended.length &&
    typed.every((word, index) => isWithinTypoDistance(word, intended[index] ?? ''))
  );
}

/**
 * Returns the name that `typed` misspells. Each word must be close, because a name with another word
 * or number is probably that of another object.
 */
export function correctTypo(typed: string, names: readonly string[]): string | undefined {
  if (names.includes(typed)) return undefined;
  const candidates = names.filter((name) => hasSimilarWords(wordsOf(typed), wordsOf(name)));
  return closestTo(typed, candidates);
}

/** Shorter words often differ in one letter, as `api` and `app` do, or `mssql` and `mysql`. */
const minLongWordLength = 6;

const sortLetters = (word: string): string => word.split('').sort().join('');

/** For two words that are one edit apart, such as `crt` and `cert`. */
const lacksInnerLetter = (word: string, other: string): boolean =>
  word.length !== other.length &&
  word[0] === other[0] &&
  word.at(-1) === other.at(-1) &&
  !/\d/.test(word + other);

/**
 * Whether two names are too close to be those of two objects. They differ only in separators, in two
 * swapped letters, in a letter that is missing inside a word, or in one letter of a long word other
 * than its first.
 */
export function isCertainTypo(typed: string, intended: string): boolean {
  if (correctTypo(typed, [intended]) === undefined) return false;
  const [typedWords, intendedWords] = [wordsOf(typed), wordsOf(intended)];
  if (typedWords.join('') === intendedWords.join('')) return true;
  if (editDistance(typed, intended, 1) > 1) return false;
  return typedWords.some((word, index) => {
    const other = intendedWords[index] ?? '';
    if (word === other) return false;
    const isLong = Math.max(word.length, other.length) >= minLongWordLength;
    if (sortLetters(word) === sortLetters(other) || lacksInnerLetter(word, other)) return true;
    return isLong && word[0] === other[0];
  });
}

/** Returns a name that differs in case, in a few characters, or by a prefix such as a release name. */
export const findSimilarName = (typed: string, names: readonly string[]): string | undefined =>
  names.find((name) => name.toLowerCase() === typed.toLowerCase()) ??
  closestTo(typed, names) ??
  names.find((name) => name.endsWith(`-${typed}`) || typed.endsWith(`-${name}`));

/**
 * Returns a similar name, or else one with the same start. That is a weaker sign, so it must be
 * unique.
 */
export function findNameToSuggest(typed: string, names: readonly string[]): string | undefined {
  const withSameStart = [...new Set(names)].filter(
    (name) => name.startsWith(`${typed}-`) || typed.startsWith(`${name}-`),
  );
  const onlyOne = withSameStart.length === 1 ? withSameStart[0] : undefined;
  return findSimilarName(typed, names) ?? onlyOne;
}

/**
 * Returns a message suffix such as `; did you mean "web"?`. If no name is close, the suffix lists the
 * names after `listIntro`, as in `; it has http, grpc`. Without `listIntro`, it is then empty.
 */
export function suggest(typed: string, names: readonly string[], listIntro?: string): string {
  const intended = findNameToSuggest(typed, names);
  if (intended !== undefined) return `; did you mean "${intended}"?`;
  const unique = [...new Set(names)];
  if (listIntro === undefined || unique.length === 0) return '';
  const omitted = unique.length - maxListedNames;
  const more = omitted > 0 ? ` and ${omitted} more` : '';
  return `; ${listIntro} ${unique.slice(0, maxListedNames).join(', ')}${more}`;
}
