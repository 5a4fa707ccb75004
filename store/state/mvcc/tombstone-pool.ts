// The rows that deletes leave. Those of one revision go together when it is compacted, so they share memory: a delete of half
// a million keys would else leave as many buffers for the garbage collector to follow, and writes would wait for it.
import { Buffer } from 'node:buffer';
import { tombstoneHead } from '../codec.js';

const slabBytesMax = 64 << 10;

export class TombstoneRows {
  #slab = Buffer.alloc(0);
  #at = 0;

  /** Of a row: the deleted key alone, which its last bytes are. */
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

  /** What comes now is of another revision. */
  next(): void {
    if (this.#slab.length === 0) return;
    this.#slab = Buffer.alloc(0);
    this.#at = 0;
  }

  /** A single one takes what it needs, many get more and more at once. */
  #grow(size: number): void {
    const bytes = Math.max(size, Math.min(2 * this.#slab.length, slabBytesMax));
    this.#slab = Buffer.allocUnsafeSlow(bytes);
    this.#at = 0;
  }
}
