// One run, with its cluster and its controller process. It makes no decisions: its caller calls
// `perform(step)`, then `tick()` until it has seen enough, and then `snapshot()` to get the
// objects. Each tick sleeps briefly and updates the idle time.
import type {
  FaultHandle,
  RequestRecord,
} from '../../../apiserver/apimachinery/test-control-types.ts';
import { isRejected } from '../../../cluster/test-controls/match.ts';
import { sleep } from '../../../runtime/time/clock.ts';
import type { Expectation } from '../compare/expectation.ts';
import type { ProgramEvidence } from '../compare/checkpoint.ts';
import { InconclusiveError } from '../model/errors.ts';
import { formatCommandKey, type ObjectKey } from '../model/object-key.ts';
import type { Step } from '../model/scenario.ts';
import type { Snapshot } from '../model/snapshot.ts';
import { isChange, takeSnapshot } from '../normalize/take-snapshot.ts';
import { releaseLocks } from '../normalize/leader-lock.ts';
import { performAction } from './actions.ts';
import { ControllerProcess } from './controller-process.ts';
import { openEnvironment, type Environment } from './environment.ts';
import {
  addTick,
  maxIdleMsOfTick,
  nextTickMs,
  noIdleTime,
  restartQuietPeriod,
  shortTickMs,
} from './idle-time.ts';
import { LongTimers, timerHorizonMs } from './long-timers.ts';
import { RequestTracker } from './request-tracker.ts';
import type { Settings } from './settings.ts';
import { maxWallMs, seconds, Stopwatch } from './stopwatch.ts';

/** After this much quiet time, a run counts as only waiting, and calls `onWaiting`. */
const waitingAfterMs = 250;
const actionRetryMs = 100;
/** These kinds make up most of a cluster's data, and few controllers write them. */
const setupKinds = ['CustomResourceDefinition', 'ClusterRole', 'ClusterRoleBinding'];

/**
 * Matches client-go's errors for a server that is too slow. They point to an overloaded machine,
 * because no injected fault delays a lease renewal or a handshake.
 */
const overloadPattern = /failed to renew lease|TLS handshake timeout/i;

/** The controller exited because the machine was too slow. Its restart would be an unplanned fault. */
export class OverloadError extends Error {}

/** Is called at most once, if a step's action seems to be waiting for the controller. */
export type OnBlocked = () => Promise<void> | void;

/** Just before a step's action, or just after it, when the controller has not reacted yet. */
export type ActionEdge = 'before' | 'after';

/** A point in the cluster's history. A fault can later serve lists as they were at this revision. */
export interface Moment {
  readonly revision: number;
  /** The monotonic time. */
  readonly timeMs: number;
}

export class Run {
  readonly settings: Settings;
  readonly environment: Environment;
  readonly controller: ControllerProcess;
  readonly tracker: RequestTracker;
  readonly timers: LongTimers;
  /** The clean runs that limit `timers`. In those runs themselves, all timers fire. */
  expectation: Expectation | undefined;
  /** The number of writes, by any client, that changed a field which is compared between runs. */
  changeCount = 0;
  /** The number of those writes that the controller made. */
  controllerChangeCount = 0;
  /** The moments around the action of each step that has been performed. */
  readonly actions = new Map<Step, Record<ActionEdge, Moment>>();

  // `RunPool` sets the following two.

  /** If true, the cluster outlives the run, and the caller must close its environment. */
  isKept = false;
  /** Is called at each tick in which the run is only waiting, so that another run can start. */
  onWaiting: (() => void) | undefined;

