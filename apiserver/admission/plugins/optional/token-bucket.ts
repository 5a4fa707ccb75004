// A token-bucket rate limiter per key, with capacity `burst` and refill rate `perSecond`. Beyond
// `maxKeys` keys, the least recently used bucket is evicted and starts full when it is next used.
import { createHash } from 'node:crypto';
import { LRUCache } from 'lru-cache';

export interface TokenBucketOptions {
  readonly perSecond: number;
  readonly burst: number;
  readonly maxKeys: number;
}

interface Bucket {
  readonly tokens: number;
  readonly updatedMs: number;
}

export class TokenBuckets {
  readonly #rate: TokenBucketOptions;
  readonly #buckets: LRUCache<string, Bucket>;

  constructor(rate: TokenBucketOptions) {
    this.#rate = rate;
    // The `max` option would allocate all entries in advance.
    this.#buckets = new LRUCache({ maxSize: rate.maxKeys, sizeCalculation: () => 1 });
  }

  /** Takes one token. Returns false if the key has exceeded its rate. */
  take(rawKey: string, nowMs: number): boolean {
    const key = hashIfLong(rawKey);
    const { perSecond, burst } = this.#rate;
    const { tokens, updatedMs } = this.#buckets.get(key) ?? { tokens: burst, updatedMs: nowMs };
    const available = Math.min(burst, tokens + (Math.max(0, nowMs - updatedMs) / 1000) * perSecond);
    const hasToken = available >= 1;
    this.#buckets.set(key, { tokens: hasToken ? available - 1 : available, updatedMs: nowMs });
    return hasToken;
  }
}

/** Hashes long keys, because a key can be as large as a request body. */
const hashIfLong = (key: string): string =>
  key.length < 200 ? key : createHash('sha256').update(key).digest('base64');
