// Runs reconcilers for one leadership term: it queues keys on changes and timers, and carries out
// each Result through the in-process client. A key stays in progress until the cache reflects its
// writes, so that a reconciler never creates the same Pod twice.
import { ApiError, forbidden } from '../../../apimachinery/api-error.js';
import type { LocalClient } from '../../../apimachinery/local-client-types.js';
import { formatTime } from '../../../apimachinery/time.js';
import { localClient } from '../../../rest/local-client.js';
import type { RestDeps } from '../../../rest/rest-deps.js';
import { sleep, systemClock, type Clock } from '../../../../runtime/clock.js';
import { controllerUser, isWebhookDenial } from '../client.js';
import { stopOnAbort } from '../leader-election.js';
import { WorkQueue } from '../work-queue.js';
import { EventRecorder } from './event-recorder.js';
import { ObjectCache } from './object-cache.js';
import { isKind, type Kind, type Observed } from './objects.js';
import type { Event, Identity, Reconciler, Result, Watch } from './reconciler.js';
import { catchUp, observedKinds, startSharedInformers } from './shared-informers.js';
import type { SimulatedClock } from './simulated-clock.js';
import { sendWrite, type Write } from './writes.js';
import type { WatchCause } from '../../../../store/index.js';
import { yieldBeforeItem } from '../../../../runtime/scheduler/yield.js';

/** Reconcilers create no Pod while the cluster has this many, which bounds the server's memory. */
export const maxPods = 20_000;
const defaultConcurrency = 32;
const maxBatchSize = 64;
/** The share of the scheduler's budget that lets 32 writes start per event loop iteration. */
const writeCostBytes = 64 * 1024;
/** A pass is followed by a pause of 1 ms per this many objects read, so that changes coalesce. */
const readsPerPauseMs = 25;
const minPauseMs = 8;

export interface RunnerDeps {
  readonly deps: RestDeps;
  readonly clock: SimulatedClock;
  readonly signal: AbortSignal;
  readonly report: (controller: string, error: unknown, key?: string) => void;
  /** Asks the caller to replace this runner, because its cache may lack recent writes. */
  readonly onStale: () => void;
}

interface Worker {
  readonly name: string;
  readonly reconciler: Reconciler;
  readonly queue: WorkQueue<string>;
  readonly timers: Map<string, () => void>;
  /** The change that queued each key. It is recorded only while the server is traced. */
  readonly causes: Map<string, WatchCause>;
  /** The keys whose last writes may be missing from the cache, because catching up failed. */
  readonly unconfirmed: Set<string>;
}

/** The state of one reconcile of one key. */
interface Pass {
  readonly identity: Identity;
  readonly versions: Map<string, string>;
  readonly cause: WatchCause | undefined;
  hasWritten: boolean;
  requeueAtMs: number;
  failure?: { readonly write: Write; readonly error: ApiError };
}

export class Runner {
  readonly cache = new ObjectCache();
  readonly #deps: RunnerDeps;
  readonly #workers: Worker[] = [];
  readonly #watches = new Map<Kind, { readonly watch: Watch; readonly worker: Worker }[]>();
  readonly #clients = new Map<string, LocalClient>();
  readonly #recorder: EventRecorder;
  /** Errors that a reconciler has reported in an Event, and that are therefore not logged. */
  readonly #explained = new WeakSet<object>();
  readonly #onProgress: (() => void)[] = [];
  #pendingPods = 0;

