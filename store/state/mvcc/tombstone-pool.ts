// Allocates tombstone values from shared slabs. The tombstones of one revision are compacted
// together, so they can share memory. Otherwise, deleting half a million keys would create as many
// buffers, and garbage collection would delay writes.
import { Buffer } from 'node:buffer';
import { tombstoneHead } from '../codec.js';

const slabBytesMax = 64 << 10;

export class TombstoneRows {
  #slab = Buffer.alloc(0);
  #at = 0;

  /** Returns the encoded tombstone for `key`, which ends with the key's bytes. */
  value(key: string): Uint8Array {
    const head = tombstoneHead(key.length);
    const size = head.length + key.length;
    if (this.#at + size > this.#slab.length) this.#grow(size);
    const start = this.#at;
    this.#at += size;
    this.#slab.set(head, start);
    this.#slab.write(key, start + head.length, 'latin1');
    return this.#slab.subarray(start, this.#at);
  }

  /** Starts a new slab for the next revision. */
  next(): void {
    if (this.#slab.length === 0) return;
    this.#slab = Buffer.alloc(0);
    this.#at = 0;
  }

  /** Slabs start at the exact size needed and double up to the limit. */
  #grow(size: number): void {
    const bytes = Math.max(size, Math.min(2 * this.#slab.length, slabBytesMax));
    this.#slab = Buffer.allocUnsafeSlow(bytes);
    this.#at = 0;
  }
}
