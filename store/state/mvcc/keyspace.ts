// The MVCC keyspace. Reads can target any uncompacted revision. Writes add changes to an open
// revision, which is then finalized.
//
// Invariants: the index holds exactly the entries of the `key` bucket plus those in the write
// buffer, and an open revision with changes is finalized before the next command runs.
import assert from 'node:assert/strict';
import type { KeyRange, KeyValue, WatchEvent } from '../../kv.js';
import type { KeyEntry, KeyIndex, KeyRecord } from './key-index.js';
import { PageCounts } from './range-count-cache.js';
import { forLive } from './key-iterator.js';
import {
  recentBytesOf,
  RecentRevisions,
  type RecentLimits,
  type RowEvent,
} from './recent-revisions.js';
import { rowKey } from './revision.js';
import { decodeKeyValue, encodeKeyValue, tombstoneOf } from '../codec.js';
import { spend, type Spent, type Steps } from '../incremental.js';
import { rowBytes, type StoredKeys } from './index-restore.js';
import { keyBytes, keyText } from '../../backend/sorted-map.js';
import type { Tables } from '../../backend/backend.js';
import { TombstoneRows } from './tombstone-pool.js';
import type { WriteBuffer } from '../../backend/write-buffer.js';

const noBytes = new Uint8Array(0);
/** The work units for writing a tombstone. See incremental.ts. */
const deleteWork = 50;

/** Notified when a key's lease changes, so that each lease knows its keys. */
export interface LeaseAttachments {
  attach(lease: bigint, key: string): void;
  detach(lease: bigint, key: string): void;
}

export interface SealedRevision {
  readonly revision: number;
  readonly rows: readonly RowEvent[];
}

export interface KeyspaceOptions {
  readonly recent: RecentLimits;
  readonly sliceBudget: number;
}

export class Keyspace {
  readonly index: KeyIndex;
  readonly recent: RecentRevisions;
  readonly pageCounts = new PageCounts();
  /** The work budget of one slice of a read or write. See incremental.ts. */
  readonly sliceBudget: number;
  readonly #tables: Tables;
  readonly #buffer: WriteBuffer;
  readonly #leases: LeaseAttachments;
  #revision: number;
  /** An estimate of the space that the keyspace takes in the backend. */
  #sizeBytes: number;
  #openRows: RowEvent[] = [];
  #openBytes = 0;
  readonly #tombstones = new TombstoneRows();
  /** The numbers of puts and deletes since startup, for metrics. */
  puts = 0;
  deletes = 0;

