// One pass through the scenario, in a cluster of its own. It measures waits in idle time, which
// passes only while the controller and the cluster could act but do not. A slow machine therefore
// makes a run longer, and does not make a busy controller look finished.
import { setTimeout as delay } from 'node:timers/promises';
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import { isRejected, writeVerbs } from '../../cluster/test-controls/match.js';
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import { performAction, unmetConditions } from './actions.js';
import { ControllerProcess } from './controller-process.js';
import { openEnvironment, stepUser, type Environment } from './environment.js';
import { isChange, isLock, leaderAnnotation, takeSnapshot, type Snapshot } from './journal.js';
import type { Step } from './scenario.js';
import { InconclusiveError, type Settings } from './settings.js';

const tickMs = 25;
/** After this many ticks without work, a late tick is trusted to have been idle for longer. */
const ticksUntilSteady = 8;
/** A simulated timer that is due within this time counts as work in progress. */
const timerHorizonMs = 1000;

/** Leader election and Events go on while a controller is at rest. */
export const isBackground = ({ resource }: RequestRecord): boolean =>
  resource === 'leases' || resource === 'events';

export class Run {
  readonly settings: Settings;
  readonly environment: Environment;
  readonly controller: ControllerProcess;
  /** The idle time since the run began. */
  idleMs = 0;
  /** The idle time since the last activity. */
  quietMs = 0;
  /** The number of changes by any writer. */
  changeCount = 0;
  controllerChangeCount = 0;
  /** If true, the cluster outlives the run, and the caller must close its environment. */
  isKept = false;
  /** The fault rule that holds the write after which the controller is killed. */
  crashRuleId: number | undefined;
  onTick: (() => Promise<void>) | undefined;
  /** The number of the controller's requests that were rejected, and that it should retry. */
  #rejectionCount = 0;
  /** The distinct requests of the current process. The first of each counts as activity. */
  readonly #distinctRequests = new Set<string>();
  /** The activity counters at the last tick, joined into one string for comparison. */
  #lastActivity = '';
  /** Whether a request has finished since the last tick. */
  #hasRequested = false;
  /** The number of consecutive ticks without any work. */
  #idleTicks = 0;
  /** The ID of the last request before the current process started. */
  #startId = 0;
  readonly #ended = new AbortController();

  /** Calls `use` with a new run, and then ends all of its processes. */
  static async with<T>(settings: Settings, use: (run: Run) => Promise<T>): Promise<T> {
    settings.signal.throwIfAborted();
    const run = new Run(settings, await openEnvironment(settings));
    try {
      return await use(run);
    } finally {
      run.#ended.abort();
      await run.controller.kill();
      if (!run.isKept) await run.environment.close();
    }
  }

  private constructor(settings: Settings, environment: Environment) {
    this.settings = settings;
    this.environment = environment;
    const { command, controllerEnv: env, requestLog, user } = environment;
    const prepare = () => this.#prepareStart();
    this.controller = new ControllerProcess({ command: () => command, env, prepare });
    environment.cluster.recorder.onWrite((record, write) => {
      if (!isChange(record, write, settings.scenario.ignore)) return;
      this.changeCount += 1;
      if (write.request.user === user) this.controllerChangeCount += 1;
    });
    requestLog.onFinished((record) => {
      if (record.user !== user || isBackground(record)) return;
      const { verb, path, name, code = 0, reason } = record;
      this.#hasRequested = true;
      this.#distinctRequests.add(`${verb} ${path} ${name} ${code}`);
      // Many controllers create or delete on each resync, and ignore these two errors.
      const isExpected = reason === 'AlreadyExists' || code === 404;
      if (writeVerbs.includes(verb) && isRejected(record) && !isExpected) this.#rejectionCount += 1;
    });
  }

  /** The number of the controller's writes that changed something or failed. */
  get writeCount(): number {
    return this.controllerChangeCount + this.#rejectionCount;
  }

  get lastRequestId(): number {
    return this.requests().at(-1)?.id ?? 0;
  }

  /** Returns the controller's requests. */
  requests(afterId = 0): RequestRecord[] {
    const { requestLog, user } = this.environment;
    return requestLog.find({ user, afterId });
  }

