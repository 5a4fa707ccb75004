// A size-limited buffer of the events of all members, in arrival order, for current and later
// viewers. The oldest events are evicted first. Each batch is serialized once for all viewers.
import { Standing } from './retained-state.js';
import type { Fact } from './events.js';

export interface Batch {
  readonly facts: readonly Fact[];
  /** The events, serialized as JSON. */
  readonly text: string;
}

export interface Reader {
  readonly hear: (batch: Batch) => void;
  /**
   * Called when the events delivered so far are no longer valid and the subscriber must start over.
   */
  readonly beginAnew: () => void;
}

const rememberedBytesMax = 4 * 1024 * 1024;

export class Chronicle {
  readonly #readers = new Set<Reader>();
  #batches: Batch[] = [];
  readonly #standing = new Standing();
  #bytes = 0;

  /** The number of current subscribers. */
  get readers(): number {
    return this.#readers.size;
  }

  get remembered(): readonly Batch[] {
    const { facts } = this.#standing;
    if (facts.length === 0) return this.#batches;
    return [{ facts, text: JSON.stringify(facts) }, ...this.#batches];
  }

  tell(facts: readonly Fact[]): void {
    if (facts.length === 0) return;
    const batch = { facts, text: JSON.stringify(facts) };
    this.#batches.push(batch);
    this.#bytes += batch.text.length;
    if (this.#bytes > rememberedBytesMax) this.#forget();
    for (const { hear } of this.#readers) hear(batch);
  }

  /**
   * Subscribes to future batches and returns a function that unsubscribes. Earlier batches are in
   * `buffered`.
   */
  read(reader: Reader): () => void {
    this.#readers.add(reader);
    return () => this.#readers.delete(reader);
  }

  clear(): void {
    this.#batches = [];
    this.#standing.clear();
    this.#bytes = 0;
    for (const { beginAnew } of [...this.#readers]) beginAnew();
  }

  /** Discards the events before `at` and resets all subscribers. */
  beginAt(at: number): void {
    const kept = this.#batches.filter(({ facts }) => facts.every((fact) => fact.at >= at));
    this.clear();
    this.#batches = kept;
    this.#bytes = kept.reduce((sum, { text }) => sum + text.length, 0);
  }

  /** Evicts a quarter of the buffer at a time, so that the array is not copied for every batch. */
  #forget(): void {
    let from = 0;
    while (this.#bytes > (rememberedBytesMax * 3) / 4 && from < this.#batches.length - 1) {
      const batch = this.#batches[from];
      this.#bytes -= batch?.text.length ?? 0;
      this.#standing.keep(batch?.facts ?? []);
      from++;
    }
    this.#batches = this.#batches.slice(from);
  }
}
