// Batches events at about the UI's frame rate, so that a thousand writes per second become thirty
// messages.
import type { Clock } from '../../store/index.js';
import type { Fact } from './events.js';

const everyMs = 33;

export class Gathered {
  readonly #clock: Clock;
  readonly #tell: (facts: readonly Fact[]) => void;
  #facts: Fact[] = [];

  constructor(clock: Clock, tell: (facts: readonly Fact[]) => void) {
    this.#clock = clock;
    this.#tell = tell;
  }

  add(fact: Fact): void {
    if (this.#facts.push(fact) > 1) return;
    this.#clock.after(everyMs, () => {
      this.tellAll();
    });
  }

  /** Emits the pending events immediately. */
  tellAll(): void {
    const facts = this.#facts;
    this.#facts = [];
    if (facts.length > 0) this.#tell(facts);
  }
}
