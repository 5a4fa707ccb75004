// One pass through the scenario, in a cluster of its own. It measures waits in idle time, which
// passes only while the controller and the cluster could act but do not. A slow machine therefore
// makes a run longer, and does not make a busy controller look finished.
import { setTimeout as delay } from 'node:timers/promises';
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import { isRejected, writeVerbs } from '../../cluster/test-controls/match.js';
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import { isKind } from '../recorder.js';
import { performAction } from './actions.js';
import { isWatch, resourceNameOf } from './request-records.js';
import { ControllerProcess } from './controller-process.js';
import { openEnvironment, type Environment } from './environment.js';
import {
  isChange,
  isLock,
  leaderAnnotation,
  leaseKind,
  takeSnapshot,
  type Snapshot,
} from './journal.js';
import type { Step } from './scenario.js';
import { InconclusiveError, type Settings } from './settings.js';

const tickMs = 25;
/** After this many ticks without work, ticks are longer, and a late one is trusted to have been idle. */
const ticksUntilSteady = 8;
/** After a silence of this length, background work such as a lease renewal does not undo that. */
const steadySilenceMs = 3000;
/** A simulated timer that is due within this time counts as work in progress. */
const timerHorizonMs = 1000;
/** After this much quiet time, a run is only waiting. */
const waitingAfterMs = 250;

/** client-go's errors for a server that is too slow. No fault delays a leader lock or a handshake. */
const overloadPattern = /failed to renew lease|TLS handshake timeout/i;

