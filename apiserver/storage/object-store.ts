// Writes objects with optimistic concurrency. The caller supplies a function of the current object,
// which is rerun under a lock (key-locks.ts) after a lost race. Preconditions and allocations such
// as IPs and ports are part of the same transaction, so two objects never hold the same one.
import { alreadyExists, tooManyRequests } from '../apimachinery/api-error.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { isMarkedLarge } from '../apimachinery/json/large-value-marker.js';
import type { Timeline } from './revision-timeline.js';
import type { Codec, Conversion } from './codec.js';
import {
  allocationPrecondition,
  guardedTxn,
  findFailedPreconditions,
  type WritePrecondition,
  type GuardedWrite,
  type HeldClaim,
  type FailedPrecondition,
  type PreconditionFailure,
} from './preconditions.js';
import type { Fence } from './fence.js';
import type { WritableStore } from './traced-store.js';
import {
  largeObjectBytes,
  yieldToEventLoop,
  yieldIfOverBudget,
} from '../../runtime/scheduler/yield.js';
import { mapStoreErrors, toApiError, toWriteError } from './store-errors.js';
import { encodeKey } from './keys.js';
import { isStaleEncryption, withStorageKey } from './decryption-state.js';
import { LockHandle, KeyLocks } from './key-locks.js';
import {
  uncommittedResult,
  committedResult,
  type Outcome,
  type StoredObject,
  type WriteResult,
} from './write-result.js';
import {
  requestIdKey,
  StoreError,
  type KeyValue,
  type Tracer,
  type Txn,
  type TxnResult,
} from '../../store/index.js';
import { andThen, type MaybePromise } from '../../runtime/maybe-promise.js';

export type { Outcome, StoredObject, WriteResult } from './write-result.js';

/** Describes where and how one object is stored. */
export interface StorageTarget {
  readonly key: string;
  readonly codec: Codec;
  /** Undefined if the codec converts to the storage version itself. */
  readonly conversion?: Conversion | undefined;
  readonly group: string;
  readonly plural: string;
  readonly kind: string;
  readonly name: string;
  readonly claims?: ((object: KubeObject) => readonly HeldClaim[]) | undefined;
  readonly trackUsage?: UsageTracker | undefined;
  /** Updates kube-apiserver's own record of the claims in the same transaction. */
  readonly mirrorClaims?:
    | ((
        before: KubeObject | undefined,
        after: KubeObject | undefined,
      ) => Promise<WritePrecondition | undefined>)
    | undefined;
  /** Returns the served bytes if the watch cache already holds them for this revision. */
  readonly cachedBytes?: ((revision: number) => Uint8Array | undefined) | undefined;
  /** The size of the object in a real cluster's etcd, for kinds that it stores as protobuf. */
  readonly protobufBytes?: ((object: KubeObject) => number) | undefined;
  /** The lock key, if writes also update a shared object. Defaults to the object's key. */
  readonly line?: string | undefined;
}

/**
 * Returns the quota usage update to commit with a change. `after` is undefined for a deletion, and
 * `preconditions` are the write's existing preconditions.
 */
export type UsageTracker = (
  before: KubeObject | undefined,
  after: KubeObject | undefined,
  preconditions: readonly WritePrecondition[],
) => WritePrecondition | undefined | Promise<WritePrecondition | undefined>;

/** Attaches preconditions to an outcome. */
export const guardedBy = (
  preconditions: readonly WritePrecondition[],
  { type, object }: Outcome,
): Outcome => ({ type, object, preconditions }) as Outcome; // Safe because type and object come from one outcome.

/** `attempt` counts from 0, and increases after a conflict on the object or a precondition. */
export type ChangeFunction = (
  current: StoredObject | undefined,
  attempt: number,
) => Promise<Outcome> | Outcome;

export interface WriteOptions {
  readonly dryRun: boolean;
  /** Skips the object's lock, because the caller holds it or would fail after waiting anyway. */
  readonly skipLock?: boolean | undefined;
  /** The request ID, for tracing. */
  readonly request?: string | undefined;
  /** The user who makes the write. */
  readonly user?: string | undefined;
}

/** The watch caches. A retry waits until they reflect the write that caused the conflict. */
export interface RevisionWaiter {
  reached(revision: number): Promise<void>;
}

interface WriteRequest {
  readonly target: StorageTarget;
  readonly change: ChangeFunction;
  readonly options: WriteOptions;
}

