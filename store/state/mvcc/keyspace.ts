// The MVCC keyspace. Reads can target any uncompacted revision. Writes add changes to an open
// revision, which is then finalized.
//
// Invariants: the index holds exactly the entries of the `key` bucket plus those in the write
// buffer, and an open revision with changes is finalized before the next command runs.
import assert from 'node:assert/strict';
import type { KeyRange, KeyValue, WatchEvent } from '../../kv.ts';
import type { KeyEntry, KeyIndex, KeyRecord } from './key-index.ts';
import { RangeCountCache } from './range-count-cache.ts';
import { forEachLiveKey } from './key-iterator.ts';
import {
  recentChangeBytes,
  RecentRevisions,
  type RecentLimits,
  type KeyChange,
} from './recent-revisions.ts';
import { encodeRevisionKey } from './revision.ts';
import { decodeKeyValue, encodeKeyValue, tombstoneKeyValue } from '../codec.ts';
import { estimateStoredBytes, type RestoredIndex } from './index-restore.ts';
import { stringToKey, keyToString } from '../../backend/sorted-map.ts';
import type { Backend } from '../../backend/backend.ts';
import { TombstonePool } from './tombstone-pool.ts';
import type { WriteBuffer } from '../../backend/write-buffer.ts';
import type { Incremental } from '../../../runtime/scheduler/incremental.ts';
import { chargeWork, type WorkMeter } from '../work-meter.ts';

const noBytes = new Uint8Array(0);
/** The work units for writing a tombstone. See work-meter.ts. */
const deleteWork = 50;

/** Notified when a key's lease changes, so that each lease knows its keys. */
export interface LeaseAttachments {
  attach(lease: bigint, key: string): void;
  detach(lease: bigint, key: string): void;
}

export interface RevisionChanges {
  readonly revision: number;
  readonly changes: readonly KeyChange[];
}

export interface KeyspaceOptions {
  readonly recent: RecentLimits;
  readonly sliceBudget: number;
}

export class Keyspace {
  readonly index: KeyIndex;
  readonly recent: RecentRevisions;
  readonly rangeCounts = new RangeCountCache();
  /** The work budget of one slice of a read or write. See work-meter.ts. */
  readonly sliceBudget: number;
  readonly #backend: Backend;
  readonly #buffer: WriteBuffer;
  readonly #leases: LeaseAttachments;
  #revision: number;
  /** An estimate of the space that the keyspace takes in the backend. */
  #sizeBytes: number;
  #openChanges: KeyChange[] = [];
  #openBytes = 0;
  /** Undefined if the backend retains the values, which must then not share memory. */
  readonly #allocateValue: ((bytes: number) => Buffer) | undefined;
  readonly #tombstones = new TombstonePool();
  /** The numbers of puts and deletes since startup, for metrics. */
  puts = 0;
  deletes = 0;

  constructor(
    deps: {
      readonly backend: Backend;
      readonly buffer: WriteBuffer;
      readonly leases: LeaseAttachments;
    },
    { index, revision, sizeBytes }: RestoredIndex,
    { recent, sliceBudget }: KeyspaceOptions,
  ) {
    this.#backend = deps.backend;
    this.#buffer = deps.buffer;
    this.#leases = deps.leases;
    this.#allocateValue = deps.backend.volatile ? undefined : slabAllocator();
    this.index = index;
    this.#revision = revision;
    this.#sizeBytes = sizeBytes;
    this.recent = new RecentRevisions(revision, recent);
    this.sliceBudget = sliceBudget;
  }

  /** The current revision, which is the last finalized one. */
  get revision(): number {
    return this.#revision;
  }

