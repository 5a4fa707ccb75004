// A size-limited cache for serializations that are much larger than their source and can be
// recomputed. CRD defaults can turn a small stored object into 500 KB, which the store's limits do
// not account for. All servers in a process share the cache.

export const maxCachedBytes = 32 * 1024 * 1024;

/** Growth below this is ignored. Most CRDs' defaults are smaller. */
const minGrownBytes = 2048;

/**
 * Returns true if the bytes belong in the cache. Otherwise they may live as long as their source.
 */
export const isGrown = (bytes: number, sourceBytes: number): boolean =>
  bytes > 2 * sourceBytes + minGrownBytes;

/** A cache entry. `bytes` is undefined after eviction. */
export interface CachedBytes {
  readonly bytes: Uint8Array | undefined;
}

interface CacheSlot {
  bytes: Uint8Array | undefined;
}

export class SerializationCache {
  readonly #maxBytes: number;
  /** In insertion order. */
  readonly #slots = new Set<CacheSlot>();
  readonly #known = new WeakSet<Uint8Array>();
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get sizeBytes(): number {
    return this.#bytes;
  }

  /**
   * Returns true if the bytes came from this cache, so that data derived from them belongs here
   * too.
   */
  has(bytes: Uint8Array): boolean {
    return this.#known.has(bytes);
  }

  keep(bytes: Uint8Array): CachedBytes {
    const slot: CacheSlot = { bytes };
    this.#known.add(bytes);
    this.#slots.add(slot);
    this.#bytes += bytes.length;
    for (const oldest of this.#slots) {
      if (this.#bytes <= this.#maxBytes) break;
      this.#slots.delete(oldest);
      this.#bytes -= oldest.bytes?.length ?? 0;
      oldest.bytes = undefined;
    }
    return slot;
  }
}

export const serializationCache = new SerializationCache(maxCachedBytes);

/** Returns lazily computed bytes that are recomputed after eviction. */
export function lazyCachedBytes(make: () => Uint8Array): { readonly bytes: Uint8Array } {
  let slot: CachedBytes | undefined;
  return {
    get bytes() {
      const known = slot?.bytes;
      if (known !== undefined) return known;
      const computed = make();
      slot = serializationCache.keep(computed);
      return computed;
    },
  };
}

/** A watch event's encodings by format. Those much larger than `sourceBytes` can be evicted. */
export class FrameCache {
  readonly #sourceBytes: number;
  readonly #frames = new Map<string, CachedBytes>();

  constructor(sourceBytes: number) {
    this.#sourceBytes = sourceBytes;
  }

  has(format: string): boolean {
    return this.get(format) !== undefined;
  }

  get(format: string): Uint8Array | undefined {
    return this.#frames.get(format)?.bytes;
  }

  set(format: string, bytes: Uint8Array): void {
    const isSmall = !isGrown(bytes.length, this.#sourceBytes);
    this.#frames.set(format, isSmall ? { bytes } : serializationCache.keep(bytes));
  }
}
