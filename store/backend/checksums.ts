// Checksums of the database's content, because LMDB has none. A bucket's checksum is the sum of the
// CRC-32 of each entry's key and value, modulo 2^32, so a commit updates it without reading the
// other entries.
//
// Every commit stores the checksums and its LMDB transaction ID in one record outside the buckets,
// which backups and hashes therefore do not contain. A file may have no record, or one that is older
// than its last commit, if a release without checksums wrote to it. Such a record says nothing.
import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.js';
import { bucketNames, encodeCounter, type BackendView, type BucketName } from './backend.js';

/** The record's key in LMDB's main tree. */
export const checksumsKey = Buffer.from('checksums');

/** The record is the transaction ID, followed by the sums in the order of `bucketNames`. */
const transactionBytes = 8;
const sumBytes = 4;
const offsetOf = (bucket: BucketName): number => bucketNames.indexOf(bucket) * sumBytes;

export function entryChecksum(key: Uint8Array, value: Uint8Array): number {
  // zlib returns 0 instead of the initial value for an empty array that has no memory.
  return value.length === 0 ? crc32(key) : crc32(value, crc32(key));
}

export class Checksums {
  readonly #sums = Buffer.alloc(bucketNames.length * sumBytes);

  /** Returns undefined if there is no record, or if it is older than the file's `transaction`. */
  static decode(record: Uint8Array | undefined, transaction = 0): Checksums | undefined {
    if (record === undefined) return undefined;
    const written = record.subarray(0, transactionBytes);
    if (Buffer.compare(written, encodeCounter(transaction)) < 0) return undefined;
    const checksums = new Checksums();
    Buffer.from(record.subarray(transactionBytes)).copy(checksums.#sums);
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
          checksums.add(bucket, entryChecksum(key, value));
          pause = yieldBeforeItem(value.length);
        }
        await pause;
      }
    }
    return checksums;
  }

  /** @param change is negative for a removed entry. */
  add(bucket: BucketName, change: number): void {
    this.#sums.writeUInt32BE((this.#sumOf(bucket) + change) >>> 0, offsetOf(bucket));
  }

  encode(transaction: number): Uint8Array {
    return Buffer.concat([encodeCounter(transaction), this.#sums]);
  }

  /** Describes the first difference, if there is one. */
  findMismatch(other: Checksums): string | undefined {
    const bucket = bucketNames.find((name) => this.#sumOf(name) !== other.#sumOf(name));
    return bucket && `the checksum of bucket "${bucket}" is wrong`;
  }

  #sumOf(bucket: BucketName): number {
    return this.#sums.readUInt32BE(offsetOf(bucket));
  }
}
