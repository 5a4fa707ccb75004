// The state of the key browser: the filter, the scroll position and the matching rows at the
// displayed revision.
import { signal } from '@preact/signals';
import type { Memory } from './event-store.js';
import { registryList, type Listed } from '../view-model/key-list.js';

const listEveryMs = 400;

export class OpenRegistry {
  /** Undefined while the key browser is closed. */
  readonly filter = signal<string | undefined>(undefined);
  /** The index of the first visible row. */
  readonly scrolled = signal(0);
  /** The row that has the keyboard cursor. */
  readonly marked = signal<string | undefined>(undefined);
  #listed = { id: '', filter: '', at: -Infinity, list: [] as readonly Listed[] };

  /**
   * Returns the visible rows. For an unchanged filter, the list is recomputed at most every 400 ms.
   */
  lines(memory: Memory, revision: number, rows: number): readonly Listed[] {
    const filter = this.filter.value ?? '';
    const id = `${filter} ${revision} ${memory.registry.keys.size}`;
    const isFresh = performance.now() - this.#listed.at < listEveryMs;
    if (this.#listed.id !== id && !(isFresh && this.#listed.filter === filter)) {
      const list = registryList(memory, revision, filter);
      this.#listed = { id, filter, at: performance.now(), list };
    }
    return this.#listed.list.slice(this.scrolled.value, this.scrolled.value + rows);
  }

  /** Returns the number of rows below the visible ones. */
  more(rows: number): number {
    return Math.max(0, this.#listed.list.length - this.scrolled.value - rows);
  }

  scroll(lines: number, rows: number): void {
    const last = Math.max(0, this.#listed.list.length - rows);
    this.scrolled.value = Math.round(Math.max(0, Math.min(last, this.scrolled.value + lines)));
  }

  open(filter: string | undefined): void {
    this.scrolled.value = 0;
    this.marked.value = undefined;
    this.filter.value = filter;
  }
}
