// Gathered: facts leave together, as often as a page is drawn: a thousand writes a second are thirty messages.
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

  /** Now, what there is. */
  tellAll(): void {
    const facts = this.#facts;
    this.#facts = [];
    if (facts.length > 0) this.#tell(facts);
  }
}
