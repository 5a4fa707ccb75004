// The on-disk backend, in one LMDB file. Defragmentation replaces the file with a compacted copy,
// because LMDB cannot compact in place. Reads continue and views stay valid during it, while
// commits wait. After a crash at any step, the database is either the old file or the copy, and
// both hold the same data. Defragmentation also converts a database of an earlier format.
import { join } from 'node:path';
import { DatabaseFiles, nodeFileSteps, type FileSteps } from './database-files.ts';
import { lmdbOpener, type LmdbFile, type LmdbFileOptions } from './lmdb-file.ts';
import { syncPath } from '../../runtime/files/sync-path.ts';
import { ensureDirectory } from '../data-dir.ts';
import { checkBackendFile, clearUnfinishedFile, repairMetaPage } from './file-check.ts';
import {
  bucketNames,
  commitFailure,
  type BucketName,
  type BucketEntry,
  type Backend,
  type BackendView,
  type BackendWrite,
  type Outline,
} from './backend.ts';
import { currentFormat, type FormatVersion, type StorageFormat } from './storage-format.ts';

export interface LmdbOptions extends Pick<LmdbFileOptions, 'onLostValue'> {
  /** Whether a commit waits for fsync. Defaults to true. */
  readonly waitsForDisk?: boolean;
  /** Whether this is a copy for reading, which may be deleted while open. Defaults to false. */
  readonly isTemporary?: boolean;
  /** Skips the check for damage, which blocks the event loop. Defaults to false. */
  readonly skipsCheck?: boolean;
  /** Called after a damaged meta page was replaced. */
  readonly onRepair?: (path: string) => void;
  readonly files?: FileSteps;
  /** The format of the member's directory. Defaults to that of a new one. */
  readonly format?: StorageFormat | undefined;
}

/** Opens or creates the database in `dir`. The caller must hold the data directory's lock. */
export async function openLmdbBackend(
  dir: string,
  options: LmdbOptions = {},
): Promise<LmdbBackend> {
  const files = options.files ?? nodeFileSteps;
  ensureDirectory(dir);
  // An interrupted defragmentation leaves its copy behind.
  files.remove(join(dir, copyName));
  files.remove(join(dir, `${copyName}-lock`));
  const path = new DatabaseFiles(dir, files).prepare();
  clearUnfinishedFile(path);
  const checksums = options.skipsCheck === true ? undefined : checkBackendFile(path);
  if (repairMetaPage(path)) options.onRepair?.(path);
  const { waitsForDisk = true, isTemporary = false, onLostValue } = options;
  const damage: DamageRecord = {};
  const onDamage = (error: Error): void => {
    damage.first ??= error;
  };
  const open = await lmdbOpener({ waitsForDisk, isTemporary, onDamage, onLostValue });
  const file = open(path);
  try {
    await file.created();
    if (!isTemporary) await file.ensureChecksums(checksums);
    if (waitsForDisk) syncPath(dir);
  } catch (error) {
    await file.close();
    throw commitFailure(error);
  }
  return new LmdbBackend(dir, file, { open, files, damage, format: options.format });
}

interface DamageRecord {
  first?: Error;
}

interface LmdbBackendDeps {
  readonly open: (path: string) => LmdbFile;
  readonly files: FileSteps;
  /** The files that `open` returns report their damage here. */
  readonly damage: DamageRecord;
  readonly format: StorageFormat | undefined;
}

const copyName = 'db.defrag';

export class LmdbBackend implements Backend {
  readonly volatile = false;
  readonly #damage: DamageRecord;
  readonly #format: StorageFormat | undefined;
  readonly #dir: string;
  readonly #open: (path: string) => LmdbFile;
  readonly #files: FileSteps;
  readonly #databaseFiles: DatabaseFiles;
  #file: LmdbFile;
  /** The tail of the queue that serializes commits and defragmentations. */
  #last: Promise<unknown> = Promise.resolve();
  /** The pending closes of replaced files, which wait for their views. */
  readonly #retired = new Set<Promise<void>>();
  #failure: { readonly cause: unknown } | undefined;

  constructor(dir: string, file: LmdbFile, { open, files, damage, format }: LmdbBackendDeps) {
    this.#damage = damage;
    this.#format = format;
    this.#dir = dir;
    this.#file = file;
    this.#open = open;
    this.#files = files;
    this.#databaseFiles = new DatabaseFiles(dir, files);
  }

