// Owns what the stages of one sweep share: the temporary directory, the pool of runs, the results,
// the time budget and the signal that ends all runs.
import { setMaxListeners } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../runtime/time/clock.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { addClusterSecrets } from '../live/cluster-secrets.ts';
import { KnownSecrets } from '../repository/secrets/known-secrets.ts';
import { CleanRuns } from './clean-runs/clean-runs.ts';
import type { ResolvedOptions } from './input/options.ts';
import { chooseParallelism } from './input/read-inputs.ts';
import { InconclusiveError } from './model/errors.ts';
import type { TestControllerReport } from './model/types.ts';
import { isSecretObject } from './normalize/secret-data.ts';
import { PermissionAudit } from './report/permission-audit.ts';
import { formatReplayCommand, type Invocation } from './report/replay-command.ts';
import { Results } from './report/results.ts';
import { removeDirectory } from './run/remove-directory.ts';
import { RunPool, type KeptRun, type RunPoolOptions } from './run/run-pool.ts';
import type { Run } from './run/run.ts';
import { defaultTimeoutMs, manifestsOf, type Inputs, type Settings } from './run/settings.ts';
import { seconds } from './run/stopwatch.ts';

export interface SweepHooks {
  /** Ends the sweep early. The report's `diagnosis` then says so. */
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((line: string) => void) | undefined;
  readonly onRunEnd?: RunPoolOptions['onRunEnd'];
  /** Receives the report as soon as it is complete, before `inspectFailedRun` is called. */
  readonly onReport?: (report: TestControllerReport) => Promise<void>;
  /** The cluster of the first failed run stays open until this resolves. */
  readonly inspectFailedRun?: ((failedRun: KeptRun) => Promise<void>) | undefined;
}

export class BudgetError extends InconclusiveError {}

export class SweepContext {
  readonly options: ResolvedOptions;
  readonly hooks: SweepHooks;
  readonly settings: Settings;
  /** The number of runs that may be active at once. */
  readonly parallel: number;
  readonly results: Results;
  readonly pool: RunPool;
  readonly cleanRuns: CleanRuns;
  /** Undefined if the controller runs as an administrator. */
  readonly permissions: PermissionAudit | undefined;
  /** The Secrets of the manifests, and of each run that has ended. */
  readonly secrets = new KnownSecrets();
  /** Aborting it stops all runs. Its reason is the first error that ended the sweep. */
  readonly #ended = new AbortController();
  readonly #startMs = systemClock.monotonic();

  /** The caller must call `close`. */
  constructor(invocation: Invocation, inputs: Inputs, hooks: SweepHooks) {
    const { options } = invocation;
    this.options = options;
    this.hooks = hooks;
    this.parallel = chooseParallelism(options, inputs);
    const signal = AbortSignal.any([...(hooks.signal ? [hooks.signal] : []), this.#ended.signal]);
    // All runs listen to this signal, so Node's warning about too many listeners is turned off.
    setMaxListeners(0, signal);
    const directory = mkdtempSync(join(tmpdir(), 'frontdesk-'));
    process.on('exit', this.#removeDirectory);
    this.settings = {
      ...inputs,
      clock: systemClock,
      sampleNamespaces: new Set(),
      directory,
      signal,
    };
    for (const { object } of manifestsOf(inputs))
      if (isSecretObject(object)) this.secrets.addObjects([object]);
    this.results = new Results({
      accept: options.accept,
      failOnWarning: options.failOnWarning,
      failOnNote: options.failOnNote,
      hasShortTimeout: inputs.timeoutMs < defaultTimeoutMs,
      replayCommand: (id, usesDefaultTimeout) =>
        formatReplayCommand(invocation, id, usesDefaultTimeout),
    });
    this.permissions =
      inputs.serviceAccount && new PermissionAudit(inputs.serviceAccount, this.results);
    const poolOptions = {
      parallel: this.parallel,
      keepsFailedRun: hooks.inspectFailedRun !== undefined,
      onProgress: this.onProgress,
      onRunEnd: hooks.onRunEnd,
    };
    this.pool = new RunPool(this.settings, poolOptions, this.#inspectEndedRun);
    this.cleanRuns = new CleanRuns({
      settings: this.settings,
      pool: this.pool,
      isParallel: this.parallel > 1,
      onProgress: this.onProgress,
      learnSecrets: this.#learnSecrets,
      hasTimeBudget: options.timeBudget !== undefined,
      isAcceptedNote: (note) => this.results.isAcceptedNote(note),
      onInitialRunEnd: async (run) => this.permissions?.readGrants(run),
      onScheduledWork: this.results.addScheduledWork,
      onNote: (note) => {
        this.results.addNote(note);
      },
    });
  }

  get elapsedMs(): number {
    return Math.round(this.settings.clock.monotonic() - this.#startMs);
  }

  /** A line may quote a run only after that has ended, or after `#learnSecrets` has seen it. */
  readonly onProgress = (line: string): void => {
    this.hooks.onProgress?.(this.secrets.redact(line));
  };

  readonly #learnSecrets = (run: Run): void => {
    addClusterSecrets(this.secrets, run.environment.cluster.recorder);
  };

  readonly #inspectEndedRun = (run: Run, id: string): void => {
    this.#learnSecrets(run);
    for (const message of run.environment.programs?.limits ?? [])
      this.results.addNote({ assumption: 'partly-simulated-pod', message });
    if (this.permissions?.inspect(run, id).hasFinding === true) this.pool.keepFailed(run, id);
  };

  /**
   * Calls `perform`, and then ends all runs. They also end when the time budget is spent.
   * @returns The error that has ended the sweep early, or undefined if there was none.
   */
  async performWithinBudget(perform: () => Promise<void>): Promise<unknown> {
    const cancelBudget = this.#startBudget();
    try {
      await perform();
    } catch (error) {
      // The error becomes the signal's reason, from which `#whyEndedEarly` reads it.
      if (!this.settings.signal.aborted) this.#ended.abort(error);
    }
    cancelBudget();
    const error = this.#whyEndedEarly();
    // Runs that were started in case they would be needed may still be going on.
    this.#ended.abort(new InconclusiveError('the sweep has ended'));
    await this.pool.drain();
    return error;
  }

  /** Ends the sweep when its time budget is spent. Returns a function that cancels that. */
  #startBudget(): () => void {
    const { timeBudget: budgetMs } = this.options;
    if (budgetMs === undefined) return () => undefined;
    return this.settings.clock.after(budgetMs, () => {
      this.#ended.abort(new BudgetError(`the time budget of ${seconds(budgetMs)} was spent`));
    });
  }

  #whyEndedEarly(): unknown {
    // This signal combines `#ended` with the caller's signal, and has the reason of the first to abort.
    const { signal } = this.settings;
    if (!signal.aborted) return undefined;
    const reason: unknown = signal.reason;
    const hasEndedItself = reason === this.#ended.signal.reason;
    if (hasEndedItself) return reason;
    // The caller has interrupted the sweep, as on Ctrl+C.
    return new InconclusiveError(`the sweep was ${errorMessage(reason)}`);
  }

  async close(): Promise<void> {
    await this.pool.kept?.environment.close();
    this.#removeDirectory();
    process.off('exit', this.#removeDirectory);
  }

  readonly #removeDirectory = (): void => {
    removeDirectory(this.settings.directory, (message) => {
      this.onProgress(`Warning: ${message}`);
    });
  };
}
