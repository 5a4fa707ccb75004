// Lets concurrent callers share one run of a task, such as a dial or an exec plugin.
import type { Timer } from '../runtime/time/timer.ts';

interface Run<T> {
  readonly result: Promise<T>;
  readonly controller: AbortController;
  callers: number;
}

/** A run continues without callers until it is `durationMs` old, so that later ones can use it. */
interface MinimumRun {
  readonly durationMs: number;
  readonly timer: Timer;
}

/** Each caller can stop waiting with its own signal. The run is aborted when the last one has. */
export class SharedTask<T> {
  readonly #task: (signal: AbortSignal) => Promise<T>;
  readonly #minimumRun: MinimumRun | undefined;
  #run: Run<T> | undefined;

  constructor(task: (signal: AbortSignal) => Promise<T>, minimumRun?: MinimumRun) {
    this.#task = task;
    this.#minimumRun = minimumRun;
  }

  /** Waits for the current run, or starts one. Rejects with the signal's reason if it aborts. */
  async join(signal?: AbortSignal): Promise<T> {
    signal?.throwIfAborted();
    const run = (this.#run ??= this.#start());
    run.callers++;
    let onAbort = (): void => undefined;
    const aborted = new Promise<undefined>((resolve) => {
      onAbort = () => {
        resolve(undefined);
      };
    });
    signal?.addEventListener('abort', onAbort);
    try {
      await Promise.race([run.result, aborted]);
      signal?.throwIfAborted();
      return await run.result;
    } finally {
      signal?.removeEventListener('abort', onAbort);
      this.#leave(run, signal?.reason);
    }
  }

  #leave(run: Run<T>, reason?: unknown): void {
    if (--run.callers > 0 || this.#run !== run) return;
    this.#run = undefined;
    run.controller.abort(reason);
  }

  #start(): Run<T> {
    const controller = new AbortController();
    const result = this.#task(controller.signal).finally(() => {
      if (this.#run?.controller === controller) this.#run = undefined;
    });
    const run = { result, controller, callers: 0 };
    if (this.#minimumRun !== undefined) {
      // The timer counts as a caller.
      run.callers++;
      const cancel = this.#minimumRun.timer.after(this.#minimumRun.durationMs, () => {
        this.#leave(run);
      });
      result.then(cancel, cancel);
    }
    return run;
  }
}
