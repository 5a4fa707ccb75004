// Runs a cluster inside the calling process, mainly for testing operators and controllers. The
// `frontdesk` package exports everything here.
import assert from 'node:assert/strict';
import { channel } from 'node:diagnostics_channel';
import { setImmediate } from 'node:timers';
import {
  groupsOrDefault,
  withImpliedGroups,
} from '../apiserver/auth/authentication/implied-groups.ts';
import { asClusterError, ClusterError } from './cluster-error.ts';
import { formatClusterEvent } from './server/raft-event-messages.ts';
import { KubeconfigFile } from './server/certs/kubeconfig-file.ts';
import { createLogger, type LogLine } from './server/logger.ts';
import { printWarning } from './server/print-warning.ts';
import type { ManifestSource } from './server/initial-objects/manifests.ts';
import { admin } from './server/serving/test-controls.ts';
import { debuggingConsole } from './server/serving/console.ts';
import { keepProcessAlive } from '../runtime/process/keep-process-alive.ts';
import { startServer, type RunningServer } from './server/server.ts';
import { configFromOptions, type FlagOptions } from './flags/library-options.ts';
import { releaseFromEnvironment } from './flags/runtime-config.ts';
import { bindMethods } from '../apiserver/apimachinery/bind-methods.ts';
import { publicClient } from '../apiserver/object-client/public-client.ts';
import { deduplicate } from '../runtime/collections/deduplicate.ts';
import type {
  UntypedObject,
  LocalClient as ClientOf,
  ObjectRef,
  Subresource as SubresourceOf,
} from '../apiserver/apimachinery/local-client-types.ts';
import type {
  PodBehavior,
  PodBehaviorFunction,
  PodBehaviorRule,
  PodFailure,
} from '../simulation/behaviors/types.ts';
import { createWaits } from './test-controls/wait-for.ts';
import type { Waits } from './test-controls/wait-types.ts';
import type { TestControls } from './test-controls/test-controls.ts';
import type {
  CommandOptions,
  CommandResult,
  Duration,
  ExecFunction,
  ExecRule,
  ExecScriptHandle,
  FaultHandle,
  FaultRule,
  RequestQuery,
  RequestRecord,
  TestFailure,
  UnmatchedRule,
} from '../apiserver/apimachinery/test-control-types.ts';
import { systemClock, type Clock } from '../runtime/time/clock.ts';
import {
  aClock,
  aFunction,
  aSignal,
  aString,
  formatOptionValue,
  strings,
  findInvalidOption,
} from '../runtime/options/option-validation.ts';