  constructor(
    parts: {
      readonly tables: Tables;
      readonly buffer: WriteBuffer;
      readonly leases: LeaseAttachments;
    },
    { index, revision, sizeBytes }: StoredKeys,
    { recent, sliceBudget }: KeyspaceOptions,
  ) {
    this.#tables = parts.tables;
    this.#buffer = parts.buffer;
    this.#leases = parts.leases;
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
    return this.#openRows.length > 0 ? this.#revision + 1 : this.#revision;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Returns the key's newest record, or undefined if the key does not exist. */
  current(key: string): KeyEntry | undefined {
    const entry = this.index.get(key);
    return entry === undefined || entry.version === 0 ? undefined : entry;
  }

  /** Reads the key-value of a live record. */
  read(record: KeyRecord): KeyValue {
    const recent =
      this.recent.find(record.main, record.sub) ?? this.#openRow(record.main, record.sub);
    if (recent !== undefined) return recent;
    const row = this.#tables.get('key', rowKey(record.main, record.sub));
    assert(row !== undefined, 'an indexed revision is missing from the key bucket');
    return decodeKeyValue(row);
  }

  /** Like read(), but uses only the index and returns an empty value. */
  readWithoutValue(key: string, record: KeyRecord): KeyValue {
    return {
      key: keyBytes(key),
      value: noBytes,
      createRevision: record.create,
      modRevision: record.main,
      version: record.version,
      lease: record.lease,
    };
  }

  put(key: Uint8Array, value: Uint8Array, lease: bigint): void {
    this.puts++;
    const text = keyText(key);
    const entry = this.index.get(text);
    const old = entry?.version === 0 ? undefined : entry;
    const main = this.#revision + 1;
    const sub = this.#openRows.length;
    const create = old?.create ?? main;
    const version = (old?.version ?? 0) + 1;
    const oldLease = old?.lease ?? 0n;
    const kv = { key, value, createRevision: create, modRevision: main, version, lease };
    const bytes = this.#add(text, rowKey(main, sub), encodeKeyValue(kv), { type: 'put', kv });
    this.index.add(text, { main, sub, create, version, lease, bytes }, entry);
    if (oldLease !== lease) {
      if (oldLease !== 0n) this.#leases.detach(oldLease, text);
      if (lease !== 0n) this.#leases.attach(lease, text);
    }
  }

  /** Deletes the live keys of a range in key order, and returns their number. */
  *deleteRange(range: KeyRange, spent: Spent): Steps<number> {
    const found: KeyEntry[] = [];
    const visit = (entry: KeyEntry): number => found.push(entry) && 1;
    yield* forLive(this, range, this.openRevision, visit, spent);
    yield* this.#deleteAll(found, spent);
    return found.length;
  }

  /** Deletes those of `keys` that exist, in the order listed. */
  deleteKeys(keys: readonly string[], spent: Spent): Steps<void> {
    return this.#deleteAll(this.#present(keys), spent);
  }

  *#present(keys: readonly string[]): Iterable<KeyEntry> {
    for (const key of keys) {
      const entry = this.current(key);
      if (entry) yield entry;
    }
  }

  *#deleteAll(found: Iterable<KeyEntry>, spent: Spent): Steps<void> {
    for (const entry of found) {
      this.#delete(entry);
      yield* spend(spent, deleteWork, this.sliceBudget);
    }
  }

  #delete(entry: KeyEntry): void {
    this.deletes++;
    const { key, lease } = entry;
    const main = this.#revision + 1;
    const sub = this.#openRows.length;
    const value = this.#tombstones.value(key);
    const kv = tombstoneOf(value.subarray(value.length - key.length), main);
    const bytes = this.#add(key, rowKey(main, sub, true), value, { type: 'delete', kv });
    this.index.add(key, { main, sub, create: 0, version: 0, lease: 0n, bytes }, entry);
    if (lease !== 0n) this.#leases.detach(lease, key);
  }

  /** The open revision and its changes, or undefined if nothing has been written. */
  get open(): SealedRevision | undefined {
    const rows = this.#openRows;
    return rows.length === 0 ? undefined : { revision: this.#revision + 1, rows };
  }

  /** Makes the open revision the current one. */
  seal(): void {
    const rows = this.#openRows;
    this.#revision++;
    this.#openRows = [];
    this.#tombstones.next();
    this.recent.add(this.#revision, rows, this.#openBytes);
    this.#openBytes = 0;
  }

  /**
   * Removes up to `limit` compacted records of a key, and queues their deletion from the backend.
   */
  compactKey(key: string, revision: number, limit: number): number {
    const dropped = this.index.compactKey(key, revision, limit);
    for (const { main, sub, version, bytes } of dropped) {
      this.#buffer.remove('key', rowKey(main, sub, version === 0));
      this.#sizeBytes -= bytes;
    }
    return dropped.length;
  }

  #add(key: string, row: Uint8Array, value: Uint8Array, event: WatchEvent): number {
    this.#buffer.put('key', row, value);
    this.#openRows.push({ key, event, eventWithPrevious: undefined });
    this.#openBytes += recentBytesOf(key, event.kv.value);
    const bytes = rowBytes(row.length, value.length);
    this.#sizeBytes += bytes;
    return bytes;
  }

  #openRow(main: number, sub: number): KeyValue | undefined {
    return main === this.#revision + 1 ? this.#openRows[sub]?.event.kv : undefined;
  }
}
