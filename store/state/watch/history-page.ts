// A run of consecutive changes from the store's history. It is decoded once, and then serves every
// watcher whose position lies in it. A page stays valid, because history is only ever compacted.
import type { Backend, BucketEntry } from '../../backend/backend.ts';
import { compareKeys, type StringRange } from '../../backend/sorted-map.ts';
import type { Keyspace } from '../mvcc/keyspace.ts';
import type { KeyChange } from '../mvcc/recent-revisions.ts';
import { encodeRevisionKey, parseRevisionKey } from '../mvcc/revision.ts';

/** The place of a change in the history: its revision, and its index in that revision. */
export interface HistoryPosition {
  readonly revision: number;
  readonly sub: number;
}

export interface PastChange extends HistoryPosition {
  readonly change: KeyChange;
}

export interface HistorySource {
  readonly keyspace: Keyspace;
  readonly backend: Backend;
}

export const comparePositions = (a: HistoryPosition, b: HistoryPosition): number =>
  a.revision - b.revision || a.sub - b.sub;

/** With the default slice budget, a page holds at most 2,000 changes or about 4 MiB. */
const readWork = ({ key, event }: KeyChange): number =>
  15 + (key.length + event.kv.value.length) / 140;

export class HistoryPage {
  /** The position after the last change. It can be in the middle of a revision. */
  readonly end: HistoryPosition;
  /** The work units that reading the page took. */
  readonly work: number = 0;
  readonly #start: HistoryPosition;
  readonly #byKey: PastChange[] = [];

  /** Reads from `start` until `maxWork` is spent or the history ends. */
  constructor(
    source: HistorySource,
    start: HistoryPosition,
    maxWork: number,
    decode: (entry: BucketEntry) => KeyChange,
  ) {
    this.#start = start;
    this.end = { revision: source.keyspace.revision + 1, sub: 0 };
    for (const past of readHistory(source, start, decode)) {
      if (this.work >= maxWork) {
        this.end = { revision: past.revision, sub: past.sub };
        break;
      }
      this.#byKey.push(past);
      this.work += readWork(past.change);
    }
    this.#byKey.sort((a, b) => compareKeys(a.change.key, b.change.key));
  }

  contains(position: HistoryPosition): boolean {
    return comparePositions(this.#start, position) <= 0 && comparePositions(position, this.end) < 0;
  }

  /** Returns the changes to a range of keys from a position on, in the order of the history. */
  select({ start, end }: StringRange, from: HistoryPosition): PastChange[] {
    return this.#byKey
      .slice(this.#countBefore(start), end === undefined ? undefined : this.#countBefore(end))
      .filter((past) => comparePositions(past, from) >= 0)
      .sort(comparePositions);
  }

  #countBefore(key: string): number {
    let low = 0;
    let high = this.#byKey.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#byKey[middle]?.change.key ?? key) < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** The backend has every revision that was evicted from memory, and may lack the others. */
function* readHistory(
  { keyspace, backend }: HistorySource,
  start: HistoryPosition,
  decode: (entry: BucketEntry) => KeyChange,
): Generator<PastChange> {
  const { recent } = keyspace;
  if (start.revision < recent.first)
    for (const entry of backend.scan('key', encodeRevisionKey(start.revision, start.sub))) {
      const { main, sub } = parseRevisionKey(entry.key);
      if (main >= recent.first) break;
      yield { revision: main, sub, change: decode(entry) };
    }
  const first = Math.max(start.revision, recent.first);
  for (let revision = first; revision <= keyspace.revision; revision++) {
    const changes = recent.changes(revision) ?? [];
    for (let sub = revision === start.revision ? start.sub : 0; sub < changes.length; sub++) {
      const change = changes[sub];
      if (change) yield { revision, sub, change };
    }
  }
}
