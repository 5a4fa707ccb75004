// Decides whether one toleration is a superset of another, that is, tolerates every taint that the
// other does.
import { integer, isSet, text } from '../../../kinds/validation/field-accessors.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';

/**
 * A toleration prepared for comparison. The key and value are interned as numbers, because hundreds
 * of long strings may be compared pairwise.
 */
export interface Reach {
  readonly toleration: JsonObject;
  readonly key: number;
  readonly value: number;
  readonly effect: string;
  readonly operator: string;
  /** Infinity if tolerationSeconds is unset. */
  readonly seconds: number;
}

/**
 * Returns a function that interns tolerations. Only results of the same function are comparable.
 */
export function reachReader(): (toleration: JsonObject) => Reach {
  const numbers = new Map([['', 0]]);
  const numberOf = (word: string): number => {
    const known = numbers.get(word) ?? numbers.size;
    numbers.set(word, known);
    return known;
  };
  return (toleration) => {
    const isLimited = isSet(toleration, 'tolerationSeconds');
    return {
      toleration,
      key: numberOf(text(toleration, 'key')),
      value: numberOf(text(toleration, 'value')),
      effect: text(toleration, 'effect'),
      operator: text(toleration, 'operator'),
      seconds: isLimited ? integer(toleration, 'tolerationSeconds') : Infinity,
    };
  };
}

const isSame = (a: Reach, b: Reach): boolean =>
  a.key === b.key &&
  a.value === b.value &&
  a.effect === b.effect &&
  a.operator === b.operator &&
  a.seconds === b.seconds;

export function covers(wide: Reach, narrow: Reach): boolean {
  if (isSame(wide, narrow)) return true;
  const isForAll = wide.operator === 'Exists';
  const hasKey = wide.key === narrow.key || (isForAll && wide.key === 0);
  const hasEffect = wide.effect === narrow.effect || wide.effect === '';
  const isLongEnough = wide.effect !== 'NoExecute' || narrow.seconds <= wide.seconds;
  // The subset must set `Equal` explicitly, although an empty operator means the same.
  const hasValue =
    ['', 'Equal'].includes(wide.operator) &&
    narrow.operator === 'Equal' &&
    wide.value === narrow.value;
  return hasKey && hasEffect && isLongEnough && (isForAll || hasValue);
}

/** Removes the tolerations that another one makes redundant, preserving order. */
export const withoutCovered = (all: readonly Reach[]): readonly Reach[] =>
  all.filter(
    (each, index) =>
      !all.some(
        (other, at) => at !== index && covers(other, each) && (at < index || !covers(each, other)),
      ),
  );