/** Each conflict means that another write succeeded. kube-apiserver retries until the timeout. */
const maxAttempts = 10_000;
const noValue = new Uint8Array();
/** etcd's default limit of a request, which is what a real cluster's objects must fit in. */
export const maxObjectBytes = 1.5 * 2 ** 20;

export class ObjectStore {
  private readonly store: WritableStore;
  private readonly caches: RevisionWaiter;
  private readonly timeline: Timeline | undefined;
  private readonly trace: Tracer | undefined;
  private locks = new KeyLocks();
  private fence: Fence | undefined;

  constructor(store: WritableStore, caches: RevisionWaiter, timeline?: Timeline, trace?: Tracer) {
    this.trace = trace;
    this.store = store;
    this.caches = caches;
    this.timeline = timeline;
  }

  /** Returns a view that shares the locks, and commits through `fence`. */
  fencedBy(fence: Fence): ObjectStore {
    const view = new ObjectStore(this.store, this.caches, this.timeline, this.trace);
    view.locks = this.locks;
    view.fence = fence;
    return view;
  }

  async read(target: StorageTarget): Promise<StoredObject | undefined> {
    return (await this.fetchCurrent(target)).found;
  }

  /**
   * Throws 409 if the object exists. `make` is rerun only after a precondition or allocation fails.
   */
  create(
    target: StorageTarget,
    make: (attempt: number) => MaybePromise<GuardedWrite>,
    { dryRun, request, user }: WriteOptions,
  ): Promise<WriteResult> {
    const change: ChangeFunction = (current, attempt) => {
      if (current !== undefined) throw alreadyExists(target, target.name);
      return andThen(make(attempt), ({ object, preconditions }): Outcome => ({
        type: 'put',
        object,
        preconditions,
      }));
    };
    const options = { dryRun, skipLock: true, request, user };
    return this.withLock((lock) => this.write({ target, change, options }, lock, undefined));
  }

  update(
    target: StorageTarget,
    change: ChangeFunction,
    options: WriteOptions,
  ): Promise<WriteResult> {
    return this.withLock(async (lock) => {
      const key = lockKeyOf(target);
      if (options.skipLock !== true && !options.dryRun && lock.isHeldByOthers(key))
        await lock.acquire(key);
      const { found } = await this.fetchCurrent(target);
      return await this.write({ target, change, options }, lock, found);
    });
  }

  /** Runs `work` with a lock handle, also for callers that do their own read-modify-write. */
  async withLock<T>(work: (lock: LockHandle) => Promise<T>): Promise<T> {
    const lock = new LockHandle(this.locks);
    try {
      return await work(lock);
    } finally {
      lock.release();
    }
  }

