// A backend whose `key` entries are read from a bbolt file on demand. Memory holds only their
// positions, and the entries that were written later.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import type { ByteSource } from '../backup/byte-source.ts';
import { BackupRejectedError } from '../backup/errors.ts';
import {
  memoryBackend,
  type BucketName,
  type BucketEntry,
  type Backend,
  type BackendView,
  type BackendWrite,
} from '../backend/backend.ts';

/** The first byte of an entry in memory says whether a position or a value follows. */
const entryType = { position: 0, value: 1 } as const;
const offsetBytes = 6;
const lengthBytes = 4;

export class BboltBackend implements Backend {
  readonly volatile = true;
  /**
   * The entries given to `addKeyEntry` must be read through this source, which notes their
   * positions.
   */
  readonly source: ByteSource;
  readonly #file: ByteSource;
  readonly #opened: fs.Stats;
  readonly #memory = memoryBackend();
  /** The file offset of each buffer that `source` returned. `openFile` never shares a buffer. */
  readonly #offsets = new WeakMap<ArrayBufferLike, number>();
  #isChecked = false;

  constructor(file: ByteSource) {
    this.#file = file;
    this.#opened = fs.statSync(file.path);
    this.source = {
      ...file,
      read: (offset, length) => {
        const bytes = file.read(offset, length);
        this.#offsets.set(bytes.buffer, offset);
        return bytes;
      },
    };
  }

  addKeyEntry({ key, value }: BucketEntry): void {
    const start = this.#offsets.get(value.buffer);
    assert(start !== undefined, 'the entry was read from another source');
    const position = Buffer.allocUnsafe(1 + offsetBytes + lengthBytes);
    position[0] = entryType.position;
    position.writeUIntLE(start + value.byteOffset, 1, offsetBytes);
    position.writeUInt32LE(value.length, 1 + offsetBytes);
    // The memory backend commits synchronously.
    void this.#memory.commit([{ bucket: 'key', key, value: position }]);
  }

  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
    const value = this.#memory.get(bucket, key);
    return value && this.#resolve(bucket, value);
  }

  *scan(bucket: BucketName, start?: Uint8Array): Iterable<BucketEntry> {
    for (const { key, value } of this.#memory.scan(bucket, start))
      yield { key, value: this.#resolve(bucket, value) };
  }

  commit(writes: readonly BackendWrite[]): Promise<void> {
    return this.#memory.commit(
      writes.map((write) =>
        write.bucket === 'key' && write.value !== undefined
          ? { ...write, value: Buffer.concat([Uint8Array.of(entryType.value), write.value]) }
          : write,
      ),
    );
  }

  /** The keys do not change while they are served, so the backend is its own view. */
  view(): BackendView {
    return { get: this.get.bind(this), scan: this.scan.bind(this), close: () => undefined };
  }

  fileBytes(): number {
    return this.#file.sizeBytes;
  }

  bytesInUse(): number {
    return this.#file.sizeBytes;
  }

  defragment(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    this.#file.close();
    return Promise.resolve();
  }

  #resolve(bucket: BucketName, value: Uint8Array): Uint8Array {
    if (bucket !== 'key') return value;
    if (value[0] === entryType.value) return value.subarray(1);
    this.#requireUnchanged();
    const position = Buffer.from(value.buffer, value.byteOffset + 1, value.length - 1);
    return this.#file.read(position.readUIntLE(0, offsetBytes), position.readUInt32LE(offsetBytes));
  }

  /**
   * The positions are wrong once an etcd has started on the file. A file that was deleted or
   * replaced stays readable through its descriptor. One check covers a synchronous run of reads.
   */
  #requireUnchanged(): void {
    if (this.#isChecked) return;
    const { path } = this.#file;
    const now = fs.statSync(path, { throwIfNoEntry: false });
    if (now?.ino === this.#opened.ino && now.mtimeMs !== this.#opened.mtimeMs)
      throw new BackupRejectedError(`${path} has changed since it was opened; open it again`);
    this.#isChecked = true;
    void Promise.resolve().then(() => {
      this.#isChecked = false;
    });
  }
}
