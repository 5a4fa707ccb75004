// The open registry: what the viewer has typed or opened, and the lines that it leaves, at the revision that is shown.
import { signal } from '@preact/signals';
import type { Memory } from './event-store.js';
import { registryList, type Listed } from '../view-model/key-list.js';

const listEveryMs = 400;

export class OpenRegistry {
  /** Undefined: the other keys are folded. */
  readonly filter = signal<string | undefined>(undefined);
  /** The first line that is seen. */
  readonly scrolled = signal(0);
  /** The line that the keyboard is at. */
  readonly marked = signal<string | undefined>(undefined);
  #listed = { id: '', filter: '', at: -Infinity, list: [] as readonly Listed[] };

  /** So many lines from the first that is seen. Read anew at most some times a second. */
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

  /** Below the last line that is seen. */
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
