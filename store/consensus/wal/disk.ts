// The file operations that the WAL needs, within one directory. `nodeDisk` is the real
// implementation; the simulation provides one with seeded crashes and torn writes. Everything
// except fdatasync is synchronous, because a WAL write is a single pwrite to the page cache.
import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { syncPath } from '../../../runtime/sync-path.js';

export interface LogFile {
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

export interface LogDisk {
  /** Returns the path to use in error messages. */
  path(name: string): string;
  list(): string[];
  /** Creates a sparse, zero-filled file of `sizeBytes`, so that writes do not change its size. */
  create(name: string, sizeBytes: number): LogFile;
  open(name: string): LogFile;
  rename(from: string, to: string): void;
  remove(name: string): void;
  /** Makes file creations, renames and removals durable. */
  syncFolder(): void;
  /** Returns 32 random bits that clients cannot predict. */
  draw(): number;
}

/** Wraps each fdatasync, for example to measure its duration. */
type Around = (sync: () => Promise<void>) => Promise<void>;

class NodeFile implements LogFile {
  readonly #fd: number;
  readonly #around: Around;
  #sizeBytes: number;

  constructor(fd: number, sizeBytes: number, around: Around) {
    this.#fd = fd;
    this.#around = around;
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
    let done = 0;
    while (done < bytes.length) {
      done += fs.writeSync(this.#fd, bytes, done, bytes.length - done, offset + done);
    }
    this.#sizeBytes = Math.max(this.#sizeBytes, offset + bytes.length);
  }

  zeroFrom(offset: number): void {
    fs.ftruncateSync(this.#fd, offset);
    fs.ftruncateSync(this.#fd, this.#sizeBytes);
  }

  sync(): Promise<void> {
    return this.#around(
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
export function nodeDisk(folder: string, around: Around = (sync) => sync()): LogDisk {
  if (fs.mkdirSync(folder, { recursive: true, mode: 0o700 }) !== undefined) {
    syncPath(join(folder, '..'));
  }
  return {
    path: (name) => join(folder, name),
    list: () => fs.readdirSync(folder).sort(),
    create(name, sizeBytes) {
      const fd = fs.openSync(join(folder, name), 'w+', 0o600);
      fs.ftruncateSync(fd, sizeBytes);
      return new NodeFile(fd, sizeBytes, around);
    },
    open(name) {
      const fd = fs.openSync(join(folder, name), 'r+');
      return new NodeFile(fd, fs.fstatSync(fd).size, around);
    },
    rename: (from, to) => {
      fs.renameSync(join(folder, from), join(folder, to));
    },
    remove: (name) => {
      fs.rmSync(join(folder, name));
    },
    syncFolder: () => {
      syncPath(folder);
    },
    draw: () => randomBytes(4).readUInt32LE(),
  };
}