  private async write(
    request: WriteRequest,
    lock: LockHandle,
    first: StoredObject | undefined,
  ): Promise<WriteResult> {
    const { target, change, options } = request;
    let current = first;
    let timesLost = 0;
    let renewed: Outcome | undefined;
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      const outcome = renewed ?? rewriteIfOutdated(target, current, await change(current, attempt));
      if (outcome.type === 'unchanged' || options.dryRun) {
        if (current === undefined) await this.throwIfExists(target);
        return uncommittedResult(target, current, outcome);
      }
      const value = valueOf(target, outcome);
      const stored = value instanceof Promise ? await value : value;
      const after = outcome.type === 'put' ? outcome.object : undefined;
      const usage = target.trackUsage?.(current?.object, after, outcome.preconditions ?? []);
      const also = usage instanceof Promise ? await usage : usage;
      // Queue behind waiting writers, or a fast writer that wins every race would starve them.
      if (also?.lockKey !== undefined && lock.isHeldByOthers(also.lockKey)) {
        const now = await this.afterOthers(target, lock, also.lockKey);
        const stale = (outcome.preconditions ?? []).filter((guard) => guard.renew !== undefined);
        renewed =
          now?.revision === current?.revision ? await renew(outcome, stale, also) : undefined;
        current = now;
        continue;
      }
      const mirrored = target.mirrorClaims && (await target.mirrorClaims(current?.object, after));
      const write = planWrite(target, current, outcome, stored, [also, mirrored]);
      const result = await this.commit(request, write);
      if (result.succeeded) {
        this.recordAuthor(request, result.revision);
        const { revision } = result;
        const committed =
          target.conversion === undefined ? write : await asRead(target, write, revision);
        return committedResult(target, current, committed, revision);
      }
      // If the object itself has changed, the next attempt computes new preconditions.
      const isObjectSame = (rangeOf(result, 0)?.modRevision ?? 0) === (current?.revision ?? 0);
      const failure = isObjectSame
        ? await mapStoreErrors(findFailedPreconditions(this.store, write.preconditions))
        : { losses: [], revision: result.revision };
      const { losses } = failure;
      if (losses.length > 0) {
        timesLost += 1;
        throwUnlessRetryable(losses, timesLost);
      }
      const now = await this.nextTry(request, lock, result, failure);
      const lost = losses.map(({ guard }) => guard);
      renewed = now?.revision === current?.revision ? await renew(outcome, lost, also) : undefined;
      current = now;
    }
    throw tooManyRequests(`too many concurrent writes to ${target.plural} "${target.name}"`, 1);
  }

  private recordAuthor(
    { target, options: { user, request } }: WriteRequest,
    revision: number,
  ): void {
    if (user === undefined) return;
    this.timeline?.written(revision, user);
    this.trace?.mark?.('written', { revision, key: target.key, user, request });
  }

  private async commit({ target, options }: WriteRequest, write: Write): Promise<TxnResult> {
    const { committing } = target.codec;
    if (write.outcome.type === 'put' && target.conversion === undefined)
      committing.set(write.value, write.outcome.object);
    try {
      const txn = withRequestId(options.request, write.txn);
      return await (this.fence === undefined ? this.store.txn(txn) : this.fence(this.store, txn));
    } catch (error) {
      throw toWriteError(error);
    } finally {
      committing.delete(write.value);
    }
  }

  /** Acquires the lock on the conflicting key, and returns the current object. */
  private async nextTry(
    { target, options }: WriteRequest,
    lock: LockHandle,
    result: TxnResult,
    { losses, revision: lostAt }: PreconditionFailure,
  ): Promise<StoredObject | undefined> {
    const lost = losses[0]?.lost[0];
    const hasWaited =
      lost === undefined
        ? options.skipLock !== true && (await lock.acquire(lockKeyOf(target)))
        : await lock.acquire('key' in lost ? lost.key : lost.prefix);
    const { found, revision } = hasWaited
      ? await this.fetchCurrent(target)
      : { found: await toStored(target, rangeOf(result, 0)), revision: result.revision };
    if (lost !== undefined) await this.caches.reached(Math.max(revision, lostAt));
    return found;
  }

  /** Acquires the lock, waits for the caches to catch up, and returns the current object. */
  private async afterOthers(
    target: StorageTarget,
    lock: LockHandle,
    line: string,
  ): Promise<StoredObject | undefined> {
    await lock.acquire(line);
    const { found, revision } = await this.fetchCurrent(target);
    await this.caches.reached(revision);
    return found;
  }

  private async fetchCurrent(
    target: StorageTarget,
  ): Promise<{ readonly found: StoredObject | undefined; readonly revision: number }> {
    const { kvs, revision } = await mapStoreErrors(
      this.store.range({ key: encodeKey(target.key) }),
    );
    const [kv] = kvs;
    const bytes = kv === undefined ? 0 : target.codec.servedBytes(kv.value);
    const isLarge = bytes > largeObjectBytes;
    const waits = yieldIfOverBudget(bytes);
    if (waits !== undefined) await waits;
    const found = isLarge && kv !== undefined ? decodeLarge(target, kv) : toStored(target, kv);
    return { found: found instanceof Promise ? await found : found, revision };
  }

  /** A dry-run create must still fail if the object exists. */
  private async throwIfExists(target: StorageTarget): Promise<void> {
    if ((await this.read(target)) !== undefined) throw alreadyExists(target, target.name);
  }
}

const lockKeyOf = ({ line, key }: StorageTarget): string => line ?? key;

/**
 * Renews stale preconditions, or returns undefined if the whole change must be rerun. `usage` is
 * recomputed on every attempt anyway.
 */
async function renew(
  outcome: Outcome,
  stale: readonly WritePrecondition[],
  usage: WritePrecondition | undefined,
): Promise<Outcome | undefined> {
  const lost = new Set(stale);
  for (const guard of lost) if (guard !== usage && guard.renew === undefined) return undefined;
  const preconditions: WritePrecondition[] = [];
  for (const guard of outcome.preconditions ?? [])
    preconditions.push(lost.has(guard) ? ((await guard.renew?.()) ?? guard) : guard);
  return { ...outcome, preconditions };
}

