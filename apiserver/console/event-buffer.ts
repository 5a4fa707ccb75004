// Chronicle: the facts of all members in the order they came in, for whoever looks now or comes later. It remembers as much as fits:
// the oldest go first. Each batch is written once, however many look.
import { Standing } from './retained-state.js';
import type { Fact } from './events.js';

export interface Batch {
  readonly facts: readonly Fact[];
  /** The same as JSON. */
  readonly text: string;
}

export interface Reader {
  readonly hear: (batch: Batch) => void;
  /** What was told counts no more: begin as if you came now. */
  readonly beginAnew: () => void;
}

const rememberedBytesMax = 4 * 1024 * 1024;

export class Chronicle {
  readonly #readers = new Set<Reader>();
  #batches: Batch[] = [];
  readonly #standing = new Standing();
  #bytes = 0;

  /** Those who look now. */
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

  /** What is remembered is not told again: `remembered` has it. */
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

  /** What happened before `at` is another story, and all who look begin anew. */
  beginAt(at: number): void {
    const kept = this.#batches.filter(({ facts }) => facts.every((fact) => fact.at >= at));
    this.clear();
    this.#batches = kept;
    this.#bytes = kept.reduce((sum, { text }) => sum + text.length, 0);
  }

  /** A quarter at a time, so that a long list is not cut at every batch. */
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
