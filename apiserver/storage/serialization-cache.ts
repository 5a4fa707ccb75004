// A size-limited cache for serializations that are much larger than their source and can be
// recomputed. CRD defaults can turn a small stored object into 500 KB, which the store's limits do
// not account for. All servers in a process share the cache.

export const keptBytesMax = 32 * 1024 * 1024;

/** Growth below this is ignored. Most CRDs' defaults are smaller. */
const grownBytesMin = 2048;

/**
 * Returns true if the bytes belong in the cache. Otherwise they may live as long as their source.
 */
export const isGrown = (bytes: number, sourceBytes: number): boolean =>
  bytes > 2 * sourceBytes + grownBytesMin;

/** A cache entry. `bytes` is undefined after eviction. */
export interface KeptBytes {
  readonly bytes: Uint8Array | undefined;
}

interface Kept {
  bytes: Uint8Array | undefined;
}

export class KeepingRoom {
  readonly #bytesMax: number;
  /** In insertion order. */
  readonly #kept = new Set<Kept>();
  readonly #known = new WeakSet<Uint8Array>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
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

  keep(bytes: Uint8Array): KeptBytes {
    const kept: Kept = { bytes };
    this.#known.add(bytes);
    this.#kept.add(kept);
    this.#bytes += bytes.length;
    for (const oldest of this.#kept) {
      if (this.#bytes <= this.#bytesMax) break;
      this.#kept.delete(oldest);
      this.#bytes -= oldest.bytes?.length ?? 0;
      oldest.bytes = undefined;
    }
    return kept;
  }
}

export const keepingRoom = new KeepingRoom(keptBytesMax);

/** Returns lazily computed bytes that are recomputed after eviction. */
export function remade(make: () => Uint8Array): { readonly bytes: Uint8Array } {
  let kept: KeptBytes | undefined;
  return {
    get bytes() {
      const known = kept?.bytes;
      if (known !== undefined) return known;
      const made = make();
      kept = keepingRoom.keep(made);
      return made;
    },
  };
}

/** A watch event's encodings by format. Those much larger than `sourceBytes` can be evicted. */
export class KeptLines {
  readonly #paidBytes: number;
  readonly #lines = new Map<string, KeptBytes>();

  constructor(paidBytes: number) {
    this.#paidBytes = paidBytes;
  }

  has(form: string): boolean {
    return this.get(form) !== undefined;
  }

  get(form: string): Uint8Array | undefined {
    return this.#lines.get(form)?.bytes;
  }

  set(form: string, bytes: Uint8Array): void {
    const isPaid = !isGrown(bytes.length, this.#paidBytes);
    this.#lines.set(form, isPaid ? { bytes } : keepingRoom.keep(bytes));
  }
}
