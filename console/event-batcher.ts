// Batches events at about the UI's frame rate, so that a thousand writes per second become thirty
// messages.
import type { Clock } from '../runtime/time/clock.ts';
import type { ConsoleEvent } from './events.ts';

const flushIntervalMs = 33;

export class EventBatcher {
  readonly #clock: Clock;
  readonly #onBatch: (events: readonly ConsoleEvent[]) => void;
  #events: ConsoleEvent[] = [];

  constructor(clock: Clock, onBatch: (events: readonly ConsoleEvent[]) => void) {
    this.#clock = clock;
    this.#onBatch = onBatch;
  }

  add(event: ConsoleEvent): void {
    // Only the first event of a batch starts the timer.
    if (this.#events.push(event) > 1) return;
    this.#clock.after(flushIntervalMs, () => {
      this.flush();
    });
  }

  /** Emits the pending events immediately. */
  flush(): void {
    const events = this.#events;
    this.#events = [];
    if (events.length > 0) this.#onBatch(events);
  }
}