  constructor(deps: RunnerDeps) {
    this.#deps = deps;
    this.#recorder = new EventRecorder({
      clientFor: (identity) => this.#clientFor(identity),
      isBusy: () => this.#workers.some(({ queue }) => !queue.isIdle),
      send: (request) => this.#send(request),
      onIdle: this.#notify,
      signal: deps.signal,
    });
  }

  /** Resolves when the cache is filled and every object has been queued. */
  async start(reconcilers: readonly (readonly [name: string, Reconciler])[]): Promise<void> {
    const { cache } = this;
    await startSharedInformers({ ...this.#deps, cache, onChange: this.#dispatch });
    for (const [name, reconciler] of reconcilers) this.#addWorker(name, reconciler);
    for (const kind of observedKinds)
      for (const object of cache.list(kind)) this.#dispatch(kind, undefined, object);
  }

  /** The controllers that have keys queued or in progress. */
  get busyControllers(): string[] {
    const busy = this.#workers.filter(
      ({ queue, reconciler }) => !queue.isIdle && !reconciler.isHeartbeat,
    );
    return [...busy.map(({ name }) => name), ...(this.#recorder.isIdle ? [] : ['event-recorder'])];
  }

  /** Resolves when no key is queued or in progress and all Events are written. */
  async idle(): Promise<void> {
    while (!this.#recorder.isIdle || this.#workers.some(({ queue }) => !queue.isIdle))
      await new Promise<void>((resolve) => this.#onProgress.push(resolve));
  }

  readonly #notify = (): void => {
    for (const resolve of this.#onProgress.splice(0)) resolve();
  };

  readonly #dispatch = (kind: Kind, before?: Observed, after?: Observed): void => {
    const cause = this.#deps.deps.caches.trace.mark && causeOf(before, after);
    for (const { watch, worker } of this.#watches.get(kind) ?? []) {
      try {
        for (const key of watch.keys(before, after, this.cache)) {
          if (cause) worker.causes.set(key, cause);
          worker.queue.add(key, key);
        }
      } catch (error) {
        this.#deps.report(worker.name, error);
      }
    }
  };

  #addWorker(name: string, reconciler: Reconciler): void {
    const { signal, report } = this.#deps;
    const clock = this.#clockFor(reconciler, `${name} (retry)`);
    const onError = (error: unknown, key?: string): void => {
      if (!(error instanceof ApiError && this.#explained.has(error))) report(name, error, key);
    };
    const priority = (key: string): number => reconciler.priority?.(key, this.cache) ?? 0;
    const queue: WorkQueue<string> = new WorkQueue(
      (key) => this.#process(worker, key),
      { clock, signal, report: onError, onIdle: this.#notify, priority },
      reconciler.concurrency ?? defaultConcurrency,
    );
    const worker: Worker = {
      name,
      reconciler,
      queue,
      timers: new Map(),
      causes: new Map(),
      unconfirmed: new Set(),
    };
    this.#workers.push(worker);
    for (const watch of reconciler.watches)
      this.#watches.set(watch.kind, [...(this.#watches.get(watch.kind) ?? []), { watch, worker }]);
    stopOnAbort(signal, () => {
      for (const cancel of worker.timers.values()) cancel();
      this.#notify();
    });
  }

  #clockFor({ isHeartbeat = false }: Reconciler, label: string): Pick<Clock, 'after'> {
    const { clock, deps } = this.#deps;
    if (isHeartbeat) return deps.clock;
    return { after: (delayMs, task) => clock.at(clock.now() + delayMs, label, task) };
  }

  async #process(worker: Worker, key: string): Promise<void> {
    const { clock, signal } = this.#deps;
    const { reconciler, queue } = worker;
    const { cache } = this;
    if (worker.unconfirmed.has(key)) await this.#catchUp(worker, key);
    await yieldBeforeItem();
    if (signal.aborted) return;
    const nowMs = clock.now();
    const { readCount } = cache;
    const result = reconciler.reconcile(key, { cluster: cache, nowMs, now: formatTime(nowMs) });
    const pauseMs = (cache.readCount - readCount) / readsPerPauseMs;
    const identity = identityOf(reconciler, key, cache);
    const cause = worker.causes.get(key);
    worker.causes.delete(key);
    const pass: Pass = {
      identity,
      cause,
      versions: new Map(),
      hasWritten: false,
      requeueAtMs: Infinity,
    };
    try {
      await this.#carryOut(result, pass);
    } finally {
      if (pass.hasWritten) await this.#catchUp(worker, key);
    }
    this.#setTimer(worker, key, pass.requeueAtMs);
    // The pause limits CPU use, so it takes real time even if the server has a fake clock.
    if (pauseMs >= minPauseMs && reconciler.isUnthrottled !== true)
      await sleep(systemClock, pauseMs, signal);
    if (pass.failure === undefined) return;
    const { write, error } = pass.failure;
    if (this.#isOutdated(write, error)) queue.add(key, key);
    else throw error;
  }

  async #catchUp({ unconfirmed }: Worker, key: string): Promise<void> {
    unconfirmed.add(key);
    await catchUp(this.#deps.deps);
    unconfirmed.delete(key);
  }

  async #carryOut(result: Result, pass: Pass): Promise<void> {
    let error: ApiError | undefined;
    for (const batch of batchesOf(result.writes ?? [])) {
      pass.hasWritten = true;
      const outcomes = await Promise.allSettled(batch.map((write) => this.#write(write, pass)));
      for (const outcome of outcomes) {
        if (outcome.status === 'rejected') throw outcome.reason;
        error ??= outcome.value;
      }
      if (error !== undefined) break;
    }
    if (error === undefined) for (const event of result.events ?? []) this.#record(pass, event);
    pass.requeueAtMs = Math.min(pass.requeueAtMs, result.requeueAtMs ?? Infinity);
    if (result.andThen !== undefined) await this.#carryOut(result.andThen(error), pass);
  }

  /** Returns the API's error instead of throwing it. */
  async #write(write: Write, pass: Pass): Promise<ApiError | undefined> {
    const newPods = write.verb === 'create' && write.object.kind === 'Pod' ? 1 : 0;
    this.#pendingPods += newPods;
    try {
      if (newPods > 0 && this.cache.count('Pod') + this.#pendingPods > maxPods)
        throw podLimit(write);
      const client = this.#clientFor(pass.identity);
      const { metadata } = await this.#send(() =>
        sendWrite(client, write, pass.versions, this.#deps.signal),
      );
      const { cause, identity } = pass;
      if (cause) {
        const { name } = metadata;
        this.#deps.deps.caches.trace.mark?.('reconciled', {
          user: identity.user.name,
          name,
          cause,
        });
      }
      if (write.onSuccess !== undefined)
        this.#record(pass, write.onSuccess({ ...write.object, metadata }));
      return undefined;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (write.verb === 'delete' && isConflictOrGone(error)) return undefined;
      pass.failure ??= { write, error };
      if (write.onFailure !== undefined && (write.verb === 'create' || !isConflictOrGone(error))) {
        this.#explained.add(error);
        this.#record(pass, write.onFailure(error));
      }
      return error;
    } finally {
      this.#pendingPods -= newPods;
    }
  }

  async #send<T>(request: () => Promise<T>): Promise<T> {
    await yieldBeforeItem(writeCostBytes);
    this.#deps.signal.throwIfAborted();
    return request();
  }

  /** Returns true if a write lost to a change that the cache now has, so a retry needs no delay. */
  #isOutdated({ verb, object: { kind, metadata } }: Write, error: ApiError): boolean {
    if (verb === 'create' || !isConflictOrGone(error) || !isKind(kind)) return false;
    const current = this.cache.get(kind, metadata.namespace, metadata.name ?? '');
    return current?.metadata.resourceVersion !== metadata.resourceVersion;
  }

  #record({ identity }: Pass, event: Event): void {
    if (!this.#deps.signal.aborted) this.#recorder.record(identity, event, this.#deps.clock.now());
  }

  #setTimer({ name, reconciler, queue, timers }: Worker, key: string, atMs: number): void {
    const { clock, deps, signal } = this.#deps;
    timers.get(key)?.();
    timers.delete(key);
    if (!Number.isFinite(atMs) || signal.aborted) return;
    const fire = (): void => {
      timers.delete(key);
      queue.add(key, key);
    };
    const cancel =
      reconciler.isHeartbeat === true
        ? deps.clock.after(Math.max(0, atMs - clock.now()), fire)
        : clock.at(atMs, `${name} ${key}`, fire);
    timers.set(key, cancel);
  }

  #clientFor({ user, fieldManager }: Identity): LocalClient {
    const client =
      this.#clients.get(user.name) ??
      localClient(this.#deps.deps, user, { manager: fieldManager, returnsOnlyMetadata: true });
    this.#clients.set(user.name, client);
    return client;
  }
}