/** The controller exited because the machine was too slow. The restart would falsify the run. */
export class OverloadError extends Error {}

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
  /** Whether the next start runs the version to upgrade from. */
  usesPreviousVersion = false;
  /** The ID of the last request of that version. */
  upgradeId = 0;
  /** The revision at the end of the last step's action, before the controller could react to it. */
  actionRevision = 0;
  onTick: (() => Promise<void>) | undefined;
  /** Is called at each tick in which the run is only waiting. */
  onWaiting: (() => void) | undefined;
  /** The number of the controller's finished requests, apart from those in the background. */
  requestCount = 0;
  /** All of them, because the request log keeps only the latest. */
  readonly #finished: RequestRecord[] = [];
  readonly #finishedWatches: RequestRecord[] = [];
  #lastFinishedId = 0;
  #stepStart = { timeMs: 0, afterId: 0 };
  /** The number of the controller's requests that were rejected, and that it should retry. */
  #rejectionCount = 0;
  /** The distinct requests of the current process. The first of each counts as activity. */
  readonly #distinctRequests = new Set<string>();
  /** The value of `activity` at the last tick. */
  #lastActivity = '';
  #lastRequestCount = 0;
  /** The number of consecutive ticks without any work. */
  #idleTicks = 0;
  /** The idle time since the last activity or request, apart from those in the background. */
  #silentMs = 0;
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
    const { controllerEnv: env, requestLog, user } = environment;
    const command = () =>
      this.usesPreviousVersion ? environment.previousCommand : environment.command;
    const prepare = () => this.#prepareStart();
    this.controller = new ControllerProcess({ command, env, prepare });
    environment.cluster.recorder.onWrite((record, write) => {
      if (!isChange(record, write, settings.scenario.ignore)) return;
      this.changeCount += 1;
      if (write.request.user === user) this.controllerChangeCount += 1;
    });
    requestLog.onFinished((record) => {
      if (record.user !== user) return;
      this.#finished.push(record);
      this.#lastFinishedId = Math.max(this.#lastFinishedId, record.id);
      if (this.#isBackground(record)) return;
      if (isWatch(record)) this.#finishedWatches.push(record);
      const { verb, path, name, code = 0, reason } = record;
      this.requestCount += 1;
      this.#distinctRequests.add(
        `${verb} ${path} ${name} ${code} ${record.command?.join(' ') ?? ''}`,
      );
      // Many controllers create or delete on each resync, and ignore these two errors.
      const isExpected = reason === 'AlreadyExists' || code === 404;
      if (writeVerbs.includes(verb) && isRejected(record) && !isExpected) this.#rejectionCount += 1;
    });
  }

  /** The number of the controller's writes that changed something or failed. */
  get writeCount(): number {
    return this.controllerChangeCount + this.#rejectionCount;
  }

  /** Changes whenever something happens that a verdict can depend on. */
  get activity(): string {
    return `${this.changeCount} ${this.#rejectionCount} ${this.#distinctRequests.size} ${this.#stepStart.timeMs}`;
  }

  get lastRequestId(): number {
    return Math.max(this.#lastFinishedId, ...this.#openRequests().map(({ id }) => id));
  }

  #openRequests(): RequestRecord[] {
    return this.environment.requestLog.findOpen(this.environment.user);
  }

  /** Returns the controller's requests, in the order of their arrival. */
  allRequests(afterId = 0): RequestRecord[] {
    return [...this.#finished, ...this.#openRequests()]
      .filter(({ id }) => id > afterId)
      .sort((a, b) => a.id - b.id);
  }

  /** Leaves out the background, except for rejections that can keep the controller from leading. */
  requests(afterId = 0): RequestRecord[] {
    return this.allRequests(afterId).filter(
      (record) => !this.#isBackground(record) || (isRejected(record) && record.kind !== 'Event'),
    );
  }

  /** Leader election and Events go on while a controller is at rest. */
  #isBackground(record: RequestRecord): boolean {
    const { group, kind, namespace, name } = record;
    if (kind === 'Event') return group === '' || group === 'events.k8s.io';
    const known = this.environment.cluster.recorder.named(record, namespace, name).at(-1);
    return known === undefined ? isKind(record, leaseKind) : isLock(known);
  }

  /** Whether the current process has sent a request. */
  get isConnected(): boolean {
    return this.lastRequestId > this.#startId;
  }

  /** Returns the watches that the current process has started. */
  watches(): RequestRecord[] {
    return [...this.#finishedWatches, ...this.#openRequests()].filter(
      (record) => record.id > this.#startId && isWatch(record) && !this.#isBackground(record),
    );
  }

  /** The resources that the controller reads with streaming lists, by `resourceNameOf`. */
  get streamedResources(): string[] {
    const { cluster, user } = this.environment;
    const names = cluster.recorder.requests
      .filter((it) => it.user === user && it.query.get('sendInitialEvents') === 'true')
      .map(({ resource: { plural, group } }) => resourceNameOf({ resource: plural, group }));
    return [...new Set(names)];
  }

  async snapshot(): Promise<Snapshot> {
    const { cluster, client, user: controllerUser } = this.environment;
    const { recorder } = cluster;
    // The Nodes are older than the recorder.
    const unlisted = recorder.list({ group: '', kind: 'Node' }).length === 0;
    const nodes = unlisted ? [{ apiVersion: 'v1', kind: 'Node' }] : [];
    await recorder.refresh(client, [...recorder.writtenKinds, ...nodes]);
    return takeSnapshot(recorder, {
      controllerUser,
      ignore: this.settings.scenario.ignore,
      resources: cluster.resources(),
      stepStartMs: this.#stepStart.timeMs,
      commands: this.allRequests(this.#stepStart.afterId)
        .filter((record) => !isRejected(record))
        .flatMap(({ name, command }) =>
          command ? `Pod ${name}: exec "${command.join(' ')}"` : [],
        ),
    });
  }

  /** Lets a short time pass. Rejects if the sweep is stopped, or with an OverloadError. */
  async tick(): Promise<void> {
    const startMs = performance.now();
    const utilization = performance.eventLoopUtilization();
    const isSteady = this.#idleTicks > ticksUntilSteady || this.#silentMs > steadySilenceMs;
    // Ticks grow with the wait, because many waiting runs would otherwise keep this process busy.
    const steadyTickMs = Math.min(Math.max(100, this.#silentMs / 20), 1000);
    await delay(isSteady ? steadyTickMs : tickMs);
    this.settings.signal.throwIfAborted();
    const overload = this.controller.exits.at(-1)?.log.find((line) => overloadPattern.test(line));
    if (overload !== undefined) throw new OverloadError(overload);
    await this.onTick?.();
    await this.controller.restartIfDue();
    // While this process has no time to spare, a TLS handshake or an event can be waiting for it.
    // Such a tick counts only after several ticks without any work.
    const hadSpareTime = performance.eventLoopUtilization(utilization).idle > 0;
    const saturatedMs = isSteady ? steadyTickMs : 0;
    const maxIdleMs = hadSpareTime ? (isSteady ? 2 * steadyTickMs : 1.2 * tickMs) : saturatedMs;
    // Reading the states of the threads is costly, and would add to the load for nothing.
    const isBusy = this.#isServing() || (maxIdleMs > 0 && this.controller.isRunnable);
    const idleMs = isBusy ? 0 : Math.min(performance.now() - startMs, maxIdleMs);
    const isActive = this.activity !== this.#lastActivity;
    this.#idleTicks = isBusy || isActive ? 0 : this.#idleTicks + Number(idleMs > 0);
    this.idleMs += idleMs;
    this.quietMs = isActive ? 0 : this.quietMs + idleMs;
    const hasRequested = this.requestCount !== this.#lastRequestCount;
    this.#silentMs = isActive || hasRequested ? 0 : this.#silentMs + idleMs;
    this.#lastActivity = this.activity;
    this.#lastRequestCount = this.requestCount;
    if (this.quietMs >= waitingAfterMs) this.onWaiting?.();
  }

  #isServing(): boolean {
    if (this.requestCount !== this.#lastRequestCount) return true;
    const { simulation } = this.environment.cluster;
    const { busy = [], timers = [] } = simulation?.pendingWork(timerHorizonMs) ?? {};
    const isServed = ({ id, verb, subresource, fault }: RequestRecord): boolean =>
      id > this.#startId && verb !== 'watch' && subresource !== 'log' && fault?.type !== 'hold';
    return busy.length + timers.length > 0 || this.#openRequests().some(isServed);
  }

  /**
   * Performs a step's action. `onBlocked` is called if that seems to need the controller: a webhook
   * fails, or a command takes long.
   * @throws InconclusiveError if the action fails or does not end.
   */
  async perform({ action }: Step, onBlocked?: () => Promise<void> | void): Promise<void> {
    this.#stepStart = { timeMs: performance.now(), afterId: this.lastRequestId };
    const { environment, settings } = this;
    const recordRevision = (): void => {
      this.actionRevision = environment.requestLog.revision;
    };
    if (action.type === 'start') return this.controller.start().then(recordRevision);
    const { signal } = this.#ended;
    let isBlocked = false;
    const pause = (): Promise<void> => {
      isBlocked = true;
      return delay(100, undefined, { signal });
    };
    const pendingAction = performAction(action, { environment, settings, pause, signal });
    const hasSettled = pendingAction.then(recordRevision).then(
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
    this.#silentMs = 0;
  }

  async restart(): Promise<void> {
    await this.controller.kill();
    await this.controller.start();
  }

  /** Releases the previous process's leadership, which would otherwise take 15 s to expire. */
  async #prepareStart(): Promise<void> {
    const { client, cluster, user } = this.environment;
    for (const record of cluster.recorder.records.filter(isLock)) {
      const { latest: lock, writes } = record;
      if (!writes.some(({ request }) => request.user === user)) continue;
      const release = isKind(record, leaseKind)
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
  readonly #startMs = performance.now();
  readonly #start: Record<'idleMs' | 'writeCount' | 'requestCount' | 'exitCount', number>;

  constructor(run: Run) {
    const { idleMs, writeCount, requestCount, controller } = run;
    this.#run = run;
    this.#start = { idleMs, writeCount, requestCount, exitCount: controller.exits.length };
  }

  get wallMs(): number {
    return performance.now() - this.#startMs;
  }

  get idleMs(): number {
    return this.#run.idleMs - this.#start.idleMs;
  }

  get writeCount(): number {
    return this.#run.writeCount - this.#start.writeCount;
  }

  get quietMs(): number {
    return this.#run.quietMs;
  }

  get requestCount(): number {
    return this.#run.requestCount - this.#start.requestCount;
  }

  get isCrashLooping(): boolean {
    return this.#run.controller.exits.length - this.#start.exitCount >= 3;
  }

  /** @throws InconclusiveError if far more real time than `timeoutMs` has passed, with little idle time. */
  checkProgress(timeoutMs: number): void {
    if (this.wallMs < maxWallMs(timeoutMs) + 10 * this.idleMs) return;
    throw new InconclusiveError(
      `the controller was still busy after ${seconds(this.wallMs)}; it sends requests or computes without a pause, or the machine is overloaded`,
    );
  }
}
