// The known versions of each key, from the initial key list and all later changes.
import type { KeyChange } from '../../events.ts';
import type { KeyRecord, KeyState, RevisionRecord } from './records.ts';
import { lastIndexAtMost } from './monotonic-series.ts';
import type { ListedKey } from '../../api-types.ts';

/** The limit per key. A Lease changes every few seconds. */
const maxStatesPerKey = 10_000;

const revisionOf = ({ revision }: KeyState): number => revision;

export class KeyHistoryIndex {
  readonly keys = new Map<string, KeyRecord>();
  /**
   * Sorted revisions at which keys were created and deleted. The difference of the counts up to a
   * revision is the number of keys.
   */
  readonly #creations: number[] = [];
  readonly #deletions: number[] = [];

  addListedKeys(listed: readonly ListedKey[]): void {
    for (const { key, create, mod, version, bytes, summary } of listed) {
      const known = this.keys.get(key);
      if (known && (known.states[0]?.revision ?? Infinity) <= mod) continue;
      const history: KeyRecord = known ?? { key, states: [], exists: true };
      const last: KeyState = { revision: mod, isDeleted: false, version, bytes, summary };
      // The key's row starts at its create revision. The value at that revision is fetched on
      // demand.
      const first: KeyState = { ...last, revision: create, version: 1, summary: '' };
      history.states.unshift(...(create < mod ? [first, last] : [last]));
      if (known === undefined) this.#creations.push(create);
      this.keys.set(key, history);
    }
    this.#creations.sort((a, b) => a - b);
  }

  addChange(revision: number, { key, type, version, bytes, summary }: KeyChange): void {
    const history: KeyRecord = this.keys.get(key) ?? { key, states: [], exists: false };
    this.keys.set(key, history);
    const isDeleted = type === 'delete';
    const insertAt = lastIndexAtMost(history.states, revision, revisionOf) + 1;
    if (history.states[insertAt - 1]?.revision === revision) return;
    history.states.splice(insertAt, 0, { revision, isDeleted, version, bytes, summary });
    if (history.states.length > maxStatesPerKey) history.states.splice(0, maxStatesPerKey >> 1);
    // A key that existed before its first event counts as created at revision 0.
    if (!history.exists) insert(this.#creations, version === 1 && !isDeleted ? revision : 0);
    if (isDeleted) insert(this.#deletions, revision);
    history.exists = !isDeleted;
  }

  countAt(revision: number): number {
    const upTo = (numbers: readonly number[]): number =>
      lastIndexAtMost(numbers, revision, (n) => n) + 1;
    return upTo(this.#creations) - upTo(this.#deletions);
  }
}

/** Returns undefined if the key did not exist at that revision. */
export function stateAt(history: KeyRecord, revision: number): KeyState | undefined {
  const state = history.states[lastIndexAtMost(history.states, revision, revisionOf)];
  return state?.isDeleted === false ? state : undefined;
}

function insert(numbers: number[], number: number): void {
  numbers.splice(lastIndexAtMost(numbers, number, (n) => n) + 1, 0, number);
}

/**
 * Groups the listed keys by mod revision. This is all that is known about revisions before the
 * first event.
 */
export function revisionsOf(
  keys: readonly ListedKey[],
  shouldInclude: (revision: number) => boolean,
): Iterable<RevisionRecord> {
  const found = new Map<number, { changes: KeyChange[] } & RevisionRecord>();
  for (const { key, mod, bytes, version, summary } of keys) {
    if (!shouldInclude(mod)) continue;
    const record = found.get(mod) ?? { revision: mod, changes: [], more: 0, at: 0, member: '' };
    found.set(mod, record);
    record.changes.push({ key, type: 'put', bytes, version, summary });
  }
  return found.values();
}
