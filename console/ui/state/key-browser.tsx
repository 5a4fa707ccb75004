// The state of the key browser: the filter, the scroll position and the matching rows at the
// displayed revision.
import { signal } from '@preact/signals';
import type { EventStore } from './event-store.ts';
import { listMatchingKeys, type KeyListItem } from '../view-model/key-list.ts';

const refreshIntervalMs = 400;

export class KeyBrowserState {
  /** Undefined while the key browser is closed. */
  readonly filter = signal<string | undefined>(undefined);
  /** The index of the first visible row. */
  readonly firstVisibleRow = signal(0);
  /** The row that has the keyboard cursor. */
  readonly highlightedKey = signal<string | undefined>(undefined);
  /** True if the last rows came from an outdated list, so that they must be rendered again. */
  isStale = false;
  #cache = { id: '', filter: '', at: -Infinity, list: [] as readonly KeyListItem[] };

  /**
   * Returns the visible rows. For an unchanged filter, the list is recomputed at most every 400 ms.
   */
  visibleRows(eventStore: EventStore, revision: number, rows: number): readonly KeyListItem[] {
    const filter = this.filter.value ?? '';
    const id = `${filter} ${revision} ${eventStore.keyHistories.keys.size} ${eventStore.oldestRevision}`;
    const isFresh = performance.now() - this.#cache.at < refreshIntervalMs;
    if (this.#cache.id !== id && !(isFresh && this.#cache.filter === filter)) {
      const list = listMatchingKeys(eventStore, revision, filter);
      this.#cache = { id, filter, at: performance.now(), list };
    }
    this.isStale = this.#cache.id !== id;
    return this.#cache.list.slice(this.firstVisibleRow.value, this.firstVisibleRow.value + rows);
  }

  /** Returns the number of rows below the visible ones. */
  rowsBelow(rows: number): number {
    return Math.max(0, this.#cache.list.length - this.firstVisibleRow.value - rows);
  }

  scroll(lines: number, rows: number): void {
    const last = Math.max(0, this.#cache.list.length - rows);
    this.firstVisibleRow.value = Math.round(
      Math.max(0, Math.min(last, this.firstVisibleRow.value + lines)),
    );
  }

  open(filter: string | undefined): void {
    this.isStale = false;
    this.firstVisibleRow.value = 0;
    this.highlightedKey.value = undefined;
    this.filter.value = filter;
  }
}