  get damage(): Error | undefined {
    return this.#damage.first;
  }

  get #formatVersion(): FormatVersion {
    return this.#format?.formatVersion ?? currentFormat;
  }

  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
    return this.#file.get(bucket, key);
  }

  scan(bucket: BucketName, start?: Uint8Array): Iterable<BucketEntry> {
    return this.#file.scan(bucket, start);
  }

  scanOutlines(start: Uint8Array): Iterable<Outline> {
    return this.#file.scanOutlines(start);
  }

  commit(writes: readonly BackendWrite[]): Promise<void> {
    return this.#enqueue(() => this.#file.commit(writes, this.#formatVersion));
  }

  view(): BackendView {
    return this.#file.view();
  }

  fileBytes(): number {
    return this.#file.sizeBytes;
  }

  bytesInUse(): number {
    return this.#file.bytesInUse();
  }

  defragment(erases = false): Promise<void> {
    return this.#enqueue(async () => {
      const copy = join(this.#dir, copyName);
      let path: string;
      try {
        this.#files.remove(copy);
        const isConversion = this.#formatVersion !== currentFormat;
        if (isConversion || erases || (await this.#file.copyTo(copy)) === 'has-leaked-pages')
          await this.#copyEntriesTo(copy);
        this.#files.sync(copy);
        // This comes as late as possible, so that a failed copy leaves a rollback possible.
        if (isConversion) await this.#format?.upgradeFormat();
        path = this.#databaseFiles.replace(copy);
      } catch (error) {
        // The old file is unchanged and stays in use.
        this.#files.remove(copy);
        throw error;
      }
      this.#switchTo(path);
    });
  }

  /**
   * Prepares for the file to be replaced by a snapshot. Resolves when no commit or defragmentation
   * is running, and rejects later ones. Reads continue until `close`.
   */
  retire(): Promise<void> {
    return this.#enqueue(() => {
      this.#failure = { cause: new Error('a snapshot replaced the database file') };
      return Promise.resolve();
    });
  }

  async close(): Promise<void> {
    await this.#last.catch(() => undefined);
    await Promise.all([this.#file.close(), ...this.#retired]);
    this.#databaseFiles.removeSuperseded();
  }

  /** This is slower than LMDB's copy of whole pages, but compresses, and drops a leaked page. */
  async #copyEntriesTo(path: string): Promise<void> {
    this.#files.remove(path);
    const copy = this.#open(path);
    const view = this.view();
    try {
      await copy.created();
      for (const writes of readInBatches(view)) await copy.commit(writes, currentFormat);
      // The copy has computed new checksums, which would hide any damage.
      await view.verify?.();
    } finally {
      view.close();
      await copy.close();
      this.#files.remove(`${path}-lock`);
    }
  }

  /** The copy is already the database, so a failure here must stop all further commits. */
  #switchTo(path: string): void {
    try {
      this.#databaseFiles.finishReplace(path);
      const old = this.#file;
      this.#file = this.#open(path);
      const closing = old
        .close()
        .then(() => void this.#databaseFiles.removeSuperseded())
        // A file that could not be deleted only takes up space until the next start.
        .catch(() => undefined)
        .finally(() => this.#retired.delete(closing));
      this.#retired.add(closing);
    } catch (error) {
      this.#failure = { cause: error };
      throw error;
    }
  }

  #enqueue<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#last.then(() => {
      if (this.#failure) throw new Error('the database file is not writable', this.#failure);
      return task();
    });
    this.#last = result.catch(() => undefined);
    return result;
  }
}

/** Preparing a commit of this size blocks the event loop only briefly. */
const maxBatch = { entries: 2_000, bytes: 4 << 20 } as const;

function* readInBatches(view: BackendView): Iterable<readonly BackendWrite[]> {
  let batch: BackendWrite[] = [];
  let bytes = 0;
  for (const bucket of bucketNames) {
    for (const { key, value } of view.scan(bucket)) {
      batch.push({ bucket, key: Uint8Array.from(key), value });
      bytes += value.length;
      if (batch.length < maxBatch.entries && bytes < maxBatch.bytes) continue;
      yield batch;
      batch = [];
      bytes = 0;
    }
  }
  yield batch;
}
