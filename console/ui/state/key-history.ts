// The known versions of each key, from the initial key list and all later changes.
import type { KeyChange } from '../../events.ts';
import type { KeyRecord, KeyState, RevisionRecord } from './records.ts';
import { lastIndexAtMost } from './monotonic-series.ts';
import type { ListedKey } from '../../api-types.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';

/** The limit per key. A Lease changes every few seconds. */
const maxStatesPerKey = 10_000;

const revisionOf = ({ revision }: KeyState): number => revision;

/**
 * Sorted revisions at which keys were created and deleted. The difference of the counts up to a
 * revision is the number of keys.
 */
interface Lifetimes {
  readonly creations: number[];
  readonly deletions: number[];
}

/** The key list and the replayed changes overlap, and can arrive in either order. */
export class KeyHistoryIndex {
  readonly keys = new Map<string, KeyRecord>();
  /** Undefined if a state has arrived out of order since they were last computed. */
  #lifetimes: Lifetimes | undefined;

  addListedKeys(listed: readonly ListedKey[]): void {
    this.#lifetimes = undefined;
    for (const { key, create, mod, version, bytes, summary } of listed) {
      const last: KeyState = { revision: mod, isDeleted: false, version, bytes, summary };
      // The key's row starts at its create revision. The value at that revision is fetched on
      // demand.
      const first: KeyState = { ...last, revision: create, version: 1, summary: '' };
      for (const state of create < mod ? [first, last] : [last]) this.#addState(key, state, 'keep');
    }
  }

  addChange(revision: number, { key, type, version, bytes, summary }: KeyChange): void {
    const isDeleted = type === 'delete';
    this.#addState(key, { revision, isDeleted, version, bytes, summary }, 'replace');
  }

  /** @param ifKnown What happens to a state that the key already has at the same revision. */
  #addState(key: string, state: KeyState, ifKnown: 'keep' | 'replace'): void {
    const history = getOrCompute(this.keys, key, () => ({ key, states: [], exists: false }));
    const { states } = history;
    const index = lastIndexAtMost(states, state.revision, revisionOf);
    const previous = states[index];
    if (previous?.revision === state.revision) {
      if (ifKnown === 'replace') states[index] = state;
      return;
    }
    states.splice(index + 1, 0, state);
    if (states.length > maxStatesPerKey) states.splice(0, maxStatesPerKey >> 1);
    if (states.at(-1) !== state) {
      this.#lifetimes = undefined;
      return;
    }
    history.exists = !state.isDeleted;
    if (this.#lifetimes) recordTransition(this.#lifetimes, previous, state, insert);
  }

  countAt(revision: number): number {
    const { creations, deletions } = (this.#lifetimes ??= computeLifetimes(this.keys.values()));
    const upTo = (numbers: readonly number[]): number =>
      lastIndexAtMost(numbers, revision, (n) => n) + 1;
    return upTo(creations) - upTo(deletions);
  }
}

function recordTransition(
  { creations, deletions }: Lifetimes,
  previous: KeyState | undefined,
  { revision, version, isDeleted }: KeyState,
  add: (revisions: number[], revision: number) => void,
): void {
  // A key that existed before its first known state counts as created at revision 0.
  if (previous === undefined) add(creations, version === 1 && !isDeleted ? revision : 0);
  else if (previous.isDeleted) add(creations, revision);
  if (isDeleted) add(deletions, revision);
}

function computeLifetimes(histories: Iterable<KeyRecord>): Lifetimes {
  const lifetimes: Lifetimes = { creations: [], deletions: [] };
  const append = (revisions: number[], revision: number): void => void revisions.push(revision);
  for (const { states } of histories)
    for (const [index, state] of states.entries())
      recordTransition(lifetimes, states[index - 1], state, append);
  lifetimes.creations.sort((a, b) => a - b);
  lifetimes.deletions.sort((a, b) => a - b);
  return lifetimes;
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
