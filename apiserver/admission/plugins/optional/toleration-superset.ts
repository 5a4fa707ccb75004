// Decides whether one toleration is a superset of another, that is, tolerates every taint that the
// other does.
import { getInt, isSet, getString } from '../../../apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';

/**
 * A toleration prepared for comparison. The key and value are interned as numbers, because hundreds
 * of long strings may be compared pairwise.
 */
export interface InternedToleration {
  readonly toleration: JsonObject;
  readonly key: number;
  readonly value: number;
  readonly effect: string;
  readonly operator: string;
  /** Infinity if tolerationSeconds is unset. */
  readonly seconds: number;
}

const emptyStringId = 0;

/**
 * Returns a function that interns tolerations. Only results of the same function are comparable.
 */
export function createTolerationInterner(): (toleration: JsonObject) => InternedToleration {
  const ids = new Map([['', emptyStringId]]);
  const intern = (value: string): number => {
    const id = ids.get(value) ?? ids.size;
    ids.set(value, id);
    return id;
  };
  return (toleration) => {
    const isLimited = isSet(toleration, 'tolerationSeconds');
    return {
      toleration,
      key: intern(getString(toleration, 'key')),
      value: intern(getString(toleration, 'value')),
      effect: getString(toleration, 'effect'),
      operator: getString(toleration, 'operator'),
      seconds: isLimited ? getInt(toleration, 'tolerationSeconds') : Infinity,
    };
  };
}

const isSame = (a: InternedToleration, b: InternedToleration): boolean =>
  a.key === b.key &&
  a.value === b.value &&
  a.effect === b.effect &&
  a.operator === b.operator &&
  a.seconds === b.seconds;

export function isSuperset(superset: InternedToleration, subset: InternedToleration): boolean {
  if (isSame(superset, subset)) return true;
  const matchesAnyValue = superset.operator === 'Exists';
  const hasKey = superset.key === subset.key || (matchesAnyValue && superset.key === emptyStringId);
  const hasEffect = superset.effect === subset.effect || superset.effect === '';
  const isLongEnough = superset.effect !== 'NoExecute' || subset.seconds <= superset.seconds;
  // The subset must set `Equal` explicitly, although an empty operator means the same.
  const hasValue =
    ['', 'Equal'].includes(superset.operator) &&
    subset.operator === 'Equal' &&
    superset.value === subset.value;
  return hasKey && hasEffect && isLongEnough && (matchesAnyValue || hasValue);
}

/** Removes the tolerations that another one makes redundant, preserving order. */
export const dropRedundantTolerations = (
  tolerations: readonly InternedToleration[],
): readonly InternedToleration[] =>
  tolerations.filter(
    (toleration, index) =>
      !tolerations.some(
        (other, otherIndex) =>
          otherIndex !== index &&
          isSuperset(other, toleration) &&
          // If two tolerations are equivalent, the first is kept.
          (otherIndex < index || !isSuperset(toleration, other)),
      ),
  );