  #crashRuleId: number | undefined;
  /** The length of the controller's log when it last changed an object, or a Pod last came up. */
  #lineCountAtLastProgress = 0;
  #listeningCount = 0;
  #usesPreviousVersion = false;
  /** The ID of the old version's last request, or 0 if there has been no upgrade. */
  #lastIdBeforeUpgrade = 0;
  #onTick: (() => Promise<void>) | undefined;
  #time = noIdleTime;
  /** A tick compares these with the current values, to see whether anything has happened. */
  #atLastTick = { activity: '', requestCount: 0 };
  #stepStart = { timeMs: 0, afterId: 0, lineCount: 0, failedConnectionCount: 0 };
  /** The `setupKinds` that nothing has written since the set-up, so that one list is enough. */
  readonly #unchangedKinds = new Set(setupKinds);
  #hasTakenSnapshot = false;
  /** Cancels a step's action that is still pending when the run ends. */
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
    this.tracker = new RequestTracker(environment);
    this.timers = new LongTimers(settings.quietMs);
    const { simulation } = environment.cluster;
    if (simulation !== undefined) simulation.clock.gate = this.timers;
    this.controller = new ControllerProcess({
      clock: settings.clock,
      command: () =>
        this.#usesPreviousVersion ? environment.previousCommand : environment.command,
      env: environment.controllerEnv,
      prepare: () => this.#prepareStart(),
    });
    environment.cluster.recorder.onWrite((record, write) => {
      this.#unchangedKinds.delete(record.kind);
      if (!isChange(record, write, settings.scenario.ignore)) return;
      this.changeCount += 1;
      const isByController = write.request.user === environment.user;
      if (isByController) this.controllerChangeCount += 1;
      if (isByController || record.kind === 'Pod' || record.kind === 'EndpointSlice')
        this.#lineCountAtLastProgress = this.controller.lineCount;
    });
  }

  /** The idle time since the run began. See idle-time.ts. */
  get idleMs(): number {
    return this.#time.idleMs;
  }

  /** The idle time since the last activity. */
  get quietForMs(): number {
    return this.#time.quietForMs;
  }

  /** The number of the controller's writes that changed something or failed. */
  get writeCount(): number {
    return this.controllerChangeCount + this.tracker.rejectionCount;
  }

  /**
   * A fingerprint that differs whenever something has happened: an object has changed, a write was
   * rejected, the controller has sent a request that it had not sent before, a Pod's program has begun
   * to listen, or a step has begun.
   */
  get activity(): string {
    const { rejectionCount, distinctCount } = this.tracker;
    const counts = [this.changeCount, rejectionCount, distinctCount, this.#listeningCount];
    return [...counts, this.#stepStart.timeMs].join(' ');
  }

  /** Whether the step's Pods have had the time to start, so that one that has not is stuck. */
  get havePodsSettled(): boolean {
    const { clock, quietMs } = this.settings;
    if (clock.monotonic() - this.#stepStart.timeMs < quietMs) return false;
    return this.quietForMs >= quietMs || !this.#isClusterBusy();
  }

  /** The ID of the controller's last request before the current step. */
  get stepStartId(): number {
    return this.#stepStart.afterId;
  }

  /** Undefined without --pod-program. */
  get programEvidence(): ProgramEvidence | undefined {
    const { programs } = this.environment;
    if (programs === undefined) return undefined;
    return {
      quietLog: this.controller.logSince(this.#lineCountAtLastProgress),
      failures: programs.listFailures(),
      outputs: programs.listOutputs(),
      unusedRules: programs.describeUnusedRules(),
    };
  }

  /** The controller's output during the current step. */
  get stepLog(): string[] {
    return this.controller.logSince(this.#stepStart.lineCount);
  }

  /** Whether the controller has tried to reach a network outside its sandbox in the current step. */
  get hasFailedConnections(): boolean {
    return this.controller.failedConnectionCount > this.#stepStart.failedConnectionCount;
  }

  /** Returns the controller's requests, without leader election and Events. */
  requests(afterId = 0): RequestRecord[] {
    return this.tracker.foreground(afterId);
  }

  async snapshot(): Promise<Snapshot> {
    const { cluster, client, user: controllerUser } = this.environment;
    const { recorder } = cluster;
    // The Nodes are older than the recorder, so it learns of them only from a list.
    const lacksNodes = recorder.list({ group: '', kind: 'Node' }).length === 0;
    const nodes = lacksNodes ? [{ apiVersion: 'v1', kind: 'Node' }] : [];
    const kinds = recorder.writtenKinds.filter(
      ({ kind }) => !this.#hasTakenSnapshot || !this.#unchangedKinds.has(kind),
    );
    await recorder.refresh(client, [...kinds, ...nodes]);
    this.#hasTakenSnapshot = true;
    return takeSnapshot(recorder, {
      controllerUser,
      ignore: this.settings.scenario.ignore,
      resources: cluster.resources(),
      nowMs: this.settings.clock.now(),
      stepStartMs: this.#stepStart.timeMs,
      commands: this.#execCommandsOfStep(),
    });
  }

  /** Lists the commands that the controller has run in Pods during the current step. */
  #execCommandsOfStep(): ObjectKey[] {
    return this.tracker
      .all(this.#stepStart.afterId)
      .filter((record) => !isRejected(record))
      .flatMap(({ name, command }) => (command ? [formatCommandKey(name, command)] : []));
  }

  /** Lets a short time pass. Rejects if `settings.signal` aborts, or with an OverloadError. */
  async tick(): Promise<void> {
    const { clock, signal } = this.settings;
    const startMs = clock.monotonic();
    const loopAtStart = performance.eventLoopUtilization();
    await sleep(clock, nextTickMs(this.#time));
    signal.throwIfAborted();
    this.#throwIfOverloaded();
    this.#checkPrograms();
    await this.#onTick?.();
    await this.controller.restartIfDue();
    // This fires the timers that are no longer held.
    if (this.hasOverdueTimer) this.environment.cluster.simulation?.clock.advance(0);

    const hadSpareTime = performance.eventLoopUtilization(loopAtStart).idle > 0;
    this.#updateIdleTime(startMs, hadSpareTime);
    if (this.quietForMs >= waitingAfterMs) this.onWaiting?.();
  }

  #checkPrograms(): void {
    const { programs } = this.environment;
    if (programs === undefined) return;
    programs.throwIfFailed();
    // A fault can make a real program exit, and the controller cannot recover until that restarts.
    if (programs.isWaitingForKubelet && this.hasOverdueTimer) this.timers.release();
    const { listeningCount } = programs;
    if (listeningCount > this.#listeningCount)
      this.#lineCountAtLastProgress = this.controller.lineCount;
    this.#listeningCount = listeningCount;
  }

  /** @param hadSpareTime Whether this process's event loop was idle at some point of the tick. */
  #updateIdleTime(tickStartMs: number, hadSpareTime: boolean): void {
    const current = { activity: this.activity, requestCount: this.tracker.finishedCount };
    const hadActivity = current.activity !== this.#atLastTick.activity;
    const hadRequest = current.requestCount !== this.#atLastTick.requestCount;
    this.#atLastTick = current;
    // `isRunnable` asks the operating system whether a thread of the controller wants the CPU. That is
    // costly, so it is skipped if the tick adds no idle time anyway.
    const canCountAsIdle = maxIdleMsOfTick(this.#time, hadSpareTime) > 0;
    const isBusy = hadRequest || this.#isClusterBusy() || (canCountAsIdle && this.#isRunnable());
    const elapsedMs = this.settings.clock.monotonic() - tickStartMs;
    this.#time = addTick(this.#time, { elapsedMs, hadSpareTime, isBusy, hadActivity, hadRequest });
  }

  #isRunnable(): boolean {
    return this.controller.isRunnable || this.environment.programs?.isRunnable === true;
  }

  /** Whether a simulated timer would have fired by now, if `timers` did not hold it back. */
  get hasOverdueTimer(): boolean {
    return this.environment.cluster.simulation?.clock.hasOverdueTimer === true;
  }

  /** The clean runs do not show which timers the previous version needs. */
  get #limitsTimers(): boolean {
    return this.expectation !== undefined && !this.#usesPreviousVersion;
  }

  #expectTimersOf(step: Step): void {
    const { expectation, timers, settings } = this;
    timers.beginStep(expectation?.timerDelaysMs(settings.scenario.steps.indexOf(step)) ?? []);
    if (!this.#limitsTimers) timers.release();
    // A timer of a schedule has another delay in each run.
    if (step.action.type === 'advanceTime') timers.release(step.action.ms);
  }

  #throwIfOverloaded(): void {
    const lastExit = this.controller.exits.at(-1);
    const line = lastExit?.log.find((text) => overloadPattern.test(text));
    if (line !== undefined) throw new OverloadError(line);
  }

  #isClusterBusy(): boolean {
    if (this.environment.programs?.isSyncing === true) return true;
    const { simulation } = this.environment.cluster;
    const { busy = [], timers = [] } = simulation?.pendingWork(timerHorizonMs) ?? {};
    return busy.length > 0 || timers.length > 0 || this.tracker.isBeingServed;
  }

  /**
   * Performs a step's action, and keeps ticking meanwhile. `onBlocked` is called if the action
   * seems to be waiting for the controller: a request is retried because a webhook has failed, or the
   * command of a `run` step takes longer than the quiet period.
   * @throws InconclusiveError if the action fails or does not end.
   */
  async perform(step: Step, onBlocked?: OnBlocked): Promise<void> {
    const { environment, settings } = this;
    const { clock } = settings;
    const { action } = step;
    this.#stepStart = {
      timeMs: clock.monotonic(),
      afterId: this.tracker.lastId,
      lineCount: this.controller.lineCount,
      failedConnectionCount: this.controller.failedConnectionCount,
    };
    this.#expectTimersOf(step);
    const before = this.#now();
    const recordMoments = (): void => {
      this.actions.set(step, { before, after: this.#now() });
    };
    if (action.type === 'start') return this.controller.start().then(recordMoments);

    const { signal } = this.#ended;
    let hasRetried = false;
    const waitBeforeRetry = async (): Promise<void> => {
      hasRetried = true;
      await sleep(clock, actionRetryMs, signal);
      signal.throwIfAborted();
    };
    const isBlocked = (wallMs: number): boolean =>
      hasRetried || (action.type === 'run' && wallMs >= settings.quietMs);
    const pendingAction = performAction(action, { environment, settings, waitBeforeRetry, signal });
    await this.#tickUntilActionEnds(pendingAction.then(recordMoments), isBlocked, onBlocked);
    if (this.#limitsTimers) this.timers.holdUnexpected();
    this.restartQuietPeriod();
    // If the action has failed, this throws its error.
    return pendingAction;
  }

  /** Ticks until the action has succeeded or failed. Calls `onBlocked` when it is first blocked. */
  async #tickUntilActionEnds(
    action: Promise<void>,
    isBlocked: (wallMs: number) => boolean,
    onBlocked: OnBlocked | undefined,
  ): Promise<void> {
    const { clock, timeoutMs } = this.settings;
    const actionEnded = Promise.allSettled([action]).then(() => true);
    const endsWithinTick = (): Promise<boolean> =>
      Promise.race([actionEnded, sleep(clock, shortTickMs).then(() => false)]);
    const stopwatch = new Stopwatch(this);
    let hasReportedBlock = false;
    while (!(await endsWithinTick())) {
      await this.tick();
      const { wallMs } = stopwatch;
      if (wallMs > maxWallMs(timeoutMs))
        throw new InconclusiveError(`the step did not end within ${seconds(wallMs)}`);
      // The command of a `run` step may be waiting for a timer.
      if (stopwatch.idleMs > timeoutMs) this.timers.release();
      if (!hasReportedBlock && isBlocked(wallMs)) {
        hasReportedBlock = true;
        await onBlocked?.();
      }
    }
  }

  #now(): Moment {
    const { revision } = this.environment.requestLog;
    return { revision, timeMs: this.settings.clock.monotonic() };
  }

  /** Gives the controller time to react to something that is not a change to an object. */
  restartQuietPeriod(): void {
    this.#time = restartQuietPeriod(this.#time);
  }

  async restart(): Promise<void> {
    await this.controller.kill();
    await this.controller.start();
  }

  /** Restarts the controller while the rule holds a response. The evidence marks that request. */
  crashAt(rule: FaultHandle): Promise<void> {
    this.#crashRuleId = rule.id;
    return this.restart();
  }

  get crashRuleId(): number | undefined {
    return this.#crashRuleId;
  }

  /** Makes each start run the command of --upgrade-from, until `upgrade` is called. */
  startWithPreviousVersion(): void {
    this.#usesPreviousVersion = true;
  }

  async upgrade(): Promise<void> {
    await this.controller.kill();
    this.#usesPreviousVersion = false;
    this.#lastIdBeforeUpgrade = this.tracker.lastId;
    await this.controller.start();
  }

  /** Returns all requests of the controller, apart from those of its previous version. */
  requestsOfCurrentVersion(): RequestRecord[] {
    return this.#usesPreviousVersion ? [] : this.tracker.all(this.#lastIdBeforeUpgrade);
  }

  /** Sets the function that each tick calls, so that a fault can act at a certain moment. */
  onEachTick(onTick: () => Promise<void>): void {
    this.#onTick = onTick;
  }

  async #prepareStart(): Promise<void> {
    const { client, cluster, user } = this.environment;
    // The new process would otherwise wait for the old one's leader lock to expire.
    await releaseLocks(client, cluster.recorder.records, user);
    this.tracker.markProcessStart();
    this.restartQuietPeriod();
  }
}
