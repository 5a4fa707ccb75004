// Finds the value that the author of a wrong name or selector probably meant.
import { ownValue } from '../../../apiserver/apimachinery/json/json.js';
import { closestTo } from '../../../runtime/suggest.js';

export type Labels = Readonly<Record<string, string>>;

const maxListed = 5;

/** Also finds a name that differs in case, or by a prefix or suffix such as a release name. */
export const findSimilarName = (name: string, names: readonly string[]): string | undefined =>
  names.find((other) => other.toLowerCase() === name.toLowerCase()) ??
  closestTo(name, names) ??
  names.find((other) => other.endsWith(`-${name}`) || name.endsWith(`-${other}`));

const wordsOf = (text: string): string[] => text.toLowerCase().match(/[a-z]+|\d/g) ?? [];

/**
 * Returns the name that `value` misspells. Each word must be close, because a name with another word
 * or number, such as `team-b` beside `team-a`, is probably that of another object.
 */
export function correctTypo(value: string, names: readonly string[]): string | undefined {
  if (names.includes(value)) return undefined;
  const words = wordsOf(value);
  const isClose = (others: string[]): boolean =>
    others.join('') === words.join('') ||
    (others.length === words.length &&
      words.every((word, index) => closestTo(word, others.slice(index, index + 1)) !== undefined));
  return closestTo(
    value,
    names.filter((name) => isClose(wordsOf(name))),
  );
}

/** A name with the same start is a weaker sign, so it counts only if there is just one. */
export function findNameToSuggest(name: string, names: readonly string[]): string | undefined {
  const related = [...new Set(names)].filter(
    (other) => other.startsWith(`${name}-`) || name.startsWith(`${other}-`),
  );
  return findSimilarName(name, names) ?? (related.length === 1 ? related[0] : undefined);
}

/** Returns a message suffix with the closest name. If none is close, it lists them after `intro`. */
export function suggest(name: string, names: readonly string[], intro?: string): string {
  const unique = [...new Set(names)];
  const closest = findNameToSuggest(name, names);
  if (closest !== undefined) return `; did you mean "${closest}"?`;
  if (intro === undefined || unique.length === 0) return '';
  const more = unique.length > maxListed ? ` and ${unique.length - maxListed} more` : '';
  return `; ${intro} ${unique.slice(0, maxListed).join(', ')}${more}`;
}

export const formatLabels = (labels: Labels): string =>
  Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(',');

export interface NearMiss {
  /** The labels that the object has in place of the wanted ones. */
  readonly actual: Labels;
  /** The wanted keys for which the object has no counterpart. */
  readonly absent: readonly string[];
  /** Whether each difference looks like a typing mistake. */
  readonly isTypo: boolean;
  /** The sum over the wanted labels: 1 for a typo, 2 for another difference, and 3 if absent. */
  readonly distance: number;
}

export function compareLabels(wanted: Labels, labels: Labels = {}): NearMiss {
  const actual: Record<string, string> = {};
  const absent: string[] = [];
  let distance = 0;
  let isTypo = true;
  const otherKeys = Object.keys(labels).filter((key) => !Object.hasOwn(wanted, key));
  for (const [key, value] of Object.entries(wanted)) {
    if (ownValue(labels, key) === value) continue;
    const sameValued = otherKeys.filter((other) => labels[other] === value);
    const closeKey = Object.hasOwn(labels, key) ? key : closestTo(key, sameValued);
    // Many unrelated labels have the value `true`, so it does not identify a counterpart.
    const found = closeKey ?? (value === 'true' ? undefined : sameValued[0]);
    if (found === undefined) absent.push(key);
    else actual[found] = labels[found] ?? '';
    const isClose =
      closeKey !== undefined && closestTo(value, [labels[closeKey] ?? '']) !== undefined;
    isTypo &&= isClose;
    distance += isClose ? 1 : found === undefined ? 3 : 2;
  }
  return { actual, absent, isTypo, distance };
}

/** Returns the object whose labels are closest to the wanted ones. */
export function closestByLabels<T extends { metadata: { labels?: Labels | undefined } }>(
  wanted: Labels,
  objects: readonly T[],
): (NearMiss & { readonly object: T }) | undefined {
  return objects
    .map((object) => ({ ...compareLabels(wanted, object.metadata.labels), object }))
    .sort((a, b) => a.distance - b.distance)[0];
}

/** Describes how an object's labels differ, as in `has app=web and no label tier`. */
export function describeMiss({ actual, absent }: NearMiss): string {
  const parts = [formatLabels(actual), absent.length > 0 ? `no label ${absent.join(' or ')}` : ''];
  return parts.filter((part) => part !== '').join(' and ');
}
