// The storage backend interface and its in-memory implementation. A backend is a set of sorted byte
// maps, named after etcd's buckets, that change only through atomic commits. When commit()
// resolves, all of its writes are on disk. After a crash, either all or none of them are.
import assert from 'node:assert/strict';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { stringToKey, keyToString, sortedMap, type SortedMap } from './sorted-map.ts';
import { AddressSpaceError } from './address-space.ts';

export const bucketNames = [
  'key',
  'meta',
  'lease',
  'alarm',
  'cluster',
  'members',
  'members_removed',
  'auth',
  'authUsers',
  'authRoles',
] as const;
export type BucketName = (typeof bucketNames)[number];

/**
 * For the same few entries, an LMDB file has 16 pages and etcd's has 5, because LMDB keeps replaced
 * pages for the next commit. This is the difference.
 */
export const spareBytes = 11 * 4_096;

export interface BackendWrite {
  readonly bucket: BucketName;
  readonly key: Uint8Array;
  /** If absent, the key is deleted. */
  readonly value?: Uint8Array;
}

export interface BucketEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** An entry of the `key` bucket, whose KeyValue may lack its value. */
export interface Outline extends BucketEntry {
  /** The size of the complete KeyValue. */
  readonly recordBytes: number;
}

/**
 * A consistent read-only view as of one commit. It must be closed, because the file cannot reuse
 * its pages and keeps growing until then.
 */
export interface BackendView {
  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined;
  /** Iterates over the entries with key >= start, in ascending order. */
  scan(bucket: BucketName, start?: Uint8Array): Iterable<BucketEntry>;
  /**
   * Reads every entry incrementally and compares the checksums, if the backend has any.
   * @throws BackendDamagedError
   */
  verify?(): Promise<void>;
  close(): void;
}

export interface Backend {
  /** True if nothing is persisted, so commits are cheap and may run immediately. */
  readonly volatile: boolean;
  /** The first damage that a read or a view's `verify` has found. */
  readonly damage?: Error | undefined;
  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined;
  /**
   * Iterates over the entries with key >= start. The bucket must not change during the iteration.
   */
  scan(bucket: BucketName, start?: Uint8Array): Iterable<BucketEntry>;
  /** A faster `scan` of the `key` bucket. Each value is valid until the next read of any backend. */
  scanOutlines?(start: Uint8Array): Iterable<Outline>;
  commit(writes: readonly BackendWrite[]): Promise<void>;
  /** Returns a view as of the latest finished commit. */
  view(): BackendView;
  /**
   * Returns the size on disk or in memory, including free pages. A compressed value counts with its
   * original size, so that the quota still limits the memory and the size of a snapshot.
   */
  fileBytes(): number;
  /** Returns the part of `fileBytes` that is not free. */
  bytesInUse(): number;
  /**
   * Rewrites the file without its free pages. Commits wait meanwhile, and views stay valid.
   * @param erases Also leaves out the unused parts of pages, which can hold deleted values.
   */
  defragment(erases?: boolean): Promise<void>;
  close(): Promise<void>;
}

function byName<T>(make: (name: BucketName) => T): Readonly<Record<BucketName, T>> {
  // Safe because there is an entry for every bucket name.
  return Object.fromEntries(bucketNames.map((name) => [name, make(name)])) as Record<BucketName, T>;
}

/** Returns an in-memory backend, for tests and --in-memory. */
export function memoryBackend(): Backend {
  return new MemoryBackend();
}

class MemoryBackend implements Backend {
  readonly volatile = true;
  readonly #maps = byName(() => sortedMap<Uint8Array>());
  #bytes = 0;

  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
    return this.#maps[bucket].get(keyToString(key));
  }

  scan(bucket: BucketName, start?: Uint8Array): Iterable<BucketEntry> {
    return iterateEntries(this.#maps[bucket], start);
  }

  view(): BackendView {
    return createMapView((name) => this.#maps[name]);
  }

  commit(writes: readonly BackendWrite[]): Promise<void> {
    for (const { bucket, key, value } of writes) {
      const map = this.#maps[bucket];
      const mapKey = keyToString(key);
      const old = map.get(mapKey);
      if (old !== undefined) this.#bytes -= mapKey.length + old.length;
      if (value === undefined) map.delete(mapKey);
      else {
        map.set(mapKey, value);
        this.#bytes += mapKey.length + value.length;
      }
    }
    return Promise.resolve();
  }

  fileBytes(): number {
    return this.#bytes;
  }

  bytesInUse(): number {
    return this.#bytes;
  }

  defragment(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

export function createMapView(getMap: (name: BucketName) => SortedMap<Uint8Array>): BackendView {
  // Clones are copy-on-write.
  const maps = byName((name) => getMap(name).clone());
  return {
    get: (bucket, key) => maps[bucket].get(keyToString(key)),
    scan: (bucket, start) => iterateEntries(maps[bucket], start),
    close: () => undefined,
  };
}

function* iterateEntries(
  map: SortedMap<Uint8Array>,
  start: Uint8Array | undefined,
): Iterable<BucketEntry> {
  for (const [key, value] of map.entries(start && keyToString(start)))
    yield { key: stringToKey(key), value };
}

/** Explains a failed commit. LMDB reports a partial write to a full disk as an I/O error. */
export function commitFailure(cause: unknown): Error {
  if (cause instanceof AddressSpaceError) return cause;
  return new Error(`a commit failed: ${errorMessage(cause)}. Is the disk full, or broken?`, {
    cause,
  });
}

// Encodes counters in the backend as 8 big-endian bytes. A counter is always a safe integer.

const two32 = 0x1_0000_0000;

/** Encodes a counter, such as the consistent index or the term in the `meta` bucket. */
export function encodeCounter(value: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeUInt32BE(Math.floor(value / two32), 0);
  bytes.writeUInt32BE(value % two32, 4);
  return bytes;
}

/** A DataView would need `bytes.buffer`, which V8 must first allocate for a short array. */
export function readCounter(bytes: Uint8Array, offset = 0): number {
  let value = 0;
  for (let at = offset; at < offset + 8; at++) value = value * 256 + (bytes[at] ?? NaN);
  assert(Number.isSafeInteger(value), 'counter out of range');
  return value;
}
