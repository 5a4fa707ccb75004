// A controller may delete or release something only on proof that something else is absent. An
// object that it merely cannot see is unknown, and the controller waits. See ../README.md.
import { UnreadableValue } from '../../apiserver/storage/decryption-state.ts';

export type Lookup<T> = { readonly state: 'present'; readonly value: T } | Absent | Unknown;

export interface Absent {
  readonly state: 'absent';
}

export interface Unknown {
  readonly state: 'unknown';
  /** Names the cause for the log, for example `the list of secrets is incomplete`. */
  readonly reason: string;
}

export const present = <T>(value: T): Lookup<T> => ({ state: 'present', value });
export const absent: Absent = { state: 'absent' };
export const unknown = (reason: string): Unknown => ({ state: 'unknown', reason });

/** Ends a reconcile that needs something unknown. The work queue logs it and tries again. */
export class UnknownStateError extends Error {}

export function throwIfUnknown(lookup: Lookup<unknown>): void {
  if (lookup.state === 'unknown') throw new UnknownStateError(lookup.reason);
}

export const isUnknownState = (error: unknown): error is Error =>
  error instanceof UnknownStateError || error instanceof UnreadableValue;

/** `key` is `namespace/name`, or `name`. */
export const unreadableReason = (kind: string, key: string): string =>
  `the ${kind} ${key} cannot be decrypted or decoded`;

/** Returns the first of the keys in a namespace, or the first of all if there is no namespace. */
export function findKeyIn(
  namespace: string | undefined,
  keys: Iterable<string>,
): string | undefined {
  for (const key of keys)
    if (namespace === undefined || key.startsWith(`${namespace}/`)) return key;
  return undefined;
}
