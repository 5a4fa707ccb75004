// A simulated process and its clock. Every external event (timer, message, disk completion) arrives
// through `later`. A paused process (SIGSTOP, a long GC pause) receives its events when it resumes,
// and a dead one never does.
import type { Clock } from '../../runtime/time/clock.ts';
import type { World } from './world.ts';

export interface ClockFault {
  /** Clock speed relative to virtual time: 1.01 runs 1% fast. */
  readonly rate: number;
  readonly wallOffsetMs: number;
}

const epochMs = 1_700_000_000_000;

export class Process {
  readonly clock: Clock;
  readonly #world: World;
  #isAlive = true;
  #isPaused = false;
  #held: (() => void)[] = [];

  constructor(world: World, fault: ClockFault) {
    this.#world = world;
    const { rate, wallOffsetMs } = fault;
    const bootedMs = world.nowMs;
    this.clock = {
      now: () => Math.floor(epochMs + wallOffsetMs + world.nowMs * rate),
      // Counts from process start and keeps running while the process is paused.
      monotonic: () => (world.nowMs - bootedMs) * rate,
      after: (delayMs, task) => this.later(Math.max(1, delayMs) / rate, task),
    };
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  later(delayMs: number, task: () => void): () => void {
    let isCancelled = false;
    const run = (): void => {
      if (!this.#isAlive || isCancelled) return;
      if (this.#isPaused) this.#held.push(run);
      else task();
    };
    const cancel = this.#world.schedule(delayMs, run);
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    // Run each task as a separate event, in arrival order.
    const held = this.#held;
    this.#held = [];
    for (const run of held) this.#world.schedule(0, run);
  }

  kill(): void {
    this.#isAlive = false;
    this.#held = [];
  }
}
