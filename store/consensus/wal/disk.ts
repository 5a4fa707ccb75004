// The file operations that the WAL needs, within one directory. `nodeDisk` is the real
// implementation; the simulation provides one with seeded crashes and torn writes. Everything
// except fdatasync is synchronous, because a WAL write is a single pwrite to the page cache.
import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { syncPath } from '../../../runtime/files/sync-path.ts';

export interface WalFile {
  readonly sizeBytes: number;
  /** Returns fewer than `length` bytes only at the end of the file. */
  read(offset: number, length: number): Uint8Array;
  write(offset: number, bytes: Uint8Array): void;
  /** Truncates the file at `offset` and extends it to its old size, so the rest reads as zeros. */
  zeroFrom(offset: number): void;
  /**
   * Calls fdatasync. A failure must not be retried: the kernel may have dropped the dirty pages.
   */
  sync(): Promise<void>;
  syncNow(): void;
  close(): void;
}

export interface WalDisk {
  /** Returns the path to use in error messages. */
  path(name: string): string;
  list(): string[];
  /**
   * Creates a sparse, zero-filled file of `sizeBytes`, because writing within a file is faster than
   * growing it.
   */
  create(name: string, sizeBytes: number): WalFile;
  open(name: string): WalFile;
  rename(from: string, to: string): void;
  remove(name: string): void;
  /** Makes file creations, renames and removals durable. */
  syncDir(): void;
  /** Returns 32 random bits that clients cannot predict. */
  randomUint32(): number;
}

/** Wraps each fdatasync, for example to measure its duration. */
export type SyncWrapper = (sync: () => Promise<void>) => Promise<void>;

/**
 * Syncing a write to a hole also syncs the file system's journal, which takes longer than the data.
 * A small write therefore allocates the blocks of the following ones, by writing zeros.
 */
const preallocatedBytes = 128 << 10;
const maxSmallWriteBytes = 8 << 10;

class NodeFile implements WalFile {
  readonly #fd: number;
  readonly #wrapSync: SyncWrapper;
  #sizeBytes: number;
  /** Nothing has been written at or after this offset. */
  #holeOffset: number;

  constructor(fd: number, sizeBytes: number, holeOffset: number, wrapSync: SyncWrapper) {
    this.#holeOffset = holeOffset;
    this.#fd = fd;
    this.#wrapSync = wrapSync;
    this.#sizeBytes = sizeBytes;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  read(offset: number, length: number): Uint8Array {
    const buffer = Buffer.allocUnsafe(Math.max(0, Math.min(length, this.#sizeBytes - offset)));
    let filled = 0;
    while (filled < buffer.length) {
      const count = fs.readSync(this.#fd, buffer, filled, buffer.length - filled, offset + filled);
      if (count === 0) break;
      filled += count;
    }
    return buffer.subarray(0, filled);
  }

  write(offset: number, bytes: Uint8Array): void {
    const end = offset + bytes.length;
    const isInHole = end > this.#holeOffset;
    this.#write(offset, bytes);
    if (isInHole && bytes.length <= maxSmallWriteBytes)
      this.#write(end, Buffer.alloc(Math.min(preallocatedBytes, this.#sizeBytes - end)));
  }

  #write(offset: number, bytes: Uint8Array): void {
    let done = 0;
    while (done < bytes.length) {
      done += fs.writeSync(this.#fd, bytes, done, bytes.length - done, offset + done);
    }
    this.#sizeBytes = Math.max(this.#sizeBytes, offset + bytes.length);
    this.#holeOffset = Math.max(this.#holeOffset, offset + bytes.length);
  }

  zeroFrom(offset: number): void {
    fs.ftruncateSync(this.#fd, offset);
    fs.ftruncateSync(this.#fd, this.#sizeBytes);
  }

  sync(): Promise<void> {
    return this.#wrapSync(
      () =>
        new Promise((resolve, reject) => {
          fs.fdatasync(this.#fd, (error) => {
            if (error) reject(error);
            else resolve();
          });
        }),
    );
  }

  syncNow(): void {
    fs.fsyncSync(this.#fd);
  }

  close(): void {
    fs.closeSync(this.#fd);
  }
}

/** Returns a disk backed by files in `dir`, which is created durably if it is missing. */
export function nodeDisk(dir: string, wrapSync: SyncWrapper = (sync) => sync()): WalDisk {
  if (fs.mkdirSync(dir, { recursive: true, mode: 0o700 }) !== undefined) {
    syncPath(join(dir, '..'));
  }
  return {
    path: (name) => join(dir, name),
    list: () => fs.readdirSync(dir).sort(),
    create(name, sizeBytes) {
      const fd = fs.openSync(join(dir, name), 'w+', 0o600);
      fs.ftruncateSync(fd, sizeBytes);
      return new NodeFile(fd, sizeBytes, 0, wrapSync);
    },
    open(name) {
      const fd = fs.openSync(join(dir, name), 'r+');
      // The unwritten part of an existing file is unknown, so no blocks are preallocated in it.
      return new NodeFile(fd, fs.fstatSync(fd).size, Infinity, wrapSync);
    },
    rename: (from, to) => {
      fs.renameSync(join(dir, from), join(dir, to));
    },
    remove: (name) => {
      fs.rmSync(join(dir, name));
    },
    syncDir: () => {
      syncPath(dir);
    },
    randomUint32: () => randomBytes(4).readUInt32LE(),
  };
}