function causeOf(before?: Observed, after?: Observed): WatchCause {
  const { resourceVersion, name = '' } = (after ?? before)?.metadata ?? {};
  return { revision: Number(resourceVersion), name, isDeletion: after === undefined };
}

function identityOf(
  { identity, component }: Reconciler,
  key: string,
  cache: ObjectCache,
): Identity {
  if (typeof identity !== 'string') return identity(key, cache);
  const source = { component: component ?? identity };
  return { user: controllerUser(identity), fieldManager: 'kube-controller-manager', source };
}

/** Slow start: if all writes would be rejected, for example by a quota, only the first is sent. */
function* batchesOf(writes: readonly (Write | undefined)[]): Generator<Write[]> {
  let batch: Write[] = [];
  let size = 1;
  for (const write of writes) {
    if (write === undefined) continue;
    const [first] = batch;
    if (first !== undefined && (batch.length === size || !isAlike(first, write))) {
      yield batch;
      batch = [];
      size = isAlike(first, write) ? Math.min(2 * size, maxBatchSize) : 1;
    }
    batch.push(write);
  }
  if (batch.length > 0) yield batch;
}

const isAlike = (a: Write, b: Write): boolean =>
  a.verb === b.verb && a.object.kind === b.object.kind && a.subresource === b.subresource;

const isConflictOrGone = (error: ApiError): boolean =>
  (error.code === 404 || error.code === 409) && !isWebhookDenial(error);

const podLimit = ({ object: { metadata } }: Write): ApiError =>
  forbidden(
    { group: '', plural: 'pods' },
    metadata.name ?? metadata.generateName ?? '',
    `exceeded the limit of ${maxPods} Pods in a cluster with simulated nodes`,
  );
