// Runs the simulated controllers for one leadership term. They share one cache of parsed objects,
// one Event recorder and the simulated clock, and each has its own Runner.
import type { WatchCause } from '../store/index.ts';
import { forbidden, type ApiError } from '../apiserver/apimachinery/api-error.ts';
import type { ControllerApi } from '../controllers/framework/controller-api.ts';
import { stopOnAbort } from '../controllers/framework/leader-election.ts';
import { EventRecorder } from '../client/controller/event-recorder.ts';
import { ObjectCache, type ClusterView } from '../controllers/framework/reconcile/object-cache.ts';
import type { Kind, Observed } from '../apiserver/kinds/objects.ts';
import type { Identity, Reconciler, Watch } from '../controllers/framework/reconcile/reconciler.ts';
import {
  ClientCache,
  Runner,
  sendWithinBudget,
  type RunnerClock,
} from '../controllers/framework/reconcile/runner.ts';
import {
  observedKinds,
  startSharedInformers,
} from '../controllers/framework/reconcile/shared-informers.ts';
import type { SimulatedClock } from '../controllers/framework/reconcile/simulated-clock.ts';
import type { Write } from '../controllers/framework/reconcile/writes.ts';
import { toKeyReconciler } from './key-reconciler.ts';

/** Reconcilers create no Pod while the cluster has this many, which bounds the server's memory. */
const maxPods = 20_000;

export interface ControllerManagerDeps {
  readonly api: ControllerApi;
  readonly clock: SimulatedClock;
  readonly signal: AbortSignal;
  readonly report: (controller: string, error: unknown, key?: string) => void;
  /** Asks the caller to replace this manager, because its cache may lack recent writes. */
  readonly onStale: () => void;
}

interface RunningController {
  readonly name: string;
  readonly isHeartbeat: boolean;
  readonly runner: Runner<ClusterView>;
}

export class ControllerManager {
  readonly cache = new ObjectCache();
  readonly #deps: ControllerManagerDeps;
  readonly #controllers: RunningController[] = [];
  readonly #watches = new Map<Kind, (readonly [Watch, RunningController])[]>();
  readonly #recorder: EventRecorder<Identity>;
  /** The callers of `idle` that wait for a controller or the recorder to finish. */
  readonly #idleWaiters: (() => void)[] = [];
  /** The Pods whose creation has started and has not been answered yet. */
  #pendingPods = 0;

  constructor(deps: ControllerManagerDeps) {
    const { api, signal } = deps;
    const clients = new ClientCache(api);
    this.#deps = deps;
    this.#recorder = new EventRecorder({
      clientFor: (identity) => clients.get(identity),
      isBusy: () => this.#hasQueuedKeys,
      send: (request) => sendWithinBudget(signal, request),
      onIdle: this.#wakeIdleWaiters,
      signal,
    });
    stopOnAbort(signal, this.#wakeIdleWaiters);
  }

  /** Resolves when the cache is filled and every object has been queued. */
  async start(reconcilers: readonly (readonly [name: string, Reconciler])[]): Promise<void> {
    const { cache } = this;
    await startSharedInformers({ ...this.#deps, cache, onChange: this.#dispatch });
    for (const [name, reconciler] of reconcilers) this.#add(name, reconciler);
    for (const kind of observedKinds)
      for (const object of cache.listReadable(kind)) this.#dispatch(kind, undefined, object);
  }

  /** The controllers that have keys queued or in progress. */
  get busyControllers(): string[] {
    const busy = this.#controllers.filter(
      ({ runner, isHeartbeat }) => !runner.isIdle && !isHeartbeat,
    );
    return [...busy.map(({ name }) => name), ...(this.#recorder.isIdle ? [] : ['event-recorder'])];
  }

  /** Resolves when no key is queued or in progress and all Events are written. */
  async idle(): Promise<void> {
    while (!this.#recorder.isIdle || this.#hasQueuedKeys)
      await new Promise<void>((resolve) => this.#idleWaiters.push(resolve));
  }

  /** Reconciles a Pod again although it has not changed. */
  resyncPod(namespace: string | undefined, name: string): void {
    const pod = this.cache.get('Pod', namespace, name);
    if (pod !== undefined) this.#dispatch('Pod', pod, pod);
  }

  get #hasQueuedKeys(): boolean {
    return this.#controllers.some(({ runner }) => !runner.isIdle);
  }

  readonly #wakeIdleWaiters = (): void => {
    for (const resolve of this.#idleWaiters.splice(0)) resolve();
  };

  readonly #dispatch = (kind: Kind, before?: Observed, after?: Observed): void => {
    const cause = this.#deps.api.trace.mark && causeOf(before, after);
    for (const [watch, { name, runner }] of this.#watches.get(kind) ?? []) {
      try {
        for (const key of watch.keys(before, after, this.cache)) runner.enqueue(key, cause);
      } catch (error) {
        this.#deps.report(name, error);
      }
    }
  };

  #add(name: string, definition: Reconciler): void {
    const { api, clock, signal, report } = this.#deps;
    const { isHeartbeat = false } = definition;
    const reconciler = toKeyReconciler(definition);
    const runner = new Runner<ClusterView>(reconciler, {
      api,
      cluster: this.cache,
      clock: this.#clockFor(name, isHeartbeat),
      signal,
      report: (error, key) => {
        report(name, error, key);
      },
      onIdle: this.#wakeIdleWaiters,
      recordEvent: (identity, event) => {
        this.#recorder.record(identity, event, clock.now());
      },
      admitWrite: (write, send) =>
        write.verb === 'create' && write.object.kind === 'Pod'
          ? this.#createPod(write, send)
          : send(),
      readCount: () => this.cache.readCount,
    });
    const controller = { name, isHeartbeat, runner };
    this.#controllers.push(controller);
    for (const watch of reconciler.watches)
      this.#watches.set(watch.kind, [
        ...(this.#watches.get(watch.kind) ?? []),
        [watch, controller],
      ]);
  }

  /** A heartbeat's timers use the server's clock, so that advancing the time does not fire them. */
  #clockFor(name: string, isHeartbeat: boolean): RunnerClock {
    const { api, clock } = this.#deps;
    return {
      now: () => clock.now(),
      at: (atMs, reason, task) =>
        isHeartbeat
          ? api.clock.after(Math.max(0, atMs - clock.now()), task)
          : clock.at(atMs, `${name} ${reason}`, task),
    };
  }

  async #createPod<T>(write: Write, send: () => Promise<T>): Promise<T> {
    if (this.cache.count('Pod') + this.#pendingPods >= maxPods) throw podLimitError(write);
    this.#pendingPods += 1;
    try {
      return await send();
    } finally {
      this.#pendingPods -= 1;
    }
  }
}

function causeOf(before?: Observed, after?: Observed): WatchCause {
  const { resourceVersion, name = '' } = (after ?? before)?.metadata ?? {};
  return { revision: Number(resourceVersion), name, isDeletion: after === undefined };
}

const podLimitError = ({ object: { metadata } }: Write): ApiError =>
  forbidden(
    { group: '', plural: 'pods' },
    metadata.name ?? metadata.generateName ?? '',
    `exceeded the limit of ${maxPods} Pods in a cluster with simulated nodes`,
  );
