// A token-bucket rate limiter per key, with capacity `burst` and refill rate `perSecond`. Beyond
// `maxKeys` keys, the least recently used bucket is evicted and starts full when it is next used.
import { createHash } from 'node:crypto';

export interface Rate {
  readonly perSecond: number;
  readonly burst: number;
  readonly keysMax: number;
}

interface Bucket {
  readonly left: number;
  readonly atMs: number;
}

export class TokenBuckets {
  readonly #rate: Rate;
  readonly #buckets = new Map<string, Bucket>();

  constructor(rate: Rate) {
    this.#rate = rate;
  }

  /** Takes one token. Returns false if the key has exceeded its rate. */
  take(asked: string, nowMs: number): boolean {
    const key = shortened(asked);
    const { perSecond, burst, keysMax } = this.#rate;
    const { left, atMs } = this.#buckets.get(key) ?? { left: burst, atMs: nowMs };
    const filled = Math.min(burst, left + (Math.max(0, nowMs - atMs) / 1000) * perSecond);
    const isLeft = filled >= 1;
    this.#buckets.delete(key); // Reinsert to keep the map in LRU order.
    this.#buckets.set(key, { left: isLeft ? filled - 1 : filled, atMs: nowMs });
    const [oldest] = this.#buckets.keys();
    if (this.#buckets.size > keysMax && oldest !== undefined) this.#buckets.delete(oldest);
    return isLeft;
  }
}

/** Hashes long keys, because a key can be as large as a request body. */
const shortened = (key: string): string =>
  key.length < 200 ? key : createHash('sha256').update(key).digest('base64');
