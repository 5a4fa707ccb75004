// The preconditions and extra operations that commit in one transaction with an object, on the
// built-in store and on etcd alike. A cache may reject a write early, but only these can permit it.
import { encodeUtf8 } from '../../runtime/utf8.js';
import { invalidObject, type FieldError } from '../apimachinery/validation/field-error.js';
import type { ApiError } from '../apimachinery/api-error.js';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.js';
import { stringifyJson } from '../apimachinery/json/json.js';
import { encodeKey } from './keys.js';
import {
  prefixEnd,
  type Compare,
  type KeyValueStore,
  type Op,
  type Txn,
} from '../../store/index.js';

/** Requires the key's mod revision to equal `revision`. 0 requires that the key does not exist. */
export interface KeyCondition {
  readonly key: string;
  readonly revision: number;
}

/** No key that begins with `prefix` was written after `revision`. Deletions do not count. */
export interface RangeCondition {
  readonly prefix: string;
  readonly revision: number;
}

export type Condition = KeyCondition | RangeCondition;

export interface WritePrecondition {
  readonly conditions: readonly Condition[];
  /** Writes to other keys that commit together with the object. */
  readonly extraOps: readonly Op[];
  /** Decides whether to retry, given the failed conditions and the number of failures so far. */
  readonly onFailure: (lost: readonly Condition[], times: number) => 'retry' | ApiError;
  /**
   * The lock key for the keys in `extraOps`. While writers are queued on it, new ones must queue too.
   */
  readonly lockKey?: string | undefined;
  /**
   * Recomputes this precondition alone when the rest of the write is still valid. Throws to reject.
   */
  readonly renew?: () => WritePrecondition | Promise<WritePrecondition>;
}

export interface GuardedWrite {
  readonly object: KubeObject;
  readonly preconditions: readonly WritePrecondition[];
}

export const retry: WritePrecondition['onFailure'] = () => 'retry';

/** Requires that the inputs of a decision are unchanged, and retries the write otherwise. */
export const requireUnchanged = (...conditions: readonly Condition[]): WritePrecondition => ({
  conditions,
  extraOps: [],
  onFailure: retry,
});

/** An allocation, such as a cluster IP or a node port, as the store needs it. */
export interface HeldClaim {
  readonly key: string;
  readonly value: JsonObject;
  readonly conflictError: FieldError;
}

/** The number of allocation conflicts after which the error is returned to the client. */
const maxClaimAttempts = 16;

/** Acquires the allocations that are newly desired and releases those that no longer are. */
export function allocationPrecondition(
  owner: { readonly group: string; readonly kind: string; readonly name: string },
  held: readonly HeldClaim[],
  desired: readonly HeldClaim[],
): WritePrecondition {
  const heldKeys = new Set(held.map(({ key }) => key));
  const desiredKeys = new Set(desired.map(({ key }) => key));
  const fresh = new Map(
    desired.filter(({ key }) => !heldKeys.has(key)).map((claim) => [claim.key, claim]),
  );
  const released = held.filter(({ key }) => !desiredKeys.has(key));
  return {
    conditions: [...fresh.keys()].map((key) => ({ key, revision: 0 })),
    extraOps: [
      ...[...fresh.values()].map(({ key, value }) => putOf(key, value)),
      ...released.map(({ key }): Op => ({ type: 'delete', key: encodeKey(key) })),
    ],
    onFailure: (lost, times) => {
      if (times < maxClaimAttempts) return 'retry';
      const taken = lost.flatMap((condition) =>
        'key' in condition ? (fresh.get(condition.key)?.conflictError ?? []) : [],
      );
      return invalidObject(owner, owner.name, taken);
    },
  };
}

const putOf = (key: string, value: JsonObject): Op => ({
  type: 'put',
  key: encodeKey(key),
  value: encodeUtf8(stringifyJson(value)),
});

/**
 * Builds the transaction. `revision` is the object's mod revision as read, or 0 if it did not
 * exist. The failure branch reads the object.
 */
export function guardedTxn(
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

export interface FailedPrecondition {
  readonly guard: WritePrecondition;
  readonly lost: readonly Condition[];
}

export interface PreconditionFailure {
  readonly losses: readonly FailedPrecondition[];
  /** The store revision at which the preconditions were seen to fail. */
  readonly revision: number;
}

/**
 * Finds out which preconditions failed a transaction. These reads are not in its failure branch,
 * because every write would then carry them through the Raft log. The result is empty if a failed
 * condition holds again by now, in which case the caller simply retries.
 */
export async function findFailedPreconditions(
  store: Pick<KeyValueStore, 'txn'>,
  preconditions: readonly WritePrecondition[],
): Promise<PreconditionFailure> {
  const success = preconditions.flatMap(({ conditions }) => conditions.map(toProbe));
  const { responses, revision } = await store.txn({ compare: [], success, failure: [] });
  let at = 0;
  const losses = preconditions
    .map((guard) => ({
      guard,
      lost: guard.conditions.filter((condition) => {
        const seen = responses[at++];
        return seen?.type === 'range' && !holds(condition, seen.kvs[0]?.modRevision ?? 0);
      }),
    }))
    .filter(({ lost }) => lost.length > 0);
  return { losses, revision };
}

/** `found` is the revision of the key or, for a range, of a key that was written too late. */
const holds = (condition: Condition, found: number): boolean =>
  'key' in condition ? found === condition.revision : found === 0;
