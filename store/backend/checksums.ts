// Checksums of the database's content, because LMDB has none. A bucket's checksum is the sum of the
// CRC-32 of each entry's key and value, modulo 2^32, so a commit updates it without reading the
// other entries. The checksums cover the stored bytes, so a check decompresses nothing. The bytes
// that compression saves are summed up and checked in the same way.
//
// Every commit stores the checksums and its LMDB transaction ID in one record outside the buckets,
// which backups and hashes therefore do not contain. A file may have no record, or one that is older
// than its last commit, if a release without checksums wrote to it. Such a record says nothing.
import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';
import { bucketNames, encodeCounter, type BackendView, type BucketName } from './backend.ts';
import { bytesSavedBy } from './compressed-value.ts';

/** The record's key in LMDB's main tree. */
export const checksumsKey = Buffer.from('checksums');

/**
 * The record has the transaction ID, the sums in the order of `bucketNames`, and the saved bytes.
 * Releases before format 3 ignore the last field, and write a record without it.
 */
const transactionBytes = 8;
const sumBytes = 4;
const savedBytesOffset = transactionBytes + bucketNames.length * sumBytes;
const savedFieldBytes = 6;
const recordBytes = savedBytesOffset + savedFieldBytes;
const offsetOf = (index: number): number => transactionBytes + index * sumBytes;

function entryChecksum(key: Uint8Array, value: Uint8Array): number {
  // zlib returns 0 instead of the initial value for an empty array that has no memory.
  return value.length === 0 ? crc32(key) : crc32(value, crc32(key));
}

export class Checksums {
  readonly #sums = new Uint32Array(bucketNames.length);
  #savedBytes = 0;

  /** Returns undefined if there is no record, or if it is older than the file's `transaction`. */
  static decode(record: Uint8Array | undefined, transaction = 0): Checksums | undefined {
    if (record === undefined) return undefined;
    const written = record.subarray(0, transactionBytes);
    if (Buffer.compare(written, encodeCounter(transaction)) < 0) return undefined;
    const checksums = new Checksums();
    const padded = Buffer.concat([record], recordBytes);
    checksums.#sums.set(bucketNames.map((_name, index) => padded.readUInt32BE(offsetOf(index))));
    checksums.#savedBytes = padded.readIntBE(savedBytesOffset, savedFieldBytes);
    return checksums;
  }

  /** Reads every entry incrementally. Rejects if `signal` aborts, after which nothing is read. */
  static async compute(view: Pick<BackendView, 'scan'>, signal?: AbortSignal): Promise<Checksums> {
    const checksums = new Checksums();
    for (const bucket of bucketNames) {
      let next: Uint8Array | undefined = new Uint8Array(0);
      while (next !== undefined) {
        signal?.throwIfAborted();
        const start: Uint8Array = next;
        next = undefined;
        let pause: Promise<void> | undefined;
        // No cursor stays open during a pause, in which the view can be closed.
        for (const { key, value } of view.scan(bucket, start)) {
          if (pause) {
            next = Uint8Array.from(key);
            break;
          }
          checksums.add(bucket, key, value);
          pause = yieldBeforeItem(value.length);
        }
        await pause;
      }
    }
    return checksums;
  }

  /** How much larger the values would be without compression. */
  get savedBytes(): number {
    return this.#savedBytes;
  }

  add(bucket: BucketName, key: Uint8Array, stored: Uint8Array): void {
    this.#change(bucket, entryChecksum(key, stored), bytesSavedBy(bucket, stored));
  }

  remove(bucket: BucketName, key: Uint8Array, stored: Uint8Array): void {
    this.#change(bucket, -entryChecksum(key, stored), -bytesSavedBy(bucket, stored));
  }

  encode(transaction: number): Uint8Array {
    const record = Buffer.concat([encodeCounter(transaction)], recordBytes);
    for (const [index, sum] of this.#sums.entries()) record.writeUInt32BE(sum, offsetOf(index));
    record.writeIntBE(this.#savedBytes, savedBytesOffset, savedFieldBytes);
    return record;
  }

  /** Describes the first difference, if there is one. */
  findMismatch(other: Checksums): string | undefined {
    const bucket = bucketNames.find((_name, index) => this.#sums[index] !== other.#sums[index]);
    if (bucket !== undefined) return `the checksum of bucket "${bucket}" is wrong`;
    return this.#savedBytes === other.#savedBytes ? undefined : 'its uncompressed size is wrong';
  }

  #change(bucket: BucketName, checksum: number, savedBytes: number): void {
    const index = bucketNames.indexOf(bucket);
    this.#sums[index] = (this.#sums[index] ?? 0) + checksum;
    this.#savedBytes += savedBytes;
  }
}
