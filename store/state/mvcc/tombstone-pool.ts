// Allocates tombstone values from shared slabs. The tombstones of one revision are compacted
// together, so they can share memory. Otherwise, deleting half a million keys would create as many
// buffers, and garbage collection would delay writes.
import { Buffer } from 'node:buffer';
import { tombstonePrefix } from '../codec.ts';

const maxSlabBytes = 64 << 10;

export class TombstonePool {
  #slab = Buffer.alloc(0);
  #offset = 0;

  /** Returns the encoded tombstone for `key`, which ends with the key's bytes. */
  value(key: string): Uint8Array {
    const prefix = tombstonePrefix(key.length);
    const size = prefix.length + key.length;
    if (this.#offset + size > this.#slab.length) this.#grow(size);
    const start = this.#offset;
    this.#offset += size;
    this.#slab.set(prefix, start);
    this.#slab.write(key, start + prefix.length, 'latin1');
    return this.#slab.subarray(start, this.#offset);
  }

  /** Starts a new slab for the next revision. */
  nextRevision(): void {
    if (this.#slab.length === 0) return;
    this.#slab = Buffer.alloc(0);
    this.#offset = 0;
  }

  /** Slabs start at the exact size needed and double up to the limit. */
  #grow(size: number): void {
    const bytes = Math.max(size, Math.min(2 * this.#slab.length, maxSlabBytes));
    this.#slab = Buffer.allocUnsafeSlow(bytes);
    this.#offset = 0;
  }
}
