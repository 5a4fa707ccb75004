// Runs one reconciler for one leadership term: it reconciles the keys that its caller or a timer
// queues, and carries out each Result through the in-process client. A key stays in progress until
// the cache reflects its writes, so that a reconciler never creates the same Pod twice.
import { keyFor } from '../../../apiserver/apimachinery/object-key.ts';
import { sleep, systemClock } from '../../../runtime/time/clock.ts';
import { yieldBeforeItem } from '../../../runtime/scheduler/yield.ts';
import type { WatchCause } from '../../../store/index.ts';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { parseApiVersion } from '../../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import { formatTime } from '../../../apiserver/apimachinery/time.ts';
import { controllerUser, isNotFoundOrConflict } from '../client.ts';
import type { ControllerApi } from '../controller-api.ts';
import { stopOnAbort } from '../leader-election.ts';
import { WorkQueue } from '../../../runtime/concurrency/work-queue.ts';
import type { Event, Identity, KeyReconciler, Result } from './reconciler.ts';
import { sendWrite, type Write } from './writes.ts';
import { isUnknownState } from '../lookup.ts';

/** Labels the timer after which a failed key is reconciled again. */
export const retryLabel = '(retry)';

const defaultConcurrency = 32;
const maxBatchSize = 64;
/** The share of the scheduler's budget that lets 32 writes start per event loop iteration. */
const writeCostBytes = 64 * 1024;
/** A pass is followed by a pause of 1 ms per this many objects read, so that changes coalesce. */
const readsPerPauseMs = 25;
const minPauseMs = 8;

export interface RunnerDeps<View> {
  readonly api: ControllerApi;
  /** The reconciler reads objects from it. */
  readonly cluster: View;
  readonly clock: RunnerClock;
  readonly signal: AbortSignal;
  readonly report: (error: unknown, key?: string) => void;
  /** Called whenever the last queued key has been reconciled. */
  readonly onIdle?: () => void;
  readonly recordEvent?: (identity: Identity, event: Event) => void;
  /** Wraps each write. It can reject the write with an ApiError instead of calling `send`. */
  readonly admitWrite?: <T>(write: Write, send: () => Promise<T>) => Promise<T>;
  /** Returns the number of objects that have been read from `cluster`, to throttle large passes. */
  readonly readCount?: () => number;
}

export interface RunnerClock {
  now(): number;
  /** `reason` is the key to reconcile, or `(retry)`. Returns a function that cancels the timer. */
  at(atMs: number, reason: string, task: () => void): () => void;
}

/** The state of one reconcile of one key. */
interface Pass {
  readonly identity: Identity;
  /** The resourceVersion that this pass last wrote, for each UID. */
  readonly versions: Map<string, string>;
  readonly cause: WatchCause | undefined;
  hasWritten: boolean;
  requeueAtMs: number;
  /** The first write that the API rejected. */
  failure?: { readonly write: Write; readonly error: ApiError };
}

export class Runner<View> {
  readonly #reconciler: KeyReconciler<View>;
  readonly #deps: RunnerDeps<View>;
  readonly #queue: WorkQueue<string>;
  /** Each key's requeue timer. */
  readonly #timers = new Map<string, { readonly atMs: number; readonly cancel: () => void }>();
  /** The change that queued each key. It is recorded only while the server is traced. */
  readonly #causes = new Map<string, WatchCause>();
  /** The keys whose last writes may be missing from the cache, because catching up failed. */
  readonly #unconfirmed = new Set<string>();
  /** Errors that the reconciler has reported in an Event, and that are therefore not logged. */
  readonly #explained = new WeakSet<object>();
  readonly #clients: ClientCache;