/** Turns a no-op update into a write if the stored version or encryption key is outdated. */
function rewriteIfOutdated(
  { codec }: StorageTarget,
  current: StoredObject | undefined,
  outcome: Outcome,
): Outcome {
  const isExplicit =
    outcome.type !== 'unchanged' || outcome.object !== undefined || current === undefined;
  return isExplicit || (codec.isStoredForm(current.value) && !isStaleEncryption(current.value))
    ? outcome
    : { type: 'put', object: current.object, preconditions: outcome.preconditions ?? [] };
}

interface Write {
  readonly outcome: Exclude<Outcome, { type: 'unchanged' }>;
  readonly value: Uint8Array;
  readonly preconditions: readonly WritePrecondition[];
  readonly txn: Txn;
}

/** Returns the bytes to store. */
function valueOf(
  { codec, conversion }: StorageTarget,
  outcome: Write['outcome'],
): Uint8Array | Promise<Uint8Array> {
  if (outcome.type === 'delete') return noValue;
  if (conversion === undefined) return codec.encode(outcome.object);
  return conversion.toStored(outcome.object).then((object) => conversion.codec.encode(object));
}

function planWrite(
  target: StorageTarget,
  current: StoredObject | undefined,
  outcome: Write['outcome'],
  value: Uint8Array,
  others: readonly (WritePrecondition | undefined)[],
): Write {
  const key = encodeKey(target.key);
  const isPut = outcome.type === 'put';
  const isTooLarge =
    value.length > maxObjectBytes &&
    (target.protobufBytes?.(outcome.object) ?? Infinity) > maxObjectBytes;
  if (isTooLarge) throw toApiError(new StoreError('request-too-large'));
  const write = isPut ? ({ type: 'put', key, value } as const) : ({ type: 'delete', key } as const);
  const { claims } = target;
  const held = current === undefined ? [] : (claims?.(current.object) ?? []);
  const desired = isPut ? (claims?.(outcome.object) ?? []) : [];
  const preconditions = outcome.preconditions?.slice() ?? [];
  if (claims !== undefined) preconditions.push(allocationPrecondition(target, held, desired));
  for (const guard of others) if (guard !== undefined) preconditions.push(guard);
  const txn = guardedTxn(write, current?.revision ?? 0, preconditions);
  return { outcome, value, preconditions, txn };
}

/** Converts the stored value back, so that the response matches a read, including its defaults. */
async function asRead(target: StorageTarget, write: Write, modRevision: number): Promise<Write> {
  const { outcome, value } = write;
  if (outcome.type === 'delete') return write;
  const { object = outcome.object } = (await toStored(target, { value, modRevision })) ?? {};
  return { ...write, outcome: { ...outcome, object } };
}

/** Attaches the request ID for tracing. */
const withRequestId = (request: string | undefined, txn: Txn): Txn =>
  request === undefined ? txn : { ...txn, [requestIdKey]: request };

function throwUnlessRetryable(losses: readonly FailedPrecondition[], times: number): void {
  for (const { guard, lost } of losses) {
    const verdict = guard.onFailure(lost, times);
    if (verdict !== 'retry') throw verdict;
  }
}

/** Decodes a large object in an event-loop iteration of its own. */
async function decodeLarge(target: StorageTarget, kv: KeyValue): Promise<StoredObject | undefined> {
  await yieldToEventLoop();
  const stored = await toStored(target, kv);
  await yieldToEventLoop();
  return stored;
}

function toStored(
  { codec, conversion, key }: StorageTarget,
  kv: Pick<KeyValue, 'value' | 'modRevision'> | undefined,
): StoredObject | undefined | Promise<StoredObject> {
  if (kv === undefined) return undefined;
  const { value, modRevision: revision } = kv;
  let read: KubeObject;
  try {
    read = (conversion?.codec ?? codec).decode(value, revision);
  } catch (error) {
    throw withStorageKey(error, key);
  }
  const sizeBytes = codec.servedBytes(value);
  if (conversion === undefined) return { object: read, revision, value, sizeBytes };
  // A conversion webhook may return a much larger object.
  return conversion.fromStored(read).then((object) => ({
    object,
    revision,
    value,
    sizeBytes: isMarkedLarge(object) ? Infinity : sizeBytes,
  }));
}

function rangeOf(result: TxnResult, at: number): KeyValue | undefined {
  const response = result.responses[at];
  return response?.type === 'range' ? response.kvs[0] : undefined;
}
