// Keeps Events and Lease renewals off the timeline. A log entry is reported before the keys that it
// changes, so all events are delayed briefly until those are known.
import type { ConsoleEvent, Time } from '../../events.ts';
import { isBackgroundChange } from '../../key-categories.ts';

export const filterDelayMs = 150;
const maxRemembered = 10_000;

export class BackgroundFilter {
  #pending: ConsoleEvent[] = [];
  readonly #backgroundRevisions = new Set<number>();
  /** The revision of the store after each log entry. */
  readonly #revisionByIndex = new Map<number, number>();
  /** The decision for each entry, which must be the same for the reports of all members. */
  readonly #isHiddenByIndex = new Map<number, boolean>();

  get hasPendingEvents(): boolean {
    return this.#pending.length > 0;
  }

  add(events: readonly ConsoleEvent[]): void {
    for (const event of events) {
      this.#pending.push(event);
      if (event.type === 'changed' && event.more === 0 && event.changes.every(isBackgroundChange)) {
        this.#backgroundRevisions.add(event.revision);
        this.#backgroundRevisions.delete(event.revision - maxRemembered);
      } else if (event.type === 'applied' && event.revision !== undefined) {
        this.#revisionByIndex.set(event.index, event.revision);
        this.#revisionByIndex.delete(event.index - maxRemembered);
      }
    }
  }

  /** Removes and returns the events that have waited long enough, without the hidden entries. */
  take(now: Time): readonly ConsoleEvent[] {
    const waiting = this.#pending.findIndex(({ at }) => at > now - filterDelayMs);
    const ready = this.#pending.splice(0, waiting < 0 ? Infinity : waiting);
    return ready.filter((event) => event.type !== 'entry' || !this.#isHidden(event.index));
  }

  #isHidden(index: number): boolean {
    const isHidden = this.#isHiddenByIndex.get(index) ?? this.#changesOnlyBackground(index);
    this.#isHiddenByIndex.set(index, isHidden);
    this.#isHiddenByIndex.delete(index - maxRemembered);
    return isHidden;
  }

  #changesOnlyBackground(index: number): boolean {
    const last = this.#revisionByIndex.get(index) ?? 0;
    const before = this.#revisionByIndex.get(index - 1) ?? last - 1;
    for (let revision = last; revision > before; revision--)
      if (!this.#backgroundRevisions.has(revision)) return false;
    return last > before;
  }
}