  /** The revision that a running transaction sees: the open one, once it has written anything. */
  get openRevision(): number {
    return this.#openChanges.length > 0 ? this.#revision + 1 : this.#revision;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Returns the key's newest record, or undefined if the key does not exist. */
  current(key: string): KeyEntry | undefined {
    const entry = this.index.get(key);
    return entry === undefined || entry.version === 0 ? undefined : entry;
  }

  read(record: KeyRecord): KeyValue {
    const recent =
      this.recent.find(record.main, record.sub) ?? this.#findOpenKeyValue(record.main, record.sub);
    if (recent !== undefined) return recent;
    const stored = this.#backend.get('key', encodeRevisionKey(record.main, record.sub));
    assert(stored !== undefined, 'an indexed revision is missing from the key bucket');
    return decodeKeyValue(stored);
  }

  /** Like read(), but uses only the index and returns an empty value. */
  readWithoutValue(key: string, record: KeyRecord): KeyValue {
    return {
      key: stringToKey(key),
      value: noBytes,
      createRevision: record.create,
      modRevision: record.main,
      version: record.version,
      lease: record.lease,
    };
  }

  put(key: Uint8Array, value: Uint8Array, lease: bigint): void {
    this.puts++;
    const keyString = keyToString(key);
    const entry = this.index.get(keyString);
    const old = entry?.version === 0 ? undefined : entry;
    const main = this.#revision + 1;
    const sub = this.#openChanges.length;
    const create = old?.create ?? main;
    const version = (old?.version ?? 0) + 1;
    const oldLease = old?.lease ?? 0n;
    const kv = { key, value, createRevision: create, modRevision: main, version, lease };
    const encoded = encodeKeyValue(kv, this.#allocateValue);
    const bytes = this.#add(keyString, encodeRevisionKey(main, sub), encoded, { type: 'put', kv });
    this.index.add(keyString, { main, sub, create, version, lease, bytes }, entry);
    if (oldLease !== lease) {
      if (oldLease !== 0n) this.#leases.detach(oldLease, keyString);
      if (lease !== 0n) this.#leases.attach(lease, keyString);
    }
  }

  /** Deletes the live keys of a range in key order, and returns their number. */
  *deleteRange(range: KeyRange, meter: WorkMeter): Incremental<number> {
    const found: KeyEntry[] = [];
    const visit = (entry: KeyEntry): number => {
      found.push(entry);
      return 1; // The work units for this key.
    };
    yield* forEachLiveKey(this, range, this.openRevision, visit, meter);
    yield* this.#deleteAll(found, meter);
    return found.length;
  }

  /** Deletes those of `keys` that exist, in the order listed. */
  deleteKeys(keys: readonly string[], meter: WorkMeter): Incremental<void> {
    return this.#deleteAll(this.#present(keys), meter);
  }

  *#present(keys: readonly string[]): Iterable<KeyEntry> {
    for (const key of keys) {
      const entry = this.current(key);
      if (entry) yield entry;
    }
  }

  *#deleteAll(found: Iterable<KeyEntry>, meter: WorkMeter): Incremental<void> {
    for (const entry of found) {
      this.#delete(entry);
      yield* chargeWork(meter, deleteWork, this.sliceBudget);
    }
  }

  #delete(entry: KeyEntry): void {
    this.deletes++;
    const { key, lease } = entry;
    const main = this.#revision + 1;
    const sub = this.#openChanges.length;
    const value = this.#tombstones.value(key);
    const kv = tombstoneKeyValue(value.subarray(value.length - key.length), main);
    const bytes = this.#add(key, encodeRevisionKey(main, sub, true), value, { type: 'delete', kv });
    this.index.add(key, { main, sub, create: 0, version: 0, lease: 0n, bytes }, entry);
    if (lease !== 0n) this.#leases.detach(lease, key);
  }

  /** The open revision and its changes, or undefined if nothing has been written. */
  get open(): RevisionChanges | undefined {
    const changes = this.#openChanges;
    return changes.length === 0 ? undefined : { revision: this.#revision + 1, changes };
  }

  /** Makes the open revision the current one. */
  finalize(): void {
    const changes = this.#openChanges;
    this.#revision++;
    this.#openChanges = [];
    this.#tombstones.nextRevision();
    this.recent.add(this.#revision, changes, this.#openBytes);
    this.#openBytes = 0;
  }

  /**
   * Removes up to `limit` compacted records of a key, and queues their deletion from the backend.
   */
  compactKey(key: string, revision: number, limit: number): number {
    const dropped = this.index.compactKey(key, revision, limit);
    for (const { main, sub, version, bytes } of dropped) {
      this.#buffer.remove('key', encodeRevisionKey(main, sub, version === 0));
      this.#sizeBytes -= bytes;
    }
    return dropped.length;
  }

  #add(key: string, revisionKey: Uint8Array, value: Uint8Array, event: WatchEvent): number {
    this.#buffer.put('key', revisionKey, value);
    const change = { key, event, eventWithPrevious: undefined };
    // The array is retained. A literal allocates one slot, whereas push() allocates seventeen.
    if (this.#openChanges.length === 0) this.#openChanges = [change];
    else this.#openChanges.push(change);
    this.#openBytes += recentChangeBytes(key, event.kv.value);
    const bytes = estimateStoredBytes(revisionKey.length, value.length);
    this.#sizeBytes += bytes;
    return bytes;
  }

  #findOpenKeyValue(main: number, sub: number): KeyValue | undefined {
    return main === this.#revision + 1 ? this.#openChanges[sub]?.event.kv : undefined;
  }
}

const slabBytes = 64 << 10;

/** Values are dropped together after their commit, and a slice costs far less than a new buffer. */
function slabAllocator(): (bytes: number) => Buffer {
  let slab = Buffer.alloc(0);
  let offset = 0;
  return (bytes) => {
    if (bytes > slabBytes / 4) return Buffer.allocUnsafeSlow(bytes);
    if (offset + bytes > slab.length) {
      slab = Buffer.allocUnsafeSlow(slabBytes);
      offset = 0;
    }
    return slab.subarray(offset, (offset += bytes));
  };
}
