// GuardedWrite: an object, and what else must be so, or be written, for it to be written: decided in one transaction,
// on our store and on a real etcd alike. A cache may refuse a write early; what permits one is said here.
import { invalidObject, type FieldError } from '../apimachinery/validation/field-error.js';
import type { ApiError } from '../apimachinery/api-error.js';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.js';
import { stringifyJson } from '../apimachinery/json/json.js';
import { encodeKey } from './store-keys.js';
import { prefixEnd, type Compare, type Op, type Txn, type TxnResult } from '../../store/index.js';

/** `revision`: of the key's last write as it was judged; 0: there is no such key. */
export interface KeyCondition {
  readonly key: string;
  readonly revision: number;
}

/** No key that begins with `below` was written after `revision`. Deletions do not count. */
export interface RangeCondition {
  readonly below: string;
  readonly revision: number;
}

export type Condition = KeyCondition | RangeCondition;

export interface Guard {
  readonly conditions: readonly Condition[];
  /** Happens with the write: changes to other keys than the object's. */
  readonly also: readonly Op[];
  /** `lost`: the conditions that no longer hold; `times`: how often this write has lost some. */
  readonly lost: (lost: readonly Condition[], times: number) => 'retry' | ApiError;
  /** Where those stand who write what `also` writes: while there is such a line, nobody goes past it. */
  readonly line?: string | undefined;
  /** Decides anew on what this guard is about, where all else about the write still holds. Throws to refuse it. */
  readonly renew?: () => Guard | Promise<Guard>;
}

export interface GuardedWrite {
  readonly object: KubeObject;
  readonly guards: readonly Guard[];
}

/** What a decision was based on: it must still be what it was. Another try decides anew. */
export const unchanged = (...conditions: readonly Condition[]): Guard => ({
  conditions,
  also: [],
  lost: () => 'retry',
});

/** The part of resources' Claim that the store needs. */
export interface HeldClaim {
  readonly key: string;
  readonly value: JsonObject;
  readonly taken: FieldError;
}

/** Lost claims before the loss is reported: somebody insists on the same address. */
const claimAttemptsMax = 16;

/** Takes what is wanted and not held yet, and gives up what is held and no longer wanted. */
export function claiming(
  owner: { readonly group: string; readonly kind: string; readonly name: string },
  held: readonly HeldClaim[],
  wanted: readonly HeldClaim[],
): Guard {
  const heldKeys = new Set(held.map(({ key }) => key));
  const wantedKeys = new Set(wanted.map(({ key }) => key));
  const fresh = new Map(
    wanted.filter(({ key }) => !heldKeys.has(key)).map((claim) => [claim.key, claim]),
  );
  const given = held.filter(({ key }) => !wantedKeys.has(key));
  return {
    conditions: [...fresh.keys()].map((key) => ({ key, revision: 0 })),
    also: [
      ...[...fresh.values()].map(({ key, value }) => putOf(key, value)),
      ...given.map(({ key }): Op => ({ type: 'delete', key: encodeKey(key) })),
    ],
    lost: (lost, times) => {
      if (times < claimAttemptsMax) return 'retry';
      const taken = lost.flatMap((condition) =>
        'key' in condition ? (fresh.get(condition.key)?.taken ?? []) : [],
      );
      return invalidObject(owner, owner.name, taken);
    },
  };
}

const putOf = (key: string, value: JsonObject): Op => ({
  type: 'put',
  key: encodeKey(key),
  value: new TextEncoder().encode(stringifyJson(value)),
});

/**
 * `revision`: of the object as it was read; 0: there was none. When anything does not hold, the answer tells what
 * (`lossesOf`).
 */
export function guardedTxn(
  write: Op & { readonly key: Uint8Array },
  revision: number,
  guards: readonly Guard[],
): Txn {
  const { key } = write;
  const compare: Compare[] = [{ key, target: 'mod', result: 'equal', number: revision }];
  const success: Op[] = [write];
  const failure: Op[] = [{ type: 'range', key }];
  for (const { conditions, also } of guards) {
    for (const condition of conditions) {
      const [holds, look] = askAbout(condition);
      compare.push(holds);
      failure.push(look);
    }
    for (const op of also) success.push(op);
  }
  return { compare, success, failure };
}

/** Whether it holds, and a look at why not. */
function askAbout(condition: Condition): [Compare, Op] {
  const { revision } = condition;
  if ('key' in condition) {
    const key = encodeKey(condition.key);
    return [
      { key, target: 'mod', result: 'equal', number: revision },
      { type: 'range', key, keysOnly: true },
    ];
  }
  const key = encodeKey(condition.below);
  const end = prefixEnd(key);
  return [
    { key, end, target: 'mod', result: 'less', number: revision + 1 },
    { type: 'range', key, end, keysOnly: true, limit: 1, minModRevision: revision + 1 },
  ];
}

export interface Loss {
  readonly guard: Guard;
  readonly lost: readonly Condition[];
}

/** Of a transaction that did not succeed: the guards that are to blame, if it was not the object itself. */
export function lossesOf(guards: readonly Guard[], { responses }: TxnResult): Loss[] {
  let at = 0;
  return guards
    .map((guard) => ({
      guard,
      lost: guard.conditions.filter((condition) => {
        at += 1;
        const seen = responses[at];
        return seen?.type === 'range' && !holds(condition, seen.kvs[0]?.modRevision ?? 0);
      }),
    }))
    .filter(({ lost }) => lost.length > 0);
}

/** `found`: revision of the key that was looked at, or of one that was written too late. */
const holds = (condition: Condition, found: number): boolean =>
  'key' in condition ? found === condition.revision : found === 0;
