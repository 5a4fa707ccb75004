// Keeps scheduled snapshots from taking the disk space of the store, which stops at its first
// failed write. A snapshot must leave space for a second database, which a defragmentation or a
// recovery needs, and a reserve. When that space runs short, the member deletes its older snapshots.
import { statfsSync, statSync, type StatsFs } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { formatBytes } from '../../runtime/text/format-bytes.ts';
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import type { SnapshotDirectory, SnapshotFile } from './snapshot-directory.ts';

/** The space for the store's next writes, or a tenth of a small disk. */
const maxReservedBytes = 64 * 2 ** 20;
/** The free space is checked again before a store at this speed could have used it. */
const maxWrittenBytesPerMs = 2 ** 20;
const minCheckDelayMs = 20;
const maxCheckDelayMs = 1000;

export interface SnapshotSpaceDeps {
  readonly directory: SnapshotDirectory;
  readonly dataDir: string;
  readonly onDeleted: (path: string) => void;
  readonly onFailed: (error: unknown) => void;
}

export class SnapshotSpace {
  readonly #deps: SnapshotSpaceDeps;
  /** The size of the member's newest snapshot, when it was last looked up. */
  #snapshotBytes = 0;
  #hasOlderFiles = false;

  constructor(deps: SnapshotSpaceDeps) {
    this.#deps = deps;
  }

  /** @throws Error if a new snapshot would leave too little for the store. */
  check(sizeBytes: number): void {
    const { directory, dataDir } = this.#deps;
    if (!this.#sharesDisk()) return;
    const disk = statfsSync(dataDir);
    if (isShort(disk, 2 * sizeBytes))
      throw new Error(
        `${directory.path} has ${freeBytesOf(disk)} bytes free, but the snapshot needs ${sizeBytes} and must leave ${sizeBytes + reservedBytesOf(disk)} for the store; ` +
          'free some space, or put --snapshot-dir on another disk',
      );
  }

  /** Deletes the member's oldest snapshots while the store lacks space, but never the newest. */
  release(): void {
    const { directory, dataDir, onDeleted, onFailed } = this.#deps;
    this.#hasOlderFiles = false;
    try {
      if (!this.#sharesDisk()) return;
      const files = directory.listOwn();
      this.#snapshotBytes = sizeOf(files.slice(-1));
      if (isShort(statfsSync(dataDir), 0))
        directory.removeUnlabeledFiles(({ isPartial }) => isPartial);
      for (const file of files.slice(0, -1)) {
        this.#hasOlderFiles = !isShort(statfsSync(dataDir), this.#snapshotBytes);
        if (this.#hasOlderFiles) return;
        directory.remove(file);
        onDeleted(file.path);
      }
    } catch (error) {
      onFailed(error);
    }
  }

  /** Calls `release` whenever the space is short, until the signal aborts. */
  async monitor(clock: Clock, signal: AbortSignal): Promise<void> {
    this.release();
    while (!signal.aborted) {
      // A disk that hangs must not block the event loop. The store reports one that fails.
      const disk = await statfs(this.#deps.dataDir).catch(() => undefined);
      await sleep(clock, disk ? this.#releaseIfShort(disk, signal) : maxCheckDelayMs, signal);
    }
  }

  /** Returns the delay before the next check. */
  #releaseIfShort(disk: StatsFs, signal: AbortSignal): number {
    if (!signal.aborted && isShort(disk, this.#snapshotBytes)) this.release();
    if (!this.#hasOlderFiles) return maxCheckDelayMs;
    const untilFullMs = freeBytesOf(disk) / maxWrittenBytesPerMs;
    return Math.min(Math.max(untilFullMs, minCheckDelayMs), maxCheckDelayMs);
  }

  /** If the store has failed on a full disk that holds snapshots, returns an error that names them. */
  explain(error: unknown): unknown {
    if (!isDiskFullError(error) || !this.#sharesDisk()) return error;
    const { directory } = this.#deps;
    const files = directory.list();
    if (files.length === 0) return error;
    const held = files.length === 1 ? '1 snapshot holds' : `${files.length} snapshots hold`;
    return new Error(
      `${errorMessage(error)}; ${held} ${formatBytes(sizeOf(files))} of this disk in ${directory.path}. ` +
        'Move the snapshots to another disk, or free other space, and start again',
      { cause: error },
    );
  }

  #sharesDisk(): boolean {
    try {
      return statSync(this.#deps.directory.path).dev === statSync(this.#deps.dataDir).dev;
    } catch {
      return false; // A directory that cannot be reached has no file to delete or to name.
    }
  }
}

/** @throws Error if a second database of this size would leave too little for the store's writes. */
export function requireFreeSpace(dataDir: string, sizeBytes: number): void {
  const disk = statfsSync(dataDir);
  if (isShort(disk, sizeBytes))
    throw new Error(
      `${dataDir} has ${formatBytes(freeBytesOf(disk))} free, but a copy of the database needs ${formatBytes(sizeBytes + reservedBytesOf(disk))}; free some space`,
    );
}

const freeBytesOf = ({ bavail, bsize }: StatsFs): number => bavail * bsize;

const reservedBytesOf = ({ blocks, bsize }: StatsFs): number =>
  Math.min(maxReservedBytes, Math.floor((blocks * bsize) / 10));

/** A file system that does not know its size reports no blocks. */
const isShort = (disk: StatsFs, neededBytes: number): boolean =>
  disk.blocks > 0 && freeBytesOf(disk) < neededBytes + reservedBytesOf(disk);

const sizeOf = (files: readonly SnapshotFile[]): number =>
  files.reduce((sum, { path }) => sum + (statSync(path, { throwIfNoEntry: false })?.size ?? 0), 0);

/** Node.js gives the name of the system's error, and LMDB only its text. */
function isDiskFullError(error: unknown): boolean {
  if (typeof error !== 'object' || error === null) return false;
  // Safe because both properties are optional. Under Jest, `instanceof` misses errors of Node.js.
  const { message = '', cause } = error as Partial<Error>;
  return /ENOSPC|no space left/i.test(message) || isDiskFullError(cause);
}