  constructor(reconciler: KeyReconciler<View>, deps: RunnerDeps<View>) {
    const { clock, cluster, signal, onIdle } = deps;
    this.#reconciler = reconciler;
    this.#deps = deps;
    this.#clients = new ClientCache(deps.api);
    this.#queue = new WorkQueue(
      (key) => this.#reconcile(key),
      {
        clock: { after: (delayMs, task) => clock.at(clock.now() + delayMs, retryLabel, task) },
        signal,
        report: (error, key) => {
          if (!(error instanceof ApiError && this.#explained.has(error))) deps.report(error, key);
        },
        onIdle,
        priority: (key) => priorityOf(reconciler, key, cluster),
      },
      reconciler.concurrency ?? defaultConcurrency,
    );
    stopOnAbort(signal, () => {
      for (const { cancel } of this.#timers.values()) cancel();
    });
  }

  /** True if no key is queued or in progress. Timers may remain. */
  get isIdle(): boolean {
    return this.#queue.isIdle;
  }

  enqueue(key: string, cause?: WatchCause): void {
    if (cause) this.#causes.set(key, cause);
    this.#queue.add(key, key);
  }

  async #reconcile(key: string): Promise<void> {
    const { clock, cluster, signal, readCount = () => 0 } = this.#deps;
    const reconciler = this.#reconciler;
    if (this.#unconfirmed.has(key)) await this.#catchUp(key);
    await yieldBeforeItem();
    if (signal.aborted) return;
    const nowMs = clock.now();
    const readsBefore = readCount();
    const returned = reconciler.reconcile(key, { cluster, nowMs, now: formatTime(nowMs) });
    const pauseMs = (readCount() - readsBefore) / readsPerPauseMs;
    const pass: Pass = {
      identity: identityOf(reconciler, key, cluster),
      cause: this.#causes.get(key),
      versions: new Map(),
      hasWritten: false,
      requeueAtMs: Infinity,
    };
    this.#causes.delete(key);
    try {
      await this.#carryOut(returned instanceof Promise ? await returned : returned, pass);
    } finally {
      if (pass.hasWritten) await this.#catchUp(key);
    }
    this.#setTimer(key, pass.requeueAtMs);
    // The pause limits CPU use, so it takes real time even if the server has a fake clock.
    if (pauseMs >= minPauseMs && reconciler.isUnthrottled !== true)
      await sleep(systemClock, pauseMs, signal);
    if (pass.failure === undefined) return;
    const { write, error } = pass.failure;
    if (this.#isOutdated(write, error)) this.enqueue(key);
    else throw error;
  }

  async #catchUp(key: string): Promise<void> {
    this.#unconfirmed.add(key);
    await this.#deps.api.catchUp();
    this.#unconfirmed.delete(key);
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
    const { api, signal, admitWrite } = this.#deps;
    const { cause, identity, versions } = pass;
    const client = this.#clients.get(identity, write.preconditions);
    const send = () => sendWithinBudget(signal, () => sendWrite(client, write, versions, signal));
    try {
      const { metadata } = await (admitWrite ? admitWrite(write, send) : send());
      if (cause)
        api.trace.mark?.('reconciled', { user: identity.user.name, name: metadata.name, cause });
      if (write.onSuccess !== undefined)
        this.#record(pass, write.onSuccess({ ...write.object, metadata }));
      return undefined;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const isStale = isNotFoundOrConflict(error);
      if (write.verb === 'delete' && isStale) return undefined;
      pass.failure ??= { write, error };
      if (write.onFailure !== undefined && (write.verb === 'create' || !isStale)) {
        this.#explained.add(error);
        this.#record(pass, write.onFailure(error));
      }
      return error;
    }
  }

  /** Returns true if a write lost to a change that the cache now has, so a retry needs no delay. */
  #isOutdated({ verb, object: { apiVersion, kind, metadata } }: Write, error: ApiError): boolean {
    if (verb === 'create' || !isNotFoundOrConflict(error)) return false;
    const { api } = this.#deps;
    const { group, version } = parseApiVersion(apiVersion);
    const resource = api.resources.findKind(group, version, kind);
    if (resource === undefined) return false;
    const current = api.lister(resource).getCached(keyFor(metadata.namespace, metadata.name ?? ''));
    if (current.state !== 'present') return current.state === 'absent';
    return current.value.revision !== Number(metadata.resourceVersion);
  }

  #record({ identity }: Pass, event: Event): void {
    if (!this.#deps.signal.aborted) this.#deps.recordEvent?.(identity, event);
  }

  #setTimer(key: string, atMs: number): void {
    const { clock, signal } = this.#deps;
    const previous = this.#timers.get(key);
    // Keeping the timer keeps its delay, by which a `TimerGate` recognizes it.
    if (previous?.atMs === atMs) return;
    previous?.cancel();
    this.#timers.delete(key);
    if (!Number.isFinite(atMs) || signal.aborted) return;
    const cancel = clock.at(atMs, key, () => {
      this.#timers.delete(key);
      this.enqueue(key);
    });
    this.#timers.set(key, { atMs, cancel });
  }
}

/** Keeps one client for each user. The clients return only the metadata of an object. */
export class ClientCache {
  readonly #api: ControllerApi;
  readonly #clients = new Map<string, LocalClient>();

  constructor(api: ControllerApi) {
    this.#api = api;
  }

  get({ user, fieldManager }: Identity, preconditions?: Write['preconditions']): LocalClient {
    const cached = preconditions ? undefined : this.#clients.get(user.name);
    if (cached !== undefined) return cached;
    const options = { fieldManager, preconditions, returnsOnlyMetadata: true };
    const client = this.#api.client(user, options);
    if (!preconditions) this.#clients.set(user.name, client);
    return client;
  }
}

/** Starts a request once the current event loop iteration has the budget for it. */
export async function sendWithinBudget<T>(
  signal: AbortSignal,
  request: () => Promise<T>,
): Promise<T> {
  await yieldBeforeItem(writeCostBytes);
  signal.throwIfAborted();
  return request();
}

function priorityOf<View>({ priority }: KeyReconciler<View>, key: string, cluster: View): number {
  try {
    return priority?.(key, cluster) ?? 0;
  } catch (error) {
    // The reconcile reports the unknown object.
    if (isUnknownState(error)) return 0;
    throw error;
  }
}

function identityOf<View>(
  { identity, component }: KeyReconciler<View>,
  key: string,
  cluster: View,
): Identity {
  if (typeof identity === 'function') return identity(key, cluster);
  if (typeof identity === 'object') return identity;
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