  /** Whether the current process has sent a request. */
  get isConnected(): boolean {
    return this.requests(this.#startId).length > 0;
  }

  /** Returns the watches that the current process has started. */
  watches(): RequestRecord[] {
    return this.requests(this.#startId).filter(
      (record) => record.verb === 'watch' && !isRejected(record) && !isBackground(record),
    );
  }

  async snapshot(): Promise<Snapshot> {
    const { cluster, client, user: controllerUser } = this.environment;
    const { ignore } = this.settings.scenario;
    await cluster.recorder.refresh(client);
    return takeSnapshot(cluster.recorder, { controllerUser, stepUser, ignore });
  }

  unmetConditions(step: Step): Promise<string[]> {
    return unmetConditions(step, this.environment.client, this.settings.namespace);
  }

  /** Lets a short time pass. Rejects if the sweep is stopped. */
  async tick(): Promise<void> {
    const startMs = performance.now();
    await delay(tickMs);
    this.settings.signal.throwIfAborted();
    await this.onTick?.();
    await this.controller.restartIfDue();
    const { cluster } = this.environment;
    const { busy = [], timers = [] } = cluster.simulation?.pendingWork(timerHorizonMs) ?? {};
    const open = this.requests(this.#startId).filter((record) => record.open);
    const isBusy =
      this.#hasRequested ||
      busy.length + timers.length > 0 ||
      open.some(({ verb, subresource }) => verb !== 'watch' && subresource !== 'log') ||
      this.controller.isRunnable;
    // While this process is blocked or descheduled, the controller gets no responses or events.
    // A late tick therefore counts for more only after several ticks without any work.
    this.#idleTicks = isBusy ? 0 : this.#idleTicks + 1;
    const maxIdleMs = (this.#idleTicks > ticksUntilSteady ? 8 : 1.2) * tickMs;
    const idleMs = isBusy ? 0 : Math.min(performance.now() - startMs, maxIdleMs);
    this.#hasRequested = false;
    const activity = `${this.changeCount} ${this.#rejectionCount} ${this.#distinctRequests.size}`;
    this.idleMs += idleMs;
    this.quietMs = activity === this.#lastActivity ? this.quietMs + idleMs : 0;
    if (activity !== this.#lastActivity) this.#idleTicks = 0;
    this.#lastActivity = activity;
  }

  /**
   * Performs a step's action. `onBlocked` is called if that seems to need the controller: a webhook
   * fails, or a command takes long.
   * @throws InconclusiveError if the action fails or does not end.
   */
  async perform({ action }: Step, onBlocked?: () => Promise<void>): Promise<void> {
    if (action.type === 'start') return this.controller.start();
    const { environment, settings } = this;
    const { signal } = this.#ended;
    let isBlocked = false;
    const pause = (): Promise<void> => {
      isBlocked = true;
      return delay(100, undefined, { signal });
    };
    const pendingAction = performAction(action, {
      environment,
      namespace: settings.namespace,
      pause,
      signal,
    });
    const hasSettled = pendingAction.then(
      () => true,
      () => true,
    );
    const startMs = performance.now();
    let notifyBlocked = onBlocked;
    while (!(await Promise.race([hasSettled, delay(tickMs, false)]))) {
      await this.tick();
      const elapsedMs = performance.now() - startMs;
      if (elapsedMs > maxWallMs(settings.timeoutMs))
        throw new InconclusiveError(`the step did not end within ${seconds(elapsedMs)}`);
      isBlocked ||= action.type === 'run' && elapsedMs >= settings.quietMs;
      if (!isBlocked) continue;
      await notifyBlocked?.();
      notifyBlocked = undefined;
    }
    this.resetQuiet();
    return pendingAction;
  }

  /** Gives the controller time to react to something that the journal does not record. */
  resetQuiet(): void {
    this.quietMs = 0;
    this.#idleTicks = 0;
  }

  async restart(): Promise<void> {
    await this.controller.kill();
    await this.controller.start();
  }

  /** Releases the previous process's leadership, which would otherwise take 15 s to expire. */
  async #prepareStart(): Promise<void> {
    const { client, cluster, user } = this.environment;
    for (const { latest: lock, writes } of cluster.recorder.records.filter(isLock)) {
      if (!writes.some(({ request }) => request.user === user)) continue;
      const release =
        lock.kind === 'Lease'
          ? { spec: { holderIdentity: '' } }
          : { metadata: { annotations: { [leaderAnnotation]: null } } };
      await client.patch(lock, release).catch((error: unknown) => {
        if (!(error instanceof ApiError)) throw error;
      });
    }
    this.#startId = this.lastRequestId;
    this.#distinctRequests.clear();
    this.resetQuiet();
  }
}

/** The limit in real time, for a controller that is never idle. */
const maxWallMs = (timeoutMs: number): number => 2 * timeoutMs + 120_000;

export const seconds = (ms: number): string => `${Number((ms / 1000).toFixed(1))} s`;

/** Measures one wait from its creation. */
export class Stopwatch {
  readonly #run: Run;
  readonly #start: { wallMs: number; idleMs: number; writeCount: number; exitCount: number };

  constructor(run: Run) {
    const { idleMs, writeCount, controller } = run;
    this.#run = run;
    this.#start = {
      wallMs: performance.now(),
      idleMs,
      writeCount,
      exitCount: controller.exits.length,
    };
  }

  get wallMs(): number {
    return performance.now() - this.#start.wallMs;
  }

  get idleMs(): number {
    return this.#run.idleMs - this.#start.idleMs;
  }

  get writeCount(): number {
    return this.#run.writeCount - this.#start.writeCount;
  }

  get isCrashLooping(): boolean {
    return this.#run.controller.exits.length - this.#start.exitCount >= 3;
  }

  /** @throws InconclusiveError if far more real time than `timeoutMs` has passed. */
  checkProgress(timeoutMs: number): void {
    if (this.wallMs < maxWallMs(timeoutMs)) return;
    throw new InconclusiveError(
      `the controller was still busy after ${seconds(this.wallMs)}; it sends requests or computes without a pause, or the machine is overloaded`,
    );
  }
}
