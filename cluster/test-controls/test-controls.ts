// The one implementation of each test control. The library and the JSON routes both call it, so it
// validates all of its input.
import { setMaxListeners } from 'node:events';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { InputError } from '../../runtime/options/fields.ts';
import type { NarrowingOptionType } from '../../runtime/options/option-validation.ts';
import { formatOptionValue } from '../../runtime/options/option-validation.ts';
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient, ObjectRef } from '../../apiserver/apimachinery/local-client-types.ts';
import type { UserInfo } from '../../apiserver/apimachinery/user-info.ts';
import { checkRef } from '../../apiserver/object-client/check-arguments.ts';
import { ClusterError, WaitTimeoutError } from '../cluster-error.ts';
import type { RestoreResetPoint } from './reset.ts';
import { settle, waitUntilIdle } from './settle.ts';
import type { PodBehavior, PodFailure } from '../../simulation/behaviors/types.ts';
import type { Controls } from '../../simulation/controls.ts';
import type { Simulation } from '../../simulation/simulation.ts';
import {
  summarizeByCount,
  describeNearMatches,
  describeRejections,
  describeRequest,
  describeUnreadyPods,
  describeWorkloadsWithoutNodes,
} from './diagnosis.ts';
import { readDurations, toMs } from './durations.ts';
import { ExecScripts } from './exec-scripts.ts';
import { FaultSet } from './fault-set.ts';
import type { LagClock } from './faulty-watch.ts';
import type { Fault } from './fault.ts';
import { isRejected, writeVerbs } from './match.ts';
import { parseExecRule, parseFaultRule, parseQuery } from './parse.ts';
import type { RequestLog } from './request-log.ts';
import type { Rules } from './rules-file.ts';
import type {
  CommandOptions,
  CommandResult,
  ExecFunction,
  ExecRule,
  ExecScriptHandle,
  FaultHandle,
  FaultRule,
  RequestMatch,
  RequestRecord,
  UnmatchedRule,
} from '../../apiserver/apimachinery/test-control-types.ts';
import type { SettleDeps } from './settle.ts';
import type { ClientOptions } from '../../apiserver/rest/local-client.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import { readFields, readOptional } from './read-fields.ts';

const aCount: NarrowingOptionType<number> = {
  description: 'an integer of at least 1',
  accepts: (value): value is number => Number.isSafeInteger(value) && Number(value) >= 1,
};

export interface TestControlsDeps {
  readonly api: SettleDeps & { readonly clock: Clock };
  readonly createClient: (user: UserInfo, options: ClientOptions) => LocalClient;
  readonly requestLog: RequestLog;
  readonly client: LocalClient;
  readonly simulation: Simulation | undefined;
  /** Undefined unless the store is in memory. */
  readonly restore: RestoreResetPoint | undefined;
  /** The rules that flags define. They are part of the initial state, which a reset restores. */
  readonly initialRules: Rules;
  readonly onWarning: (text: string) => void;
  /** Is called at a reset and at the end, for each rule that has affected nothing. */
  readonly onUnmatched: (rule: FaultRule | ExecRule) => void;
}

/** Shorter than the timeout of test frameworks, so that its report is shown. */
const defaultTimeoutMs = 4000;
/** Long enough for a rollout of several thousand Pods. */
const idleTimeoutMs = 60_000;
const maxAdvanceMs = 3660 * 24 * 3600_000;
/** How far back a diagnosis looks for rejections. */
const recentMs = 60_000;

export class TestControls {
  readonly #deps: TestControlsDeps;
  readonly #faults = new FaultSet();
  readonly #execScripts: ExecScripts;
  readonly #stopped = new AbortController();
  #lastRuleId = 0;
  /**
   * Each reset adds a new copy of each initial rule. This holds the first copy that applied, or
   * else the latest, so that a rule is reported only if it affected nothing in any test.
   */
  readonly #initialFaults = new Map<FaultRule, Fault>();

  constructor(deps: TestControlsDeps) {
    this.#deps = deps;
    deps.requestLog.interceptor = this.#faults.intercept;
    this.#execScripts = new ExecScripts(deps.initialRules.exec);
    if (deps.simulation) deps.simulation.execScripts = this.#execScripts;
    // Each running command adds a listener.
    setMaxListeners(0, this.#stopped.signal);
    this.#addInitialRules();
  }

  #addInitialRules(): void {
    for (const rule of this.#deps.initialRules.faults) {
      const fault = this.#addFault(rule);
      if (!this.#initialFaults.get(rule)?.count) this.#initialFaults.set(rule, fault);
    }
  }

  #addFault(rule: FaultRule): Fault {
    return this.#faults.add(++this.#lastRuleId, rule, this.#deps.requestLog.revision);
  }

