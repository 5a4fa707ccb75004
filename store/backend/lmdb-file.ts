// One open LMDB file with named buckets. Views (read transactions) keep it open until they are
// closed, even after another file has replaced it. Reads return the original of a compressed value.
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { appendFileSync, chmodSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { setImmediate } from 'node:timers';
import type { Database, RootDatabase, Transaction } from 'lmdb';
import { requireAddressSpace } from './address-space.ts';
import {
  bucketNames,
  spareBytes,
  type BackendView,
  type BackendWrite,
  type BucketEntry,
  type BucketName,
  type Outline,
} from './backend.ts';
import { Checksums, checksumsKey } from './checksums.ts';
import { compressValue, decompressValue, readOutline } from './compressed-value.ts';
import { keyToString } from './sorted-map.ts';
import { currentFormat, type FormatVersion } from './storage-format.ts';
import { storedKey } from './stored-key.ts';
import { DataDirError, describeError } from '../data-dir.ts';
import { BackendDamagedError } from '../recovery-advice.ts';

type Bucket = Database<Uint8Array, Uint8Array>;

/** A write with its stored key and value. */
interface PlannedWrite {
  readonly bucket: BucketName;
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
  /** Whether the key sorts after all others of its bucket, and is therefore new. */
  readonly isAppend: boolean;
}

export interface LmdbFileOptions {
  /** If false, a commit skips fsync and leaves the write to the operating system. */
  readonly waitsForDisk: boolean;
  /** If true, the file may be deleted while it is open, and commits do not update its size. */
  readonly isTemporary: boolean;
  /** Called with each BackendDamagedError before a read or a verification throws it. */
  readonly onDamage: (error: Error) => void;
  /** If set, a damaged compressed record is read without its value, and is passed to this. */
  readonly onLostValue?: ((record: Uint8Array) => void) | undefined;
}

/**
 * The initial memory map exceeds the file by this much. LMDB doubles the map when it is full, but
 * keeps the earlier maps until the file is closed, so a very small first map would waste memory.
 */
const mapHeadroomBytes = 128 * 2 ** 20;

/**
 * By default, lmdb 3.5.9 keeps its list of free pages between commits, and saves only the part that
 * it has marked as changed. If saving uses up the list, a page returns to it unmarked. That page is
 * then lost, or the commit fails with MDB_BAD_TXN. This option, which lmdb does not declare, makes
 * each commit read the list from the file. That is also faster if the file is fragmented.
 */
const freeListOptions = { maxFreeSpaceToRetain: 0 };

/** Loads LMDB and returns a function that opens or creates a file synchronously. */
export async function lmdbOpener(options: LmdbFileOptions): Promise<(path: string) => LmdbFile> {
  const { open } = await import('lmdb').catch((cause: unknown) => {
    throw new Error(
      `cannot load the native package lmdb, which must be installed, and external to any bundle: ${describeError(cause)}`,
      { cause },
    );
  });
  return (path) => {
    reserveSpace(path);
    // LMDB would create the file world-readable. It treats an empty file as a new database.
    writeFileSync(path, '', { mode: 0o600, flag: 'a' });
    const mapBytes = Math.ceil(statSync(path).size / 2 ** 20) * 2 ** 20 + mapHeadroomBytes;
    requireAddressSpace(path, mapBytes);
    const root = open<Uint8Array, Uint8Array>({
      path,
      noSubdir: true,
      encoding: 'binary',
      keyEncoding: 'binary',
      maxDbs: bucketNames.length,
      mapSize: mapBytes,
      // A commit is one fsync'd transaction: the default would resolve before the flush.
      overlappingSync: false,
      noSync: !options.waitsForDisk,
      // Automatic batches have an internal promise, whose rejection on a disk error would be
      // unhandled and end the process before the error could be reported.
      eventTurnBatching: false,
      ...freeListOptions,
    });
    const binary = { encoding: 'binary', keyEncoding: 'binary' } as const;
    const openBucket = (name: string): Bucket =>
      root.openDB<Uint8Array, Uint8Array>({ name, ...binary });
    const buckets = new Map(bucketNames.map((name) => [name, openBucket(name)]));
    return new LmdbFile(path, root, buckets, options);
  };
}

/** The size of LMDB's lock file, rounded up to whole pages. */
const lockFileBytes = 12_288;

/** Covers the empty buckets and the first commits. */
const newDatabaseBytes = 512 * 1024;

/** A commit yields to the event loop after it has compressed or checksummed this much data. */
const sliceBytes = 8 << 20;

const sizeOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;

/**
 * On a full disk, LMDB crashes the process when it writes its lock file through a sparse memory map
 * or creates a database. Allocating the blocks first turns that into an ordinary error.
 */
function reserveSpace(path: string): void {
  const lockPath = `${path}-lock`;
  const lockBytes = sizeOf(lockPath);
  const probeBytes = sizeOf(path) === 0 ? newDatabaseBytes : 0;
  if (lockBytes > 0 && probeBytes === 0) return;
  try {
    appendFileSync(lockPath, Buffer.alloc(lockFileBytes + probeBytes), { mode: 0o600 });
  } catch (error) {
    rmSync(lockPath, { force: true });
    throw new DataDirError(`cannot create ${path}: ${describeError(error)}`, error);
  }
  truncateSync(lockPath, lockFileBytes);
}

export class LmdbFile {
  readonly #path: string;
  readonly #options: LmdbFileOptions;
  readonly #root: RootDatabase<Uint8Array, Uint8Array>;
  readonly #buckets: ReadonlyMap<string, Bucket>;
  /** This is not a set of transactions, because views with no commit between them share one. */
  readonly #views = new Set<BackendView>();
  /** An upper bound of the keys of each bucket that was written to. */
  readonly #lastKeys = new Map<string, Uint8Array>();
  #sizeBytes: number;
  #savedBytes: number;
  /** The most that the data would have needed without compression, since the file was opened. */
  #peakBytes = 0;
  #mapBytes = 0;
  #whenViewsClosed: (() => void) | undefined;

  constructor(
    path: string,
    root: RootDatabase<Uint8Array, Uint8Array>,
    buckets: ReadonlyMap<string, Bucket>,
    options: LmdbFileOptions,
  ) {
    this.#options = options;
    this.#root = root;
    this.#buckets = buckets;
    this.#path = path;
    this.#sizeBytes = statSync(path).size;
    this.#savedBytes = this.#storedChecksums()?.savedBytes ?? 0;
    this.#updatePeak();
  }

  /**
   * The size that the file would have without compression. Such a file would reuse its free pages
   * before it grew, and would not shrink while it is open.
   */
  get sizeBytes(): number {
    return Math.max(this.#sizeBytes, this.#peakBytes);
  }

  #updatePeak(): void {
    if (this.#savedBytes > 0)
      this.#peakBytes = Math.max(this.#peakBytes, this.bytesInUse() + spareBytes);
  }

  /** Resolves when the transaction that creates the buckets is on disk. */
  async created(): Promise<void> {
    await this.#root.committed;
    this.#sizeBytes = statSync(this.#path).size;
  }

  /**
   * Stores checksums if the file is new, or if a release without them has written to it.
   * @param computed the checksums of the content, if they are known.
   */
  async ensureChecksums(computed?: Checksums): Promise<void> {
    if (!this.#storedChecksums())
      await this.#commit([], computed ?? (await this.#computeChecksums()));
  }

  #computeChecksums(): Promise<Checksums> {
    return Checksums.compute({ scan: (bucket, start) => this.#scanStored(bucket, start) });
  }

  #storedChecksums(): Checksums | undefined {
    return Checksums.decode(this.#root.getBinary(checksumsKey), readStats(this.#root).lastTxnId);
  }

  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
    const stored = this.#bucket(bucket).getBinary(storedKey(key));
    return stored && this.#decompress(bucket, stored);
  }

  *scan(bucket: BucketName, start?: Uint8Array, transaction?: Transaction): Iterable<BucketEntry> {
    for (const { key, value } of this.#scanStored(bucket, start, transaction))
      yield { key, value: this.#decompress(bucket, value) };
  }

  *scanOutlines(start: Uint8Array): Iterable<Outline> {
    const bucket = this.#bucket('key');
    for (const key of bucket.getKeys({ start })) {
      const stored = getWithoutCopy(bucket, key);
      assert(stored !== undefined, 'a bucket must not change during a scan');
      const { value, recordBytes } = readOutline(stored);
      yield { key, value, recordBytes };
    }
  }

  #scanStored(
    bucket: BucketName,
    start?: Uint8Array,
    transaction?: Transaction,
  ): Iterable<BucketEntry> {
    const range = { ...(start && { start }), ...(transaction && { transaction }) };
    return this.#bucket(bucket).getRange(range);
  }

  #decompress(bucket: BucketName, stored: Uint8Array): Uint8Array {
    const value = decompressValue(bucket, stored);
    if (value !== 'damaged') return value;
    const { onLostValue } = this.#options;
    if (!onLostValue) throw this.#damaged('the checksum of a compressed value is wrong');
    const outline = readOutline(stored).value;
    onLostValue(outline);
    return outline;
  }

  readonly #damaged = (reason: string): Error => {
    const error = new BackendDamagedError(this.#path, reason);
    this.#options.onDamage(error);
    return error;
  };

  /** Calls must not overlap. */
  async commit(originals: readonly BackendWrite[], format: FormatVersion): Promise<void> {
    const writes = format === 2 ? originals : await compressWrites(originals);
    this.#checkMapCanGrow(writes);
    const planned = writes.map(({ bucket, key: fullKey, value }): PlannedWrite => {
      const key = storedKey(fullKey);
      return { bucket, key, value, isAppend: value !== undefined && this.#isLast(bucket, key) };
    });
    const checksums = this.#storedChecksums() ?? (await this.#computeChecksums());
    await this.#updateChecksums(checksums, planned);
    if (await this.#commit(planned, checksums)) return;
    // An append fails only if another process wrote to the file. The writes must not be lost.
    await this.#commit(
      planned.map((write) => ({ ...write, isAppend: false })),
      undefined,
    );
    await this.ensureChecksums();
  }

  /** Adds the last write of each key, and subtracts the stored entry that it replaces. */
  async #updateChecksums(checksums: Checksums, writes: readonly PlannedWrite[]): Promise<void> {
    // An append is the first put of its key, and a deletion before it changes nothing. Appends are
    // therefore not recorded here, which keeps the common commit cheap.
    const laterKeys = new Map<BucketName, Set<string>>();
    let bytes = 0;
    for (const { bucket, key, value, isAppend } of writes.toReversed()) {
      const later = laterKeys.get(bucket);
      if (later?.has(keyToString(key)) === true) continue;
      if (!isAppend) laterKeys.set(bucket, (later ?? new Set<string>()).add(keyToString(key)));
      const old = isAppend ? undefined : getWithoutCopy(this.#bucket(bucket), key);
      if (old) checksums.remove(bucket, key, old);
      if (value) checksums.add(bucket, key, value);
      bytes += (old?.length ?? 0) + (value?.length ?? 0);
      if (bytes < sliceBytes) continue;
      bytes = 0;
      await new Promise(setImmediate);
    }
  }

  #checkMapCanGrow(writes: readonly BackendWrite[]): void {
    // The estimate allows for half-empty pages and for the pages that the commit copies.
    let endBytes = this.#sizeBytes + 2 ** 20;
    for (const { key, value } of writes) endBytes += 2 * (key.length + (value?.length ?? 0));
    if (endBytes < this.#mapBytes) return;
    this.#mapBytes = readStats(this.#root).mapSize;
    if (endBytes >= this.#mapBytes) requireAddressSpace(this.#path, 2 * endBytes);
  }

  /**
   * Appends keys that sort after all others of their bucket, which fills pages completely where an
   * insert leaves them half empty. Returns false if LMDB rejected an append.
   */
  async #commit(
    writes: readonly PlannedWrite[],
    checksums: Checksums | undefined,
  ): Promise<boolean> {
    const record = checksums?.encode(readStats(this.#root).lastTxnId + 1);
    const appends: Promise<boolean>[] = [];
    // A batch is one LMDB transaction, whose promise covers all unconditional writes. The B-tree
    // work and the fsync run on LMDB's own thread.
    const committed = this.#root.batch(() => {
      if (record) void this.#root.put(checksumsKey, record);
      for (const { bucket, key, value, isAppend } of writes) {
        const database = this.#bucket(bucket);
        if (value === undefined) void database.remove(key);
        else if (isAppend) appends.push(database.put(key, value, append));
        else void database.put(key, value);
      }
    });
    // Every promise needs a handler, because an unhandled rejection would end the process.
    const [, ...results] = await Promise.all([committed, ...appends]).catch(throwCommitError);
    // Reads in this same event-loop iteration must see the commit.
    this.#root.resetReadTxn();
    if (!this.#options.isTemporary) this.#sizeBytes = statSync(this.#path).size;
    if (checksums) this.#savedBytes = checksums.savedBytes;
    this.#updatePeak();
    return results.every(Boolean);
  }

  /** Also records the key. A deleted key still counts, which at worst prevents an append. */
  #isLast(bucket: string, key: Uint8Array): boolean {
    const last = this.#lastKeys.get(bucket) ?? this.#readLastKey(bucket);
    const isLast = last === undefined || Buffer.compare(key, last) > 0;
    this.#lastKeys.set(bucket, isLast ? key : last);
    return isLast;
  }

  #readLastKey(bucket: string): Uint8Array | undefined {
    const [last] = this.#bucket(bucket).getKeys({ reverse: true, limit: 1 });
    return last;
  }

  view(): BackendView {
    this.#root.resetReadTxn();
    const transaction = this.#root.useReadTransaction();
    const closing = new AbortController();
    const damaged = this.#damaged;
    const scanStored: BackendView['scan'] = (bucket, start) =>
      reportInvalidPages(this.#scanStored(bucket, start, transaction), damaged);
    const view: BackendView = {
      get: (bucket, key) => {
        const stored = this.#bucket(bucket).get(storedKey(key), { transaction });
        return stored && this.#decompress(bucket, stored);
      },
      scan: (bucket, start) => reportInvalidPages(this.scan(bucket, start, transaction), damaged),
      verify: async () => {
        closing.signal.throwIfAborted();
        const stored = Checksums.decode(this.#root.get(checksumsKey, { transaction }));
        const mismatch = stored?.findMismatch(
          await Checksums.compute({ scan: scanStored }, closing.signal),
        );
        if (mismatch !== undefined) throw damaged(mismatch);
      },
      close: () => {
        if (!this.#views.delete(view)) return;
        closing.abort();
        transaction.done();
        if (this.#views.size === 0) this.#whenViewsClosed?.();
      },
    };
    this.#views.add(view);
    return view;
  }

  /**
   * Copies the committed data to a new file without the free pages. Does not fsync it. LMDB refuses
   * if the pages in use and the free ones do not add up, and then leaves an incomplete file.
   */
  async copyTo(path: string): Promise<'copied' | 'has-leaked-pages'> {
    // LMDB rounds the copy's transaction ID up to an odd one, which would outdate the checksums.
    if (readStats(this.#root).lastTxnId % 2 === 0) await this.commit([], currentFormat);
    try {
      await this.#root.backup(path, true);
    } catch (error) {
      // This error of lmdb has no code.
      if (describeError(error).includes('MDB_INCOMPATIBLE')) return 'has-leaked-pages';
      throw error;
    }
    chmodSync(path, 0o600);
    return 'copied';
  }

  /** Returns the part of `sizeBytes` that is not in free pages. */
  bytesInUse(): number {
    const { free, pageSize } = readStats(this.#root);
    let pages = metaPages + countPages(free) + countPages(readStats(this.#root));
    for (const bucket of this.#buckets.values()) pages += countPages(readStats(bucket));
    return pages * pageSize + this.#savedBytes;
  }

  async close(): Promise<void> {
    if (this.#views.size > 0) {
      await new Promise<void>((resolve) => {
        this.#whenViewsClosed = resolve;
      });
    }
    await this.#root.close();
  }

  #bucket(name: string): Bucket {
    const bucket = this.#buckets.get(name);
    if (!bucket) throw new Error(`no bucket ${name}`);
    return bucket;
  }
}

async function compressWrites(writes: readonly BackendWrite[]): Promise<readonly BackendWrite[]> {
  const compressed = [...writes];
  let bytes = 0;
  for (const [at, { bucket, key, value }] of writes.entries()) {
    if (value === undefined) continue;
    const stored = compressValue(bucket, value);
    if (stored !== value) compressed[at] = { bucket, key, value: stored };
    bytes += value.length;
    if (bytes < sliceBytes) continue;
    bytes = 0;
    await new Promise(setImmediate);
  }
  return compressed;
}

/** The result is valid until the next read. */
function getWithoutCopy(bucket: Bucket, key: Uint8Array): Uint8Array | undefined {
  // This buffer is reused, and only its `length` property has the size of the value.
  const buffer = bucket.getBinaryFast(key);
  return buffer?.subarray(0, buffer.length);
}

/** These are MDB_PAGE_NOTFOUND and MDB_CORRUPTED. */
const invalidPageCodes: readonly unknown[] = [-30_797, -30_796];

function* reportInvalidPages(
  entries: Iterable<BucketEntry>,
  damaged: (reason: string) => Error,
): Iterable<BucketEntry> {
  try {
    yield* entries;
  } catch (error) {
    // Safe because lmdb throws only Error objects.
    const { code } = error as { readonly code?: unknown };
    throw invalidPageCodes.includes(code) ? damaged('a page is invalid') : error;
  }
}

async function throwCommitError(error: unknown): Promise<never> {
  // Safe because lmdb attaches the system error as a promise that rejects by the next iteration.
  const { commitError } = error as { readonly commitError?: Promise<never> };
  await Promise.race([commitError, new Promise(setImmediate)]);
  throw error;
}

// Safe because put() accepts these options, although lmdb declares them only for putSync().
const append = { append: true } as unknown as number;

const metaPages = 2;

interface TreeStats {
  readonly pageSize: number;
  readonly mapSize: number;
  readonly lastTxnId: number;
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
}

function readStats(database: Bucket): TreeStats & { readonly free: TreeStats } {
  // Safe because lmdb has returned these fields since 2.0, although it declares `{}`.
  return database.getStats() as TreeStats & { readonly free: TreeStats };
}

const countPages = ({ treeBranchPageCount, treeLeafPageCount, overflowPages }: TreeStats): number =>
  treeBranchPageCount + treeLeafPageCount + overflowPages;
