// Collects type errors, up to the number that could appear in the error message.
import { mistakesMax, type Mistake } from '../parser/source.js';

/**
 * Larger than the number reported, because an enclosing node's error is found after those of its
 * children but is reported before them. The nesting depth limit bounds how many such errors exist.
 */
const keptMax = 10 * mistakesMax;

export class Mistakes {
  readonly all: Mistake[] = [];
  #last = -1;

  /** Records an issue. `message` is lazy, because formatting 100,000 messages would be slow. */
  add(at: number, message: () => string): void {
    if (this.all.length >= keptMax && at >= this.#last) return;
    if (this.all.length >= 2 * keptMax) return;
    this.#last = Math.max(this.#last, at);
    this.all.push({ at, message: message() });
  }

  /** Records a range of issues again, for a node that macro expansion uses twice. */
  repeat(from: number, to: number): void {
    for (const { at, message } of this.all.slice(from, to)) this.add(at, () => message);
  }
}
