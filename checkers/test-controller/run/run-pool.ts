// Starts the runs of test-controller, each with a new cluster and a new controller process. A run
// first waits for one of the --parallel slots. If the controller exits because the machine is
// overloaded, the run is discarded and started again. The cluster of the first failed run can be
// kept open, so that the user can inspect it.
import { InconclusiveError } from '../model/errors.ts';
import type { Environment } from './environment.ts';
import { OverloadError, Run } from './run.ts';
import { cleanRunId, type Settings } from './settings.ts';
import { Slots } from './slots.ts';

export interface RunPoolOptions {
  readonly parallel: number;
  readonly onProgress: (line: string) => void;
  /** Leaves the cluster of the first failed run open, as `kept`. */
  readonly keepsFailedRun: boolean;
  /** Is called at the end of each run, while its cluster is still up. */
  readonly onRunEnd?: ((run: EndedRun) => Promise<void>) | undefined;
}

export interface EndedRun {
  readonly id: string;
  readonly cluster: Environment['cluster'];
  /** False if the run differed from the expected result, was inconclusive, or caused a warning. */
  readonly hasPassed: boolean;
}

export interface KeptRun {
  readonly id: string;
  readonly environment: Environment;
}

export interface RunRequest {
  /** The ID of the planned run, or `cleanRunId`. */
  readonly id: string;
  /** Whether other runs are waiting for its result, so that it goes to the front of the queue. */
  readonly isUrgent: boolean;
}

/** Examines a run at its end, whatever its result, for example to record its permissions. */
type InspectRun = (run: Run, id: string) => void;

const maxAttempts = 3;

export class RunPool {
  /** The first failed run, whose environment the caller must close. */
  kept: KeptRun | undefined;
  readonly #settings: Settings;
  readonly #options: RunPoolOptions;
  readonly #inspect: InspectRun;
  readonly #slots: Slots;
  readonly #pending = new Set<Promise<unknown>>();
  readonly #failedRuns = new WeakSet<Run>();

  constructor(settings: Settings, options: RunPoolOptions, inspect: InspectRun) {
    this.#settings = settings;
    this.#options = options;
    this.#inspect = inspect;
    this.#slots = new Slots(options.parallel);
  }

  /** Calls `use` with a new run as soon as a slot is free. */
  withRun<T>(request: RunRequest, use: (run: Run) => Promise<T>): Promise<T> {
    const pending = this.#repeatOnOverload(request, use);
    this.#pending.add(pending);
    return pending.finally(() => this.#pending.delete(pending));
  }

  /** Resolves when every run has ended, including those that nothing waits for. */
  async drain(): Promise<void> {
    while (this.#pending.size > 0) await Promise.allSettled(this.#pending);
  }

  /** Makes `onRunEnd` receive `hasPassed: false` for this run. */
  markFailed(run: Run): void {
    this.#failedRuns.add(run);
  }

  /** Like `markFailed`, but for a confirmed failure, whose cluster `keepsFailedRun` may keep open. */
  keepFailed(run: Run, id: string): void {
    this.markFailed(run);
    if (!this.#options.keepsFailedRun || this.kept !== undefined) return;
    run.isKept = true;
    this.kept = { id, environment: run.environment };
  }

  async #repeatOnOverload<T>(request: RunRequest, use: (run: Run) => Promise<T>): Promise<T> {
    const { id, isUrgent } = request;
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#slots.run(
          (releaseSlot) => this.#perform(id, releaseSlot, use),
          isUrgent,
        );
      } catch (error) {
        if (!(error instanceof OverloadError)) throw error;
        const reason = `the machine was too slow for ${id === cleanRunId ? 'a clean run' : id}: ${error.message}`;
        if (attempt === maxAttempts) throw new InconclusiveError(`${reason}; lower --parallel`);
        this.#options.onProgress(`Repeating a run, because ${reason}`);
      }
    }
  }

  #perform<T>(id: string, releaseSlot: () => void, use: (run: Run) => Promise<T>) {
    return Run.with(this.#settings, async (run): Promise<T> => {
      // A run that is only waiting gives its slot to the next one; see slots.ts.
      run.onWaiting = releaseSlot;
      try {
        return await use(run);
      } finally {
        this.#inspect(run, id);
        await this.#options.onRunEnd?.({
          id,
          cluster: run.environment.cluster,
          hasPassed: !this.#failedRuns.has(run),
        });
      }
    });
  }
}
