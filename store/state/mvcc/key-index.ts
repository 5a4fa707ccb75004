// The in-memory index of every key's revisions, in key order. It is rebuilt from the `key` bucket
// at startup, and holds no values. A key's records ascend by (main, sub). The newest record is
// stored inline, so a key that was written once costs one small object.
import {
  compareKeys,
  sortedMap,
  type SortedMap,
  type StringRange,
} from '../../backend/sorted-map.ts';

export interface KeyRecord {
  readonly main: number;
  readonly sub: number;
  readonly create: number;
  /** 0 marks a tombstone. */
  readonly version: number;
  readonly lease: bigint;
  /** The bytes that this revision contributes to the store's size. */
  readonly bytes: number;
}

/** A key with its newest record inline, and any older records in ascending order. */
export interface KeyEntry extends KeyRecord {
  readonly key: string;
  readonly older: readonly KeyRecord[] | undefined;
}

interface MutableEntry {
  readonly key: string;
  main: number;
  sub: number;
  create: number;
  version: number;
  lease: bigint;
  bytes: number;
  older: KeyRecord[] | undefined;
}

const maxCachedLookups = 256;
const maxCachedKeyBytes = 1024;

export class KeyIndex {
  readonly #entries: SortedMap<MutableEntry> = sortedMap();
  /**
   * Recent lookups, with null for a missing key. A write looks up its key several times, and most
   * writes compare the same few other keys. Searching the tree is slow, because keys share long
   * prefixes.
   */
  readonly #lookups = new Map<string, MutableEntry | null>();
  #liveCount = 0;

  /**
   * The number of live keys. Deleted keys stay in the index until compaction but are not counted.
   */
  get liveCount(): number {
    return this.#liveCount;
  }

  get(key: string): KeyEntry | undefined {
    const cached = this.#lookups.get(key);
    if (cached !== undefined) return cached ?? undefined;
    const entry = this.#entries.get(key);
    if (this.#lookups.size >= maxCachedLookups) this.#lookups.clear();
    if (key.length <= maxCachedKeyBytes) this.#lookups.set(key, entry ?? null);
    return entry;
  }

  /** Like get(), for a caller that visits every key and gains nothing from a cache. */
  getUncached(key: string): KeyEntry | undefined {
    return this.#entries.get(key);
  }

  /** @param known the key's existing entry, or undefined if the index has none. */
  add(key: string, record: KeyRecord, known: KeyEntry | undefined): void {
    const { main, sub, create, version, lease, bytes } = record;
    this.#liveCount += Number(version > 0) - Number(known !== undefined && known.version > 0);
    if (known === undefined) {
      const first = { key, main, sub, create, version, lease, bytes, older: undefined };
      this.#entries.set(key, first);
      this.#lookups.delete(key);
      return;
    }
    // Safe because entries are read-only only outside this class.
    const entry = known as MutableEntry;
    // A literal allocates one slot, whereas push() on an empty array allocates seventeen.
    if (entry.older === undefined) entry.older = [copyRecord(entry)];
    else entry.older.push(copyRecord(entry));
    entry.main = main;
    entry.sub = sub;
    entry.create = create;
    entry.version = version;
    entry.lease = lease;
    entry.bytes = bytes;
  }

  /** Visits the keys in order until `visit` returns false. The index must not change meanwhile. */
  forRange(range: StringRange, visit: (entry: KeyEntry) => boolean): void {
    const { start, end } = range;
    if (end !== undefined && compareKeys(start, end) >= 0) return;
    const map = this.#entries;
    const last = end ?? map.maxKey();
    if (last === undefined) return;
    // editRange() would merge and split nodes even though nothing is edited.
    map.forRange(start, last, end === undefined, (_, entry) =>
      visit(entry) ? undefined : stopVisit,
    );
  }

  /**
   * Removes and returns up to `limit` of the key's oldest records that a compaction at `revision`
   * discards. These are all records before the newest one at or below `revision`, and that one too
   * if it is a tombstone below `revision`. Like etcd, this keeps a tombstone at exactly `revision`,
   * so that a watch from there sees the delete.
   */
  compactKey(key: string, revision: number, limit: number): readonly KeyRecord[] {
    const entry = this.#entries.get(key);
    if (entry === undefined) return [];
    const count = countCompactable(entry, revision);
    const older = entry.older ?? [];
    const dropped = older.splice(0, Math.min(count, limit));
    if (older.length === 0) {
      entry.older = undefined;
      // Remove the tombstone last, or the records before it would become visible again.
      if (count > dropped.length && dropped.length < limit) {
        this.#entries.delete(key);
        this.#lookups.delete(key);
        dropped.push(entry);
      }
    }
    return dropped;
  }
}

/** Returns how many of the key's oldest records a compaction at `revision` discards. */
export function countCompactable(entry: KeyEntry, revision: number): number {
  const older = entry.older ?? [];
  const isNewest = entry.main <= revision;
  const at = isNewest ? older.length : lastAtOrBefore(older, revision);
  const newest = isNewest ? entry : older[at];
  if (newest === undefined) return 0;
  if (newest.main < revision) return newest.version === 0 ? at + 1 : at;
  // A put and a delete can share a revision in nested transactions. A watch from there sees both.
  let count = at;
  while (older[count - 1]?.main === revision) count--;
  return count;
}

const stopVisit = { break: 0 };

/**
 * Returns the record in effect at `revision`, possibly a tombstone, or undefined if there is none.
 */
export function recordAt(entry: KeyEntry, revision: number): KeyRecord | undefined {
  if (entry.main <= revision) return entry;
  if (entry.older === undefined) return undefined;
  return entry.older[lastAtOrBefore(entry.older, revision)];
}

/** Returns the key's first record at or after `revision`, possibly a tombstone. */
export function firstRecordFrom(entry: KeyEntry, revision: number): KeyRecord | undefined {
  if (entry.main < revision) return undefined;
  const older = entry.older ?? [];
  return older[lastAtOrBefore(older, revision - 1) + 1] ?? entry;
}

function lastAtOrBefore(records: readonly KeyRecord[], revision: number): number {
  let low = 0;
  let high = records.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const record = records[middle];
    if (record !== undefined && record.main <= revision) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

/** Copies a record, or the newest record of a KeyEntry without its older ones. */
export function copyRecord({ main, sub, create, version, lease, bytes }: KeyRecord): KeyRecord {
  return { main, sub, create, version, lease, bytes };
}
