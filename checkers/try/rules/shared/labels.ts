// Compares the labels that a selector wants with those that an object has, to explain why the
// selector matches nothing. For the selector `app=shop,tier=web` and a Pod with only `app=shpo`,
// the result is that the Pod "has app=shpo and no label tier". The object that comes closest is the
// "near miss".
import { ownValue } from '../../../../apiserver/apimachinery/json/json.ts';
import { closestTo } from '../../../../runtime/text/suggest.ts';
import type { AnyObject } from '../../snapshot/snapshot.ts';
import { correctTypo, isWithinTypoDistance } from '../../../suggest-name.ts';

export type Labels = Readonly<Record<string, string>>;

export const formatLabels = (labels: Labels): string =>
  Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(',');

export interface LabelDifference {
  /** The labels that the object has in place of the wanted ones. */
  readonly actual: Labels;
  /** The wanted keys for which the object has no counterpart. */
  readonly absent: readonly string[];
  /** Whether each difference looks like a typing mistake. */
  readonly isTypo: boolean;
  /** The sum of `distanceByType` over the wanted labels. It is 0 if the object has them all. */
  readonly distance: number;
}

/** How much each kind of difference counts when the closest object is chosen. */
const distanceByType = { typo: 1, different: 2, absent: 3 };

type Counterpart =
  | { readonly type: 'typo' | 'different'; readonly key: string }
  | { readonly type: 'absent' };

/**
 * Finds the label that the object has in place of the wanted `key=value`: the one with that key, or
 * else one with that value whose own key is not among the `wanted` labels.
 */
function findCounterpart(key: string, value: string, labels: Labels, wanted: Labels): Counterpart {
  const actualValue = ownValue(labels, key);
  if (actualValue !== undefined)
    return { type: isWithinTypoDistance(value, actualValue) ? 'typo' : 'different', key };
  const keysWithValue = Object.keys(labels).filter(
    (other) => labels[other] === value && !Object.hasOwn(wanted, other),
  );
  const misspelledKey = closestTo(key, keysWithValue);
  if (misspelledKey !== undefined) return { type: 'typo', key: misspelledKey };
  const [otherKey] = keysWithValue;
  // Many unrelated labels have the value `true`, so it does not identify a counterpart.
  if (otherKey === undefined || value === 'true') return { type: 'absent' };
  return { type: 'different', key: otherKey };
}

export function compareLabels(wanted: Labels, labels: Labels = {}): LabelDifference {
  const actual: Record<string, string> = {};
  const absent: string[] = [];
  let distance = 0;
  let isTypo = true;
  for (const [key, value] of Object.entries(wanted)) {
    if (ownValue(labels, key) === value) continue;
    const counterpart = findCounterpart(key, value, labels, wanted);
    if (counterpart.type === 'absent') absent.push(key);
    else actual[counterpart.key] = labels[counterpart.key] ?? '';
    isTypo &&= counterpart.type === 'typo';
    distance += distanceByType[counterpart.type];
  }
  return { actual, absent, isTypo, distance };
}

export type NearMiss<T> = LabelDifference & { readonly object: T };

/**
 * Returns the first of the objects whose labels are closest to the wanted ones. There is no near miss
 * if an object has them all, as when only a selector's expressions exclude it.
 */
export function findNearMiss<T extends { metadata: { labels?: Labels | undefined } }>(
  wanted: Labels,
  objects: readonly T[],
): NearMiss<T> | undefined {
  const [closest] = objects
    .map((object) => ({ ...compareLabels(wanted, object.metadata.labels), object }))
    .sort((a, b) => a.distance - b.distance);
  return closest?.distance === 0 ? undefined : closest;
}

/** Returns the words that follow "has", such as `app=web and no label tier`. */
export function describeDifference({ actual, absent }: LabelDifference): string {
  const parts = [];
  if (Object.keys(actual).length > 0) parts.push(formatLabels(actual));
  if (absent.length > 0) parts.push(`no label ${absent.join(' or ')}`);
  return parts.join(' and ');
}

export const labelKeysOf = (objects: readonly AnyObject[]): string[] =>
  objects.flatMap(({ metadata }) => Object.keys(metadata.labels ?? {}));

/** Returns the key of a Node's label that `key` misspells. */
export const correctLabelKey = (
  key: string,
  nodeLabelKeys: readonly string[],
): string | undefined =>
  correctTypo(key, nodeLabelKeys) ??
  // `topology.` may be missing, as in `kubernetes.io/zone`, or be added to a key that lacks it.
  nodeLabelKeys.find((other) => other === `topology.${key}` || key === `topology.${other}`);
