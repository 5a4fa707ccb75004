// Splits watch responses into one WatchBatch per revision. A response can span many revisions and
// can be fragmented. The last revision of a fragment is buffered, because the next fragment may
// continue it.
import type { WatchBatch, WatchEvent } from '../kv.ts';

export class RevisionSplitter {
  #events: WatchEvent[] = [];
  #revision = 0;

  /** `isFragment` means that another fragment of the same response follows. */
  add(events: readonly WatchEvent[], isFragment: boolean): WatchBatch[] {
    const batches: WatchBatch[] = [];
    for (const event of events) {
      const { modRevision } = event.kv;
      if (modRevision !== this.#revision) this.#flush(batches);
      this.#revision = modRevision;
      this.#events.push(event);
    }
    if (!isFragment) this.#flush(batches);
    return batches;
  }

  /** Drops buffered events when the stream ends. The resumed watch receives them again. */
  reset(): void {
    this.#events = [];
  }

  #flush(into: WatchBatch[]): void {
    if (this.#events.length === 0) return;
    into.push({ revision: this.#revision, events: this.#events });
    this.#events = [];
  }
}