export { ClusterError };
export { ApiError } from '../apiserver/apimachinery/api-error.ts';
export type {
  UntypedObject,
  ApplyOptions,
  CallOptions,
  ChangeOptions,
  DeleteOptions,
  GetOptions,
  KindRef,
  ListOptions,
  ObjectLike,
  ObjectList,
  ObjectRef,
  PatchOptions,
  Selectors,
  Stored,
  SubresourceOptions,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from '../apiserver/apimachinery/local-client-types.ts';
export type { KubeObject, ObjectMeta } from '../apiserver/apimachinery/kube-object.ts';
export type * from '../schemas/built-in-types.js';
export type * from '../simulation/behaviors/types.ts';
export type * from '../apiserver/apimachinery/test-control-types.ts';
export type { Clock, FlagOptions, LogLine, ManifestSource };

/** An in-process Kubernetes API client that acts as one user. */
export type LocalClient = ClientOf<UntypedObject>;
/** A client for one subresource of an object, such as `status`, `scale` or `eviction`. */
export type Subresource = SubresourceOf<UntypedObject>;

/** The options of {@link startCluster}: one for each server flag, plus those below. */
export interface ClusterOptions extends FlagOptions {
  /**
   * CRDs to install: files, directories, globs such as `config/crd/*.yaml`, or objects. They are
   * served by the time startCluster resolves. Manifests of other kinds are skipped.
   */
  readonly crds?: ManifestSource | readonly ManifestSource[] | undefined;
  /**
   * Objects to create at startup, including their status: YAML or JSON files, directories, globs or
   * objects.
   */
  readonly objects?: ManifestSource | readonly ManifestSource[] | undefined;
  /**
   * Starts the web console with the cluster, so that it records each step of every request. Get its
   * address from {@link Cluster.consoleLink}. Default: false.
   */
  readonly console?: boolean | undefined;
  /**
   * Receives the server's log lines, and each distinct API warning once. `console.error` works as a
   * value. Default: no logging, except that ignored settings and rules that never matched go to
   * `console.warn`.
   */
  readonly log?: ((line: LogLine) => void) | undefined;
  /**
   * The clock for leases, timestamps and controllers. It does not affect Node.js connection
   * timeouts or certificate validity. Default: the system clock.
   */
  readonly clock?: Clock | undefined;
  /**
   * Returns a uniform number in [0, 1), for generateName suffixes, cluster IPs and node ports.
   * Default: Math.random.
   */
  readonly random?: (() => number) | undefined;
  /**
   * With `simulatedNodes`, chooses what a Pod does. It takes precedence over the Pod's annotation.
   * @example
   *   podBehavior: (pod) => (pod.metadata.labels?.app === 'db' ? 'crash-loop' : undefined)
   */
  readonly podBehavior?: PodBehaviorFunction | undefined;
  /**
   * With `simulatedNodes`, rules for Pods that have no behavior annotation. The first match wins.
   * @example
   *   podBehaviorRules: [{ image: '*:broken', behavior: 'image-pull-error' }]
   */
  readonly podBehaviorRules?: readonly PodBehaviorRule[] | undefined;
  /** Cancels startup. startCluster then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** A user identity for {@link Cluster.addUser}. */
export interface User {
  readonly name: string;
  readonly groups?: readonly string[] | undefined;
}

/** The options of {@link Cluster.settled}. */
export interface SettledOptions {
  /** How long nothing may be written. Default: 200 ms. */
  readonly quietMs?: Duration | undefined;
  /** The time after which a write fails the call. Default: 4 seconds. */
  readonly timeoutMs?: Duration | undefined;
}

/** The options of {@link Cluster.advanceTime}. */
export interface AdvanceTimeOptions {
  /** How long the controllers may stay busy after a timer, in real time. Default: 1 minute. */
  readonly timeoutMs?: Duration | undefined;
}

/** A running cluster, as returned by {@link startCluster}. */
export interface Cluster extends Waits {
  /** The API server's URL, such as `https://127.0.0.1:6443`. */
  readonly url: string;
  /**
   * The contents of the admin kubeconfig, suitable for `loadFromString` of @kubernetes/client-node.
   */
  readonly kubeconfig: string;
  /**
   * The path of the admin kubeconfig, for kubectl, helm and other programs. A temporary file is
   * written on first access if there is none.
   *
   * Start such programs with {@link Cluster.exec}. `execFileSync` blocks this process, so the
   * server cannot respond.
   * @throws ClusterError if a temporary file is needed and the cluster is stopped.
   */
  readonly kubeconfigPath: string;
  /**
   * Returns an in-process client for a user (default: the admin). Authorization, validation and
   * errors are the same as over HTTPS.
   * @throws ClusterError if the user or groups are invalid.
   * @example
   *   await cluster.client('alice', ['dev']).list({ apiVersion: 'v1', kind: 'Pod' });
   */
  client(user?: string, groups?: readonly string[]): LocalClient;
  /**
   * Issues a client certificate for the user and returns the contents of a kubeconfig. It grants no
   * RBAC permissions.
   * @throws ClusterError if the user is invalid.
   * @example
   *   const kubeconfig = await cluster.addUser({ name: 'alice', groups: ['dev'] });
   */
  addUser(user: User): Promise<string>;
  /**
   * Restores the state that the cluster had when startCluster resolved, including `crds` and
   * `objects`. The URL and kubeconfigs stay valid. Open watches receive an event for each changed
   * object and continue. It also removes all injected rules and empties the request log.
   * @throws ClusterError if the cluster is stopped or is not in memory.
   */
  reset(): Promise<void>;
  /**
   * Resolves when nothing has been written for `quietMs` and no simulated work is due within that
   * time. Lease renewals and writes that change nothing do not count. A client that repeats a
   * rejected write does, except for AlreadyExists and a deletion's NotFound, and so do lagging watch
   * events. It needs no simulated nodes.
   * @throws ClusterError on timeout, with a report of the writers and the objects that they change.
   * @example
   *   await cluster.client().create(website);
   *   await cluster.settled();
   */
  settled(options?: SettledOptions): Promise<void>;
  /**
   * Returns the open HTTPS requests and the last 10,000 finished ones, oldest first. Of the
   * in-process calls, only the rejected writes of `client(user)` are logged.
   * @throws ClusterError if the query is invalid.
   * @example
   *   const denied = cluster.requests({ user: 'operator', code: 403 });
   */
  requests(query?: RequestQuery): RequestRecord[];
  /**
   * Adds a fault rule for requests over HTTPS. In-process clients are not affected.
   * @throws ClusterError if the rule is invalid or the cluster is stopped.
   * @example
   *   const fault = cluster.inject({
   *     match: { verb: 'create', resource: 'configmaps' },
   *     times: 1,
   *     action: { type: 'lost-response' },
   *   });
   *   await fault.applied();
   */
  inject(rule: FaultRule): FaultHandle;
  /**
   * Gives the output and exit code of commands in simulated Pods, as run by `kubectl exec`. The
   * first script that matches wins. No command is executed.
   * @throws ClusterError if the rule is invalid, or the cluster has no simulated nodes.
   * @example
   *   cluster.scriptExec({ match: { command: 'pg_isready*' }, stdout: 'accepting connections\n' });
   */
  scriptExec(script: ExecRule | ExecFunction): ExecScriptHandle;
  /**
   * Runs a program on this machine, without a shell, in an environment that leads to this cluster
   * only. It acts as the administrator. `stop()` kills it, but not its children.
   * @throws ClusterError if it fails. The error has `exitCode`, `stdout` and `stderr`.
   * @example
   *   const { stdout } = await cluster.exec('kubectl', ['get', 'namespaces']);
   */
  exec(program: string, args?: readonly string[], options?: CommandOptions): Promise<CommandResult>;
  /** Returns the rules that were added since the last reset and have affected nothing. */
  unmatchedRules(): UnmatchedRule[];
  /**
   * Returns lines that may explain a failed test: recent rejections, requests that a rule holds,
   * Pods that are not ready, and rules that never matched.
   * @throws ClusterError if the cluster is stopped.
   */
  diagnose(): Promise<string[]>;
  /**
   * Returns a new single-use link to the read-only web console, which lists the requests and their
   * changes. It starts the console if the `console` option has not.
   * @param failure The failure on which the console opens, until the next reset.
   * @throws ClusterError if the cluster is stopped.
   * @example
   *   console.log(await cluster.consoleLink());
   */
  consoleLink(failure?: TestFailure): Promise<string>;
  /**
   * Returns one HTML page with the failure, the diagnosis, and the requests and changes since the
   * last reset. The page needs no server, and has no Secret values.
   * @throws ClusterError if the cluster is stopped.
   * @example
   *   await writeFile('report.html', await cluster.failureReport({ title: 'scales up' }));
   */
  failureReport(failure: TestFailure): Promise<string>;
  /**
   * Advances the time of simulated workloads by the duration `ms`. CronJobs, back-off, deadlines
   * and other timers fire in order, and the controllers finish their work after each. With 0, it
   * only waits for that work. `reset()` returns to the present.
   * @throws ClusterError if `ms` is invalid, the cluster has no simulated nodes, or the
   *   controllers are still busy after `timeoutMs`.
   * @example
   *   await cluster.advanceTime('10m');
   */
  advanceTime(ms: Duration, options?: AdvanceTimeOptions): Promise<void>;
  /**
   * Replaces the behavior of one simulated Pod, for example to move a `manual` Pod on. Resolves
   * when the controllers have reacted. A string names a Pod in the namespace `default`.
   * @throws ApiError if the behavior is invalid, or the Pod does not exist or has finished.
   * @throws ClusterError if the cluster has no simulated nodes.
   * @example
   *   await cluster.setPodBehavior(pod, 'crash-loop');
   */
  setPodBehavior(pod: ObjectRef | string, behavior: PodBehavior): Promise<void>;
  /**
   * Ends a Pod in the phase `Failed`, whatever its restart policy. Resolves when the controllers
   * have reacted. A string names a Pod in the namespace `default`.
   * @throws ApiError if an option is invalid, or the Pod does not exist or has finished.
   * @throws ClusterError if the cluster has no simulated nodes.
   * @example
   *   await cluster.failPod(pod, { exitCode: 137, reason: 'Evicted' });
   */
  failPod(pod: ObjectRef | string, failure?: PodFailure): Promise<void>;
  /**
   * Takes a simulated Node down. It becomes unreachable and its Pods become not ready at once. They
   * are evicted when their tolerations expire, by default after five minutes.
   * @throws ApiError if the Node does not exist or is not simulated.
   * @throws ClusterError if the cluster has no simulated nodes.
   * @example
   *   await cluster.stopNode('node-1');
   *   await cluster.advanceTime(5 * 60_000);
   */
  stopNode(name: string): Promise<void>;
  /**
   * Brings back a Node that {@link Cluster.stopNode} took down, with the Pods that it still has.
   * @throws ApiError if the Node does not exist or is not simulated.
   * @throws ClusterError if the cluster has no simulated nodes.
   * @example
   *   await cluster.startNode('node-1');
   */
  startNode(name: string): Promise<void>;
  /**
   * Ends all requests and watches, and removes temporary files. It can be called repeatedly and at
   * any time.
   */
  stop(): Promise<void>;
  /** Stops the cluster, to support `await using cluster = await startCluster()`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Starts a cluster in this process and resolves when it is ready. By default it keeps its data in
 * memory and listens on a free port.
 * @throws ClusterError if an option is invalid, or the port, data directory or etcd is unavailable.
 * @example
 *   const cluster = await startCluster({ crds: 'config/crd' });
 *   const { items } = await cluster.client().list({ apiVersion: 'v1', kind: 'Namespace' });
 *   await cluster.stop();
 */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  checkOptions(options);
  const { crds = [], objects = [], log, clock = systemClock, random, signal, ...rest } = options;
  const { podBehavior, podBehaviorRules, console: hasConsole, ...flags } = rest;
  const write = log ?? printWarning;
  const logger = createLogger(write, clock);
  let server: RunningServer | undefined;
  try {
    const kubernetesVersion = flags.kubernetesVersion ?? releaseFromEnvironment(process.env);
    const starting = startServer(configFromOptions({ ...flags, kubernetesVersion }), signal, {
      clock,
      ...(random && { random }),
      podBehavior,
      podBehaviorRules,
      initialObjects: { crds: [crds].flat(), objects: [objects].flat() },
      alwaysHasTestControls: true,
      log: logger,
      onWarning: deduplicate((warning) => {
        logger('API warning returned to client', { warning });
      }),
      onClusterEvent: (event) => {
        const time = new Date(clock.now()).toISOString();
        write({ time, level: 'info', message: formatClusterEvent(event) });
      },
    });
    server = await keepProcessAlive(starting);
    server.failed.catch((error: unknown) => {
      logger('the store failed', {}, error);
    });
    if (hasConsole === true) await server.openConsole(debuggingConsole);
    signal?.throwIfAborted();
    return bindMethods(new LocalCluster(server));
  } catch (error) {
    await server?.stop();
    signal?.throwIfAborted();
    throw asClusterError(error);
  }
}

function checkFailure(failure: Partial<TestFailure> | undefined): TestFailure {
  const { title, error = '' } = failure ?? {};
  if (typeof title === 'string' && typeof error === 'string') return { title, error };
  throw new ClusterError('a failure is { title, error }, with a string in each field');
}

function checkOptions(options: unknown): void {
  if (typeof options !== 'object' || options === null)
    throw new ClusterError(
      `startCluster expects an options object, not ${formatOptionValue(options)}`,
    );
  const problem = findInvalidOption(options, {
    console: { description: 'true or false', accepts: (value) => typeof value === 'boolean' },
    log: aFunction,
    clock: aClock,
    random: aFunction,
    podBehavior: aFunction,
    signal: aSignal,
  });
  if (problem !== undefined) throw new ClusterError(problem.message, { option: problem.option });
}

function checkUser(user: User): void {
  const input: unknown = user;
  if (typeof input !== 'object' || input === null)
    throw new ClusterError(
      `expected a user, such as { name: 'alice' }, not ${formatOptionValue(input)}`,
    );
  const unknown = Object.keys(user).find((field) => field !== 'name' && field !== 'groups');
  if (unknown !== undefined)
    throw new ClusterError(`a user has a name and groups, but no "${unknown}"`);
  const problem = findInvalidOption(user, { name: aString, groups: strings });
  if (problem !== undefined) throw new ClusterError(problem.message);
  // The server treats a certificate without a common name as no certificate.
  if (!user.name) throw new ClusterError('a user needs a name');
}

class LocalCluster implements Cluster {
  readonly #server: RunningServer;
  readonly #controls: TestControls;
  readonly #file: KubeconfigFile;
  #stopping: Promise<void> | undefined;
  readonly #waits = createWaits(async (start) => {
    this.#controls.checkRunning();
    return start(this).result;
  });
  readonly until = this.#waits.until.bind(this.#waits);
  readonly eventually = this.#waits.eventually.bind(this.#waits);
  readonly untilGone = this.#waits.untilGone.bind(this.#waits);

  constructor(server: RunningServer) {
    assert(server.testControls);
    this.#server = server;
    this.#controls = server.testControls;
    this.#file = new KubeconfigFile(() => this.kubeconfig);
  }

  get url(): string {
    return this.#server.url;
  }

  get kubeconfig(): string {
    return this.#server.kubeconfigs.forAdmin();
  }

  get kubeconfigPath(): string {
    if (this.#server.kubeconfigPath !== undefined) return this.#server.kubeconfigPath;
    // A file created after stop() would never be removed.
    this.#controls.checkRunning();
    return this.#file.path;
  }

  client(name?: string, groups: readonly string[] = []): LocalClient {
    // Groups without a name must not yield the administrator's client.
    if (name === undefined && groups.length === 0) return publicClient(this.#server.client(admin));
    const named = { name: name ?? '', groups };
    checkUser(named);
    const user = withImpliedGroups({ ...named, uid: '', extra: {} });
    return publicClient(this.#controls.client(user));
  }

  async addUser(user: User): Promise<string> {
    checkUser(user);
    return this.#server.kubeconfigs.forUser(user.name, groupsOrDefault(user.name, user.groups));
  }

  async reset(): Promise<void> {
    await this.#controls.reset();
  }

  settled(options?: SettledOptions): Promise<void> {
    return this.#controls.settled(options);
  }

  requests(query?: RequestQuery): RequestRecord[] {
    return this.#controls.requests(query);
  }

  inject(rule: FaultRule): FaultHandle {
    return this.#controls.inject(rule);
  }

  scriptExec(script: ExecRule | ExecFunction): ExecScriptHandle {
    return this.#controls.scriptExec(script);
  }

  exec(
    program: string,
    args: readonly string[] = [],
    options: CommandOptions = {},
  ): Promise<CommandResult> {
    // The temporary file also keeps kubectl's cache out of a data directory.
    return this.#controls.exec(() => this.#file.path, program, args, options);
  }

  unmatchedRules(): UnmatchedRule[] {
    return this.#controls.unmatchedRules();
  }

  diagnose(): Promise<string[]> {
    return this.#controls.diagnose();
  }

  async consoleLink(failure?: TestFailure): Promise<string> {
    this.#controls.checkRunning();
    return this.#server.consoleLink(failure && checkFailure(failure));
  }

  async failureReport(failure: TestFailure): Promise<string> {
    this.#controls.checkRunning();
    return this.#server.failureReports.toHtml(checkFailure(failure));
  }

  advanceTime(ms: Duration, options?: AdvanceTimeOptions): Promise<void> {
    return this.#controls.advanceTime(ms, options);
  }

  setPodBehavior(pod: ObjectRef | string, behavior: PodBehavior): Promise<void> {
    return this.#controls.setPodBehavior(pod, behavior);
  }

  failPod(pod: ObjectRef | string, failure?: PodFailure): Promise<void> {
    return this.#controls.failPod(pod, failure);
  }

  stopNode(name: string): Promise<void> {
    return this.#controls.stopNode(name);
  }

  startNode(name: string): Promise<void> {
    return this.#controls.startNode(name);
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#end();
    return this.#stopping;
  }

  async #end(): Promise<void> {
    try {
      await this.#server.stop();
    } finally {
      this.#file.remove();
    }
    // load-library.ts saves the code cache at this point.
    channel('frontdesk:cluster-stopped').publish(undefined);
    // Node.js releases closed handles at the end of the event-loop iteration.
    await new Promise(setImmediate);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
