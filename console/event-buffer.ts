// A size-limited buffer of the events of all members, in arrival order, for current and later
// viewers. The oldest events are evicted first. Each batch is serialized once for all viewers.
import { RetainedState } from './retained-state.ts';
import type { ConsoleEvent } from './events.ts';

export interface EventBatch {
  readonly events: readonly ConsoleEvent[];
  /** The events, serialized as JSON. */
  readonly text: string;
}

export interface EventSubscriber {
  readonly onBatch: (batch: EventBatch) => void;
  /**
   * Called when the events delivered so far are no longer valid and the subscriber must start over.
   */
  readonly onReset: () => void;
}

const maxBufferedBytes = 4 * 1024 * 1024;

export class EventBuffer {
  readonly #subscribers = new Set<EventSubscriber>();
  #batches: EventBatch[] = [];
  readonly #retained = new RetainedState();
  #bytes = 0;

  /** The number of current subscribers. */
  get subscriberCount(): number {
    return this.#subscribers.size;
  }

  get buffered(): readonly EventBatch[] {
    const { events } = this.#retained;
    if (events.length === 0) return this.#batches;
    return [{ events, text: JSON.stringify(events) }, ...this.#batches];
  }

  publish(events: readonly ConsoleEvent[]): void {
    if (events.length === 0) return;
    const batch = { events, text: JSON.stringify(events) };
    this.#batches.push(batch);
    this.#bytes += batch.text.length;
    if (this.#bytes > maxBufferedBytes) this.#evict();
    for (const { onBatch } of this.#subscribers) onBatch(batch);
  }

  /**
   * Subscribes to future batches and returns a function that unsubscribes. Earlier batches are in
   * `buffered`.
   */
  subscribe(subscriber: EventSubscriber): () => void {
    this.#subscribers.add(subscriber);
    return () => this.#subscribers.delete(subscriber);
  }

  clear(): void {
    this.#batches = [];
    this.#retained.clear();
    this.#bytes = 0;
    for (const { onReset } of [...this.#subscribers]) onReset();
  }

  /** Discards the events before `at` and resets all subscribers. */
  discardBefore(at: number): void {
    const remaining = this.#batches.filter(({ events }) => events.every((event) => event.at >= at));
    this.clear();
    this.#batches = remaining;
    this.#bytes = remaining.reduce((sum, { text }) => sum + text.length, 0);
  }

  /** Evicts a quarter of the buffer at a time, so that the array is not copied for every batch. */
  #evict(): void {
    let from = 0;
    while (this.#bytes > (maxBufferedBytes * 3) / 4 && from < this.#batches.length - 1) {
      const batch = this.#batches[from];
      this.#bytes -= batch?.text.length ?? 0;
      this.#retained.retain(batch?.events ?? []);
      from++;
    }
    this.#batches = this.#batches.slice(from);
  }
}
