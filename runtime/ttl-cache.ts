// A size-bounded TTL cache for expensive lookups, such as token authentication and webhook
// responses. The oldest entries are evicted first.
import type { Clock } from './clock.js';

const maxBytes = 8 * 1024 * 1024;
/** Larger entries are not cached, because a client could use them to evict all others. */
const maxEntryBytes = 256 * 1024;
const entryOverheadBytes = 512;

interface Entry<Value> {
  readonly value: Value;
  readonly bytes: number;
  readonly expiresAtMs: number;
}

export class TtlCache<Value> {
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #entries = new Map<string, Entry<Value>>();
  #bytes = 0;

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  get(key: string): Value | undefined {
    const entry = this.#entries.get(key);
    return entry !== undefined && entry.expiresAtMs > this.#clock.monotonic()
      ? entry.value
      : undefined;
  }

  /**
   * `valueBytes` defaults to an estimate for a value derived from its key, like a token's claims.
   */
  add(key: string, value: Value, ttlMs: number, valueBytes = 2 * key.length): void {
    const bytes = entryOverheadBytes + key.length + valueBytes;
    if (ttlMs <= 0 || bytes > maxEntryBytes) return;
    const nowMs = this.#clock.monotonic();
    this.#drop(key);
    this.#entries.set(key, { value, bytes, expiresAtMs: nowMs + ttlMs });
    this.#bytes += bytes;
    for (const [oldest, { expiresAtMs }] of this.#entries) {
      if (expiresAtMs > nowMs && this.#bytes <= maxBytes) return;
      this.#drop(oldest);
    }
  }

  #drop(key: string): void {
    this.#bytes -= this.#entries.get(key)?.bytes ?? 0;
    this.#entries.delete(key);
  }
}
