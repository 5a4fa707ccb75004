// The discrete-event scheduler of a run: virtual time, the event queue and the trace. Events run
// one at a time, each followed by one real event-loop iteration (promises, then setImmediate
// callbacks), so a run depends only on its seed.
import { crc32 } from 'node:zlib';
import { Random } from './random.ts';

interface ScheduledTask {
  readonly atMs: number;
  readonly sequence: number;
  task: (() => void) | undefined;
}

const maxTraceLines = 300;

export class World {
  readonly random: Random;
  /** The first violation found. Setting it ends the run. */
  failure: Error | undefined;
  #nowMs = 0;
  #sequence = 0;
  #events = 0;
  #traceHash = 0;
  readonly #queue = new Heap();
  #lines: string[] = [];
  readonly #print: ((line: string) => void) | undefined;

  constructor(seed: number, print?: (line: string) => void) {
    this.random = new Random(seed);
    this.#print = print;
  }

  get nowMs(): number {
    return this.#nowMs;
  }

  get events(): number {
    return this.#events;
  }

  /** A hash of the whole trace, for checking that two runs were identical. */
  get traceHash(): number {
    return this.#traceHash;
  }

  get lastLines(): readonly string[] {
    return this.#lines;
  }

  trace(text: string): void {
    const line = `${this.#nowMs.toFixed(3)} ${text}`;
    this.#traceHash = crc32(line, this.#traceHash);
    this.#print?.(line);
    this.#lines.push(line);
    if (this.#lines.length > 2 * maxTraceLines) this.#lines = this.#lines.slice(-maxTraceLines);
  }

  /** Schedules `task` and returns a function that cancels it. */
  schedule(delayMs: number, task: () => void): () => void {
    const due: ScheduledTask = {
      atMs: this.#nowMs + Math.max(0, delayMs),
      sequence: this.#sequence++,
      task,
    };
    this.#queue.push(due);
    return () => {
      due.task = undefined;
    };
  }

  /** Records a failure unless one is already recorded. */
  fail(error: unknown): void {
    this.failure ??= asError(error);
  }

  /** Runs events until `untilMs` is reached, `isOver` returns true or a checker fails. */
  async run(untilMs: number, isOver: () => boolean = () => false): Promise<void> {
    while (!this.failure && !isOver()) {
      const due = this.#queue.peek();
      if (!due || due.atMs > untilMs) {
        this.#nowMs = Math.max(this.#nowMs, untilMs);
        return;
      }
      this.#queue.pop();
      const { task } = due;
      if (!task) continue;
      this.#nowMs = due.atMs;
      this.#events++;
      try {
        task();
      } catch (error) {
        this.fail(error);
      }
      await nextIteration();
    }
  }
}

export function nextIteration(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}

/** Detects errors by shape, because the test runner has more than one Error class. */
export function asError(error: unknown): Error {
  return isErrorShaped(error) ? error : new Error(String(error));
}

function isErrorShaped(error: unknown): error is Error {
  return typeof error === 'object' && error !== null && 'message' in error && 'stack' in error;
}

/** A min-heap ordered by due time, then by scheduling order. */
class Heap {
  readonly #items: ScheduledTask[] = [];

  peek(): ScheduledTask | undefined {
    return this.#items[0];
  }

  push(item: ScheduledTask): void {
    const items = this.#items;
    let at = items.push(item) - 1;
    while (at > 0) {
      const parent = (at - 1) >>> 1;
      if (!isBefore(item, items[parent]!)) break;
      items[at] = items[parent]!;
      at = parent;
    }
    items[at] = item;
  }

  pop(): void {
    const items = this.#items;
    const last = items.pop();
    if (!last || items.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= items.length) break;
      if (child + 1 < items.length && isBefore(items[child + 1]!, items[child]!)) child++;
      if (!isBefore(items[child]!, last)) break;
      items[at] = items[child]!;
      at = child;
    }
    items[at] = last;
  }
}

const isBefore = (a: ScheduledTask, b: ScheduledTask): boolean =>
  a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence);
