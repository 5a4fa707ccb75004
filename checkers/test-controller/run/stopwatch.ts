// Measures one wait for the controller: in real ("wall") time, in idle time, and in its writes and
// requests.
import type { Clock } from '../../../runtime/time/clock.ts';
import { InconclusiveError } from '../model/errors.ts';

/** The counters of a `Run` that a stopwatch reads. */
interface MeasuredRun {
  readonly settings: { readonly clock: Clock };
  readonly idleMs: number;
  readonly quietForMs: number;
  readonly writeCount: number;
  readonly tracker: { readonly finishedCount: number };
  readonly controller: { readonly exits: readonly unknown[] };
}

const exitsOfCrashLoop = 3;
/** On a slow machine, one second of idle time may take this many seconds of real time. */
const toleratedSlowdown = 10;

/** The limit in real time, for a controller that is never idle. */
export const maxWallMs = (timeoutMs: number): number => 2 * timeoutMs + 120_000;

/** Formats a duration as in `1.5 s`. */
export const seconds = (ms: number): string => `${Number((ms / 1000).toFixed(1))} s`;

/** Each value counts from the creation of the stopwatch. */
export class Stopwatch {
  readonly #run: MeasuredRun;
  readonly #start: Record<'ms' | 'idleMs' | 'writeCount' | 'requestCount' | 'exitCount', number>;

  constructor(run: MeasuredRun) {
    this.#run = run;
    this.#start = {
      ms: run.settings.clock.monotonic(),
      idleMs: run.idleMs,
      writeCount: run.writeCount,
      requestCount: run.tracker.finishedCount,
      exitCount: run.controller.exits.length,
    };
  }

  get wallMs(): number {
    return this.#run.settings.clock.monotonic() - this.#start.ms;
  }

  get idleMs(): number {
    return this.#run.idleMs - this.#start.idleMs;
  }

  get writeCount(): number {
    return this.#run.writeCount - this.#start.writeCount;
  }

  get requestCount(): number {
    return this.#run.tracker.finishedCount - this.#start.requestCount;
  }

  /** The idle time since the last activity, which may precede the stopwatch. */
  get quietForMs(): number {
    return this.#run.quietForMs;
  }

  get isCrashLooping(): boolean {
    return this.#run.controller.exits.length - this.#start.exitCount >= exitsOfCrashLoop;
  }

  /**
   * Ends a wait for a controller that is never idle, whose timeout would therefore never expire. The
   * limit grows with the idle time that has passed, so that a merely slow machine does not reach it.
   * @throws InconclusiveError if far more real time than `timeoutMs` has passed.
   */
  throwIfBusyTooLong(timeoutMs: number): void {
    const wallLimitMs = maxWallMs(timeoutMs) + toleratedSlowdown * this.idleMs;
    if (this.wallMs < wallLimitMs) return;
    throw new InconclusiveError(
      `the controller was still busy after ${seconds(this.wallMs)}; it sends requests or computes without a pause, or the machine is overloaded`,
    );
  }
}
