// Runs long synchronous tasks one at a time. Each is followed by a pause several times as long,
// which caps their share of the event loop. Owners are served round-robin, so that one owner's
// backlog does not delay the others.
import { sleep, type Clock } from '../clock.js';
import { yieldToEventLoop } from './yield.js';

const idleToWorkRatio = 4;

type Task = () => void;

export class ThrottledQueue {
  readonly #clock: Clock;
  /** Tasks by owner, in round-robin order. */
  readonly #waiting = new Map<string, Task[]>();
  #isRunning = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs `work` in its own event loop iteration. `work` must not throw. */
  run(owner: string, work: Task): Promise<void> {
    return new Promise((resolve) => {
      const tasks = this.#waiting.get(owner) ?? [];
      this.#waiting.set(owner, tasks);
      tasks.push(() => {
        work();
        resolve();
      });
      if (!this.#isRunning) void this.#drain();
    });
  }

  async #drain(): Promise<void> {
    this.#isRunning = true;
    for (let task = this.#next(); task !== undefined; task = this.#next()) {
      await yieldToEventLoop();
      const since = this.#clock.monotonic();
      task();
      const tookMs = this.#clock.monotonic() - since;
      if (tookMs > 0) await sleep(this.#clock, tookMs * idleToWorkRatio);
    }
    this.#isRunning = false;
  }

  #next(): Task | undefined {
    const [first] = this.#waiting;
    if (first === undefined) return undefined;
    const [owner, tasks] = first;
    const task = tasks.shift();
    this.#waiting.delete(owner);
    if (tasks.length > 0) this.#waiting.set(owner, tasks);
    return task;
  }
}
