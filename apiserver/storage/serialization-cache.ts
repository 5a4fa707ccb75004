// KeptBytes: long texts that can be made again from something much shorter, kept as long as there is room for them. A definition's
// defaults make half a megabyte of each small object, and nobody pays for that with what he stores. Memory is the process's, so all
// servers of one share the room.

export const keptBytesMax = 32 * 1024 * 1024;

/** As most definitions' defaults are. */
const grownBytesMin = 2048;

/** Else what was made of `sourceBytes` is paid for by them, and may stay as long as they do. */
export const isGrown = (bytes: number, sourceBytes: number): boolean =>
  bytes > 2 * sourceBytes + grownBytesMin;

/** Undefined: there was no more room, it has to be made again. */
export interface KeptBytes {
  readonly bytes: Uint8Array | undefined;
}

interface Kept {
  bytes: Uint8Array | undefined;
}

export class KeepingRoom {
  readonly #bytesMax: number;
  /** In the order in which they were kept. */
  readonly #kept = new Set<Kept>();
  readonly #known = new WeakSet<Uint8Array>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get sizeBytes(): number {
    return this.#bytes;
  }

  /** Nobody has stored these: they pay for nothing that is made of them. */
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

/** Its bytes are made when somebody asks for them, and again once they had to go. */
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

/** Lines by their form. Those that are longer than `paidBytes` pay for stay only while there is room. */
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
