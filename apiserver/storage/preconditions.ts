// The preconditions and extra operations that commit in one transaction with an object, on the
// built-in store and on etcd alike. A cache may reject a write early, but only these can permit it.
import type { MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import {
  prefixEnd,
  type Compare,
  type KeyValueStore,
  type Op,
  type Txn,
} from '../../store/index.ts';
import type { ApiError } from '../apimachinery/api-error.ts';
import { encodeKey } from './keys.ts';

/** Requires the key's mod revision to equal `revision`. 0 requires that the key does not exist. */
export interface KeyCondition {
  readonly key: string;
  readonly revision: number;
}

/** Requires that no key with the prefix was written after `revision`. Deletions do not count. */
export interface RangeCondition {
  readonly prefix: string;
  readonly revision: number;
}

export type Condition = KeyCondition | RangeCondition;

export interface WritePrecondition {
  readonly conditions: readonly Condition[];
  /** Writes to other keys that commit together with the object. */
  readonly extraOps: readonly Op[];
  /**
   * Decides whether to retry. `failures` counts the attempts of this write in which any
   * precondition has failed. A retry builds the object again, unless `renew` or `keepsObject` is set.
   */
  readonly onFailure: (failed: readonly Condition[], failures: number) => 'retry' | ApiError;
  /**
   * Recomputes this precondition for the same object. It throws to reject the write, and returns
   * `rebuild` if the object must be built again.
   */
  readonly renew?: () => MaybePromise<WritePrecondition | 'rebuild'>;
  /** A hook sets this if running the hook again is enough to recover from a failure. */
  readonly keepsObject?: boolean;
  /** A deletion on a full store may omit `extraOps`, because a controller repairs their keys later. */
  readonly isRepairable?: boolean;
  /** The lock key of `extraOps`. While writers are queued on it, new ones must queue too. */
  readonly lockKey?: string | undefined;
}

export const retry: WritePrecondition['onFailure'] = () => 'retry';

/** Requires that the inputs of a decision are unchanged, and retries the write otherwise. */
export const requireUnchanged = (...conditions: readonly Condition[]): WritePrecondition => ({
  conditions,
  extraOps: [],
  onFailure: retry,
});

/** Returns the key on which writers queue after the condition has failed. */
export const lockKeyOf = (condition: Condition): string =>
  'key' in condition ? condition.key : condition.prefix;

/**
 * Builds the transaction of a write. `revision` is the object's mod revision as read, or 0 if it did
 * not exist. The failure branch reads the object.
 */
export function buildTxn(
  write: Op & { readonly key: Uint8Array },
  revision: number,
  preconditions: readonly WritePrecondition[],
): Txn {
  const { key } = write;
  const compare: Compare[] = [{ key, target: 'mod', result: 'equal', number: revision }];
  const success: Op[] = [write];
  for (const { conditions, extraOps } of preconditions) {
    for (const condition of conditions) compare.push(toCompare(condition));
    for (const op of extraOps) success.push(op);
  }
  return { compare, success, failure: [{ type: 'range', key }] };
}

function toCompare(condition: Condition): Compare {
  const { revision } = condition;
  if ('key' in condition)
    return { key: encodeKey(condition.key), target: 'mod', result: 'equal', number: revision };
  const key = encodeKey(condition.prefix);
  return { key, end: prefixEnd(key), target: 'mod', result: 'less', number: revision + 1 };
}

/** Returns a read that shows whether the condition holds. */
function toProbe(condition: Condition): Op {
  const { key, end } = toCompare(condition);
  return end === undefined
    ? { type: 'range', key, keysOnly: true }
    : { type: 'range', key, end, keysOnly: true, limit: 1, minModRevision: condition.revision + 1 };
}

interface FailedPrecondition {
  readonly precondition: WritePrecondition;
  /** Those of its conditions that do not hold. */
  readonly conditions: readonly Condition[];
}

/**
 * Finds out which preconditions failed a transaction, and the store revision at which they were
 * seen to fail. These reads are not in its failure branch, because every write would then carry
 * them through the Raft log. The list is empty if a failed condition holds again by now, in which
 * case the caller simply retries.
 */
export async function findFailedPreconditions(
  store: Pick<KeyValueStore, 'txn'>,
  preconditions: readonly WritePrecondition[],
): Promise<{ readonly failed: readonly FailedPrecondition[]; readonly revision: number }> {
  const success = preconditions.flatMap(({ conditions }) => conditions.map(toProbe));
  const { responses, revision } = await store.txn({ compare: [], success, failure: [] });
  const failed: FailedPrecondition[] = [];
  let index = 0;
  for (const precondition of preconditions) {
    const conditions = precondition.conditions.filter((condition) => {
      const probe = responses[index++];
      return probe?.type === 'range' && !holds(condition, probe.kvs[0]?.modRevision ?? 0);
    });
    if (conditions.length > 0) failed.push({ precondition, conditions });
  }
  return { failed, revision };
}

/** `found` is the revision of the key or, for a range, of a key that was written too late. */
const holds = (condition: Condition, found: number): boolean =>
  'key' in condition ? found === condition.revision : found === 0;
