// The known versions of each key, from the initial key list and all later changes.
import type { KeyChange } from '../../events.js';
import type { KeyPast, KeyState, ListedKey, Revision } from './records.js';
import { lastUpTo } from './monotonic-series.js';

/** The limit per key. A Lease changes every few seconds. */
const statesMax = 10_000;

const revisionOf = ({ revision }: KeyState): number => revision;

export class RegistryPast {
  readonly keys = new Map<string, KeyPast>();
  /**
   * Sorted revisions at which keys were created and deleted. The difference of the counts up to a
   * revision is the number of keys.
   */
  readonly #births: number[] = [];
  readonly #deaths: number[] = [];

  list(listed: readonly ListedKey[]): void {
    for (const { key, create, mod, version, bytes, summary } of listed) {
      const known = this.keys.get(key);
      if (known && (known.states[0]?.revision ?? Infinity) <= mod) continue;
      const past: KeyPast = known ?? { key, states: [], isThere: true };
      const last: KeyState = { revision: mod, isDeleted: false, version, bytes, summary };
      // The key's row starts at its create revision. The value at that revision is fetched on
      // demand.
      const first: KeyState = { ...last, revision: create, version: 1, summary: '' };
      past.states.unshift(...(create < mod ? [first, last] : [last]));
      if (known === undefined) this.#births.push(create);
      this.keys.set(key, past);
    }
    this.#births.sort((a, b) => a - b);
  }

  change(revision: number, { key, type, version, bytes, summary }: KeyChange): void {
    const past: KeyPast = this.keys.get(key) ?? { key, states: [], isThere: false };
    this.keys.set(key, past);
    const isDeleted = type === 'delete';
    const at = lastUpTo(past.states, revision, revisionOf) + 1;
    if (past.states[at - 1]?.revision === revision) return;
    past.states.splice(at, 0, { revision, isDeleted, version, bytes, summary });
    if (past.states.length > statesMax) past.states.splice(0, statesMax >> 1);
    // A key that existed before its first event counts as created at revision 0.
    if (!past.isThere) insert(this.#births, version === 1 && !isDeleted ? revision : 0);
    if (isDeleted) insert(this.#deaths, revision);
    past.isThere = !isDeleted;
  }

  countAt(revision: number): number {
    const upTo = (numbers: readonly number[]): number => lastUpTo(numbers, revision, (n) => n) + 1;
    return upTo(this.#births) - upTo(this.#deaths);
  }
}

/** Returns undefined if the key did not exist at that revision. */
export function stateAt(past: KeyPast, revision: number): KeyState | undefined {
  const state = past.states[lastUpTo(past.states, revision, revisionOf)];
  return state?.isDeleted === false ? state : undefined;
}

function insert(numbers: number[], number: number): void {
  numbers.splice(lastUpTo(numbers, number, (n) => n) + 1, 0, number);
}

/**
 * Groups the listed keys by mod revision. This is all that is known about revisions before the
 * first event.
 */
export function revisionsOf(
  keys: readonly ListedKey[],
  isWanted: (revision: number) => boolean,
): Iterable<Revision> {
  const found = new Map<number, { changes: KeyChange[] } & Revision>();
  for (const { key, mod, bytes, version, summary } of keys) {
    if (!isWanted(mod)) continue;
    const made = found.get(mod) ?? { revision: mod, changes: [], more: 0, at: 0, member: '' };
    found.set(mod, made);
    made.changes.push({ key, type: 'put', bytes, version, summary });
  }
  return found.values();
}
