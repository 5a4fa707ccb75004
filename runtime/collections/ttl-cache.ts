// The lru-cache settings for expensive lookups, such as token authentication and webhook responses.
import { LRUCache } from 'lru-cache';
import type { Clock } from '../time/clock.ts';

const maxBytes = 8 * 1024 * 1024;
/** Larger entries are not cached, because a client could use them to evict all others. */
const maxEntryBytes = 256 * 1024;
const entryOverheadBytes = 512;

export class TtlCache<Value extends object | string> extends LRUCache<string, Value> {
  constructor(clock: Pick<Clock, 'monotonic'>) {
    // A resolution of 0 stops lru-cache from caching the time with a timer of its own.
    const perf = { now: () => clock.monotonic() };
    super({ maxSize: maxBytes, maxEntrySize: maxEntryBytes, perf, ttlResolution: 0 });
  }

  /**
   * `valueBytes` defaults to an estimate for a value derived from its key, like a token's claims.
   */
  add(key: string, value: Value, ttlMs: number, valueBytes = 2 * key.length): void {
    // lru-cache still returns an entry at the instant of its expiry, and keeps a TTL of 0 forever.
    const ttl = ttlMs - 0.001;
    if (ttl > 0) this.set(key, value, { ttl, size: entryOverheadBytes + key.length + valueBytes });
  }
}