  /** Returns an in-process client whose rejected writes are logged, so that reports show them. */
  client(user: UserInfo): LocalClient {
    const { createClient, requestLog, onWarning: onAnyWarning } = this.#deps;
    return createClient(user, { onAnyWarning, onRejectedWrite: requestLog.addRejection });
  }

  requests(query: unknown = {}): RequestRecord[] {
    const parsed = validate(() => parseQuery(query));
    // An empty result for a misspelled resource would let `no request was sent` pass unnoticed.
    for (const name of this.#unservedResources(parsed))
      if (this.#deps.requestLog.find({ resource: name }).length === 0)
        throw new ClusterError(`invalid resource "${name}": ${this.#explainUnserved(name)}`);
    return this.#deps.requestLog.find(parsed);
  }

  /** Returns the names without wildcards in `match.resource` that this server does not serve. */
  #unservedResources({ resource = [] }: RequestMatch = {}): string[] {
    const served = new Set(this.#deps.requestLog.servedResources.map(({ plural }) => plural));
    return [resource].flat().filter((name) => /^[^*]+$/.test(name) && !served.has(name));
  }

  /** Returns the plural for the singular or short name of a served resource. */
  #pluralOf(name: string): string | undefined {
    return this.#deps.requestLog.servedResources.find(
      ({ singular, shortNames }) => singular === name || shortNames.includes(name),
    )?.plural;
  }

