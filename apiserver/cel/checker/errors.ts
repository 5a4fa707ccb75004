// Collects type errors, up to the number that could appear in the error message.
import { maxReportedIssues, type CelIssue } from '../parser/source.js';

/**
 * Larger than the number reported, because an enclosing node's error is found after those of its
 * children but is reported before them. The nesting depth limit bounds how many such errors exist.
 */
const maxRetainedIssues = 10 * maxReportedIssues;

export class IssueCollector {
  readonly all: CelIssue[] = [];
  #maxOffset = -1;

  /** Records an issue. `message` is lazy, because formatting 100,000 messages would be slow. */
  add(at: number, message: () => string): void {
    if (this.all.length >= maxRetainedIssues && at >= this.#maxOffset) return;
    if (this.all.length >= 2 * maxRetainedIssues) return;
    this.#maxOffset = Math.max(this.#maxOffset, at);
    this.all.push({ at, message: message() });
  }

  /** Records a range of issues again, for a node that macro expansion uses twice. */
  repeat(from: number, to: number): void {
    for (const { at, message } of this.all.slice(from, to)) this.add(at, () => message);
  }
}