  #explainUnserved(name: string): string {
    const plural = this.#pluralOf(name);
    return plural === undefined
      ? 'it is not served, and no logged request names it'
      : `use the plural name "${plural}"`;
  }

  inject(input: unknown): FaultHandle {
    this.checkRunning();
    const rule = validate(() => parseFaultRule(input));
    // Other unserved names are allowed, because their CRD may be created later.
    for (const name of this.#unservedResources(rule.match))
      if (this.#pluralOf(name) !== undefined)
        throw new ClusterError(`invalid match.resource "${name}": ${this.#explainUnserved(name)}`);
    const { revision } = this.#deps.requestLog;
    if (rule.action.type === 'stale-read' && (rule.action.revision ?? 0) > revision)
      throw new ClusterError(`invalid action.revision: the current revision is ${revision}`);
    return this.#handleOf(this.#addFault(rule));
  }

  /** Makes clients fall back to lists, which a `stale-read` rule can affect. */
  refuseStreamingLists(): void {
    this.#faults.refusesStreamingLists = true;
  }

  /** Makes `watch-lag` rules count another time, such as that in which a client is idle. */
  measureLagWith(clock: LagClock): void {
    this.#faults.lagClock = clock;
  }

  /** Returns the rules that have not been removed. */
  faults(): FaultHandle[] {
    return this.#faults.all
      .filter(({ isRemoved }) => !isRemoved)
      .map((fault) => this.#handleOf(fault));
  }

  #handleOf(fault: Fault): FaultHandle {
    return {
      id: fault.id,
      rule: structuredClone(fault.rule),
      get count() {
        return fault.count;
      },
      applied: (options = {}) => this.#waitUntilApplied(fault, options),
      release: () => {
        fault.release();
      },
      remove: () => {
        fault.remove();
      },
    };
  }

  async #waitUntilApplied(fault: Fault, options: unknown): Promise<void> {
    const fields = validate(() => readFields(options, 'a set of options', ['count', 'timeoutMs']));
    const expected = validate(() => readOptional(fields, 'count', aCount)) ?? 1;
    const durations = { ...fields, count: undefined };
    const { timeoutMs } = readDurations('applied', durations, { timeoutMs: defaultTimeoutMs });
    await fault.waitForCount(expected, timeoutMs);
    if (fault.count >= expected) return;
    this.checkRunning();
    const progress = `rule ${fault.id} was applied ${fault.count} of ${expected} times`;
    if (fault.isRemoved) throw new ClusterError(`${progress} before it was removed`);
    const seen = this.#recentRequests().filter(({ resource }) => resource !== '');
    throw new WaitTimeoutError(
      [
        `${progress} within ${timeoutMs / 1000} s: ${JSON.stringify(fault.rule)}`,
        seen.length === 0 ? 'no client has sent a request over HTTPS' : 'recent requests:',
        ...summarizeByCount(seen, describeRequest),
      ].join('\n  '),
    );
  }

  /** Returns the rules that were added since the last reset and have affected nothing. */
  unmatchedRules(): UnmatchedRule[] {
    return this.#unmatchedOf(this.#faults.all.filter(({ rule }) => !this.#initialFaults.has(rule)));
  }

  /** Returns the exec rules that were added since the last reset and have answered nothing. */
  unusedExecRules(): ExecRule[] {
    return this.#execScripts.unusedRules('added');
  }

  #unmatchedOf(faults: readonly Fault[]): UnmatchedRule[] {
    return faults
      .filter(({ count, rule }) => count === 0 && rule.optional !== true)
      .map(({ id, rule }) => {
        const nearMatches = describeNearMatches(rule.match, this.#deps.requestLog.find());
        return { id, rule, count: 0, ...(nearMatches.length > 0 && { nearMatches }) };
      });
  }

  /** Also includes the rules that flags define. */
  #allUnmatchedRules(): UnmatchedRule[] {
    return [...this.unmatchedRules(), ...this.#unmatchedOf([...this.#initialFaults.values()])];
  }

  async diagnose(): Promise<string[]> {
    this.checkRunning();
    const { client, simulation } = this.#deps;
    return [
      ...describeRejections(this.#recentRequests()),
      ...summarizeByCount(
        this.#deps.requestLog
          .find()
          .filter(({ open, fault }) => open && this.#isHolding(fault?.id)),
        (record) => `${describeRequest(record)}: ${record.fault?.type ?? ''}`,
        ({ fault }) => ` (injected by rule ${fault?.id ?? ''})`,
      ),
      ...(await describeUnreadyPods(client, simulation !== undefined)),
      ...(simulation === undefined ? await describeWorkloadsWithoutNodes(client) : []),
      ...this.#allUnmatchedRules().flatMap(({ id, rule, nearMatches = [] }) => [
        `rule ${id} never matched: ${JSON.stringify(rule)}`,
        ...nearMatches.map((line) => `  nearly matched: ${line}`),
      ]),
      ...this.unusedExecRules().map((rule) => `exec rule never matched: ${JSON.stringify(rule)}`),
    ];
  }

  #isHolding(id: number | undefined): boolean {
    return this.#faults.all.some((fault) => fault.id === id && fault.isHolding);
  }

  #recentRequests(): RequestRecord[] {
    const since = new Date(this.#deps.api.clock.now() - recentMs).toISOString();
    return this.#deps.requestLog.find().filter(({ time, open }) => open || time >= since);
  }

  /** Resolves to the rules that it removed and that had affected nothing. */
  async reset(): Promise<UnmatchedRule[]> {
    const { restore, simulation, requestLog, onUnmatched } = this.#deps;
    if (restore === undefined) {
      throw new ClusterError(
        'reset() requires an in-memory cluster, but dataDir or etcdServers is set',
      );
    }
    // During shutdown the store still accepts writes, but the watch caches no longer follow it.
    this.checkRunning();
    const unmatched = this.unmatchedRules();
    for (const { rule } of unmatched) onUnmatched(rule);
    for (const rule of this.unusedExecRules()) onUnmatched(rule);
    this.#faults.clear();
    this.#execScripts.clear();
    try {
      await (simulation?.reset(restore) ?? restore());
    } catch (error) {
      this.checkRunning(error);
      throw new ClusterError(`the cluster was not reset: ${errorMessage(error)}`, { cause: error });
    }
    requestLog.clear();
    // Concurrent resets must not each add a copy.
    if (!this.#faults.all.some(({ rule }) => this.#initialFaults.has(rule)))
      this.#addInitialRules();
    return unmatched;
  }

  async settled(options: unknown = {}): Promise<void> {
    this.checkRunning();
    const { api, simulation, requestLog } = this.#deps;
    const defaults = { quietMs: 200, timeoutMs: defaultTimeoutMs };
    const durations = readDurations('settled', options, defaults);
    // A write that is rejected repeatedly shows that a client is still retrying.
    const rejected = new Set(this.#recentRequests().filter(isRejectedWrite).map(attemptOf));
    let retryCount = 0;
    const stopCounting = requestLog.onFinished((record) => {
      if (!isRejectedWrite(record)) return;
      if (rejected.has(attemptOf(record))) retryCount += 1;
      rejected.add(attemptOf(record));
    });
    await settle(api, simulation, {
      ...durations,
      signal: this.#stopped.signal,
      clients: {
        retryCount: () => retryCount,
        pendingWork: () => this.#faults.pendingWork(),
        diagnose: () => this.diagnose(),
      },
    }).finally(stopCounting);
  }

  async advanceTime(duration: unknown, options: unknown = {}): Promise<void> {
    const simulation = this.#requireSimulation('advanceTime');
    const ms = toMs(duration);
    if (ms === undefined || ms > maxAdvanceMs)
      throw new ClusterError(
        `advanceTime() expects milliseconds from 0 to ten years, not ${formatOptionValue(duration)} (or a duration such as "10m")`,
      );
    const { timeoutMs } = readDurations('advanceTime', options, { timeoutMs: idleTimeoutMs });
    await simulation.advanceTime(ms, () => this.#waitUntilIdle(simulation, timeoutMs));
  }

  /** Reads an object without passing the faults and the request log. Undefined if it is missing. */
  async get(ref: ObjectRef): Promise<KubeObject | undefined> {
    try {
      return await this.#deps.client.get(ref);
    } catch (error) {
      // The error for an unknown kind is also a 404, but names no object.
      if (error instanceof ApiError && error.code === 404 && error.details?.name) return undefined;
      throw error;
    }
  }

  /** Creates or updates an object without passing the faults and the request log. */
  apply(object: object): Promise<KubeObject> {
    // Safe because the client validates the object.
    const manifest = object as KubeObject;
    return this.#deps.client.apply(manifest, { force: true, fieldValidation: 'Strict' });
  }

  async setPodBehavior(pod: ObjectRef | string, behavior: PodBehavior): Promise<void> {
    if (typeof pod !== 'string') checkRef('setPodBehavior()', pod);
    await this.#simulationControls('setPodBehavior').setPodBehavior(pod, behavior);
  }

  async failPod(pod: ObjectRef | string, failure: PodFailure = {}): Promise<void> {
    if (typeof pod !== 'string') checkRef('failPod()', pod);
    await this.#simulationControls('failPod').failPod(pod, failure);
  }

  async stopNode(name: string): Promise<void> {
    await this.#simulationControls('stopNode').setNodeStopped(name, true);
  }

  async startNode(name: string): Promise<void> {
    await this.#simulationControls('startNode').setNodeStopped(name, false);
  }

  scriptExec(source: ExecRule | ExecFunction): ExecScriptHandle {
    this.#requireSimulation('scriptExec');
    const script = typeof source === 'function' ? source : validate(() => parseExecRule(source));
    return this.#execScripts.add(++this.#lastRuleId, script);
  }

  /** Returns false if there is no such script. */
  removeExecScript(id: number): boolean {
    return this.#execScripts.remove(id);
  }

  /** Runs a program on this machine, so it has no route. */
  async exec(
    kubeconfigPath: () => string,
    program: string,
    args: readonly string[],
    options: CommandOptions,
  ): Promise<CommandResult> {
    const { runCommand } = await import('./run-command.ts');
    this.checkRunning();
    const cluster = { kubeconfigPath: kubeconfigPath(), stopped: this.#stopped.signal };
    return runCommand(program, args, options, cluster);
  }

  #waitUntilIdle(simulation: Simulation, timeoutMs = idleTimeoutMs): Promise<void> {
    return waitUntilIdle(this.#deps.api, simulation, { timeoutMs, signal: this.#stopped.signal });
  }

  #simulationControls(method: string): Controls {
    const simulation = this.#requireSimulation(method);
    return simulation.controls(this.#deps.client, () => this.#waitUntilIdle(simulation));
  }

  #requireSimulation(method: string): Simulation {
    this.checkRunning();
    const { simulation } = this.#deps;
    if (simulation !== undefined) return simulation;
    throw new ClusterError(`${method}() requires the option simulatedNodes (--simulated-nodes)`);
  }

  /** @throws ClusterError if the cluster is stopped. */
  checkRunning(cause?: unknown): void {
    if (this.#stopped.signal.aborted) throw new ClusterError('the cluster is stopped', { cause });
  }

  /** Ends all waits and holds. */
  stop(): void {
    if (this.#stopped.signal.aborted) return;
    this.#stopped.abort(new ClusterError('the cluster is stopped'));
    for (const { rule } of this.#allUnmatchedRules()) this.#deps.onUnmatched(rule);
    for (const rule of this.#execScripts.unusedRules('all')) this.#deps.onUnmatched(rule);
    this.#faults.clear();
  }
}

/** Controllers create and delete without looking first, and take these answers for success. */
const isAlreadyDone = ({ verb, subresource, reason, fault }: RequestRecord): boolean =>
  fault === undefined &&
  (verb.startsWith('delete') || subresource === 'eviction'
    ? reason === 'NotFound'
    : reason === 'AlreadyExists');

/** Leases are excluded, because a standby controller keeps failing to acquire one. */
const isRejectedWrite = (record: RequestRecord): boolean =>
  isRejected(record) &&
  writeVerbs.includes(record.verb) &&
  record.resource !== 'leases' &&
  !isAlreadyDone(record);

/** Returns a key that is the same for all attempts of one write. */
const attemptOf = (record: RequestRecord): string =>
  JSON.stringify([describeRequest(record), record.namespace, record.generateName ?? record.name]);

function validate<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw error instanceof InputError ? new ClusterError(error.message) : error;
  }
}
