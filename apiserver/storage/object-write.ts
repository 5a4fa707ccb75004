// One create, update or delete of one object, with optimistic concurrency. Each attempt takes the
// caller's outcome for the current object, adds the preconditions of the resource's hooks, and sends
// one transaction. If a comparison fails, the write queues on the contended key (key-locks.ts) and
// tries again. What it repeats depends on what has changed:
//
//   The object itself                    The caller decides again, which includes admission.
//   A precondition that can be renewed   Only that precondition and the hooks are computed again.
//   Any other precondition               The caller decides again.
//
// Before any of this, each failed precondition can reject the write through its `onFailure`.
//
// On an external etcd, the first attempt takes the object from the watch cache, as kube-apiserver
// does, which saves one of two calls. The transaction's comparison confirms that object. An attempt
// that ends without a transaction, in an error or a no-op, confirms it with a read.
import type { MaybePromise } from '../../runtime/maybe-promise.js';
import { largeObjectBytes, yieldIfOverBudget } from '../../runtime/scheduler/yield.js';
import { encodeUnpooled } from '../../runtime/unpooled.js';
import {
  requestIdKey,
  type FaultInjector,
  type KeyValue,
  type KeyValueStore,
  type Op,
  type Tracer,
  type Txn,
  type TxnResult,
} from '../../store/index.js';
import { alreadyExists, tooManyRequests } from '../apimachinery/api-error.js';
import type { StoredEntry } from './cache/entry.js';
import type { WatchCache, WatchCacheManager } from './cache/watch-cache-manager.js';
import { isStaleEncryption } from './decryption-state.js';
import type { Fence } from './fence.js';
import { LockHandle, type KeyLocks } from './key-locks.js';
import { rejectOversizedValue } from './object-size.js';
import {
  buildTxn,
  findFailedPreconditions,
  lockKeyOf,
  type WritePrecondition,
} from './preconditions.js';
import type { Timeline } from './revision-timeline.js';
import type {
  Mutation,
  ObjectLocation,
  Outcome,
  StoredObject,
  StoredResource,
  WriteOptions,
  WriteResult,
  WriteRules,
} from './storage-types.js';
import type { StorageVersion } from './storage-version.js';
import { isStoreFull, mapStoreErrors, toWriteError } from './store-errors.js';
import { CommittedResult, dryRunResult, unchangedResult } from './write-result.js';

/** The dependencies that all writes of one resource share. */
export interface WriteDeps {
  readonly resource: StoredResource;
  readonly rules: WriteRules;
  readonly storageVersion: StorageVersion;
  readonly cache: WatchCache;
  readonly caches: Pick<WatchCacheManager, 'reached'>;
  /** server/storage-backend/create-storage.ts lists the layers behind it. */
  readonly store: KeyValueStore;
  /** Set if reading the store costs more than an occasional attempt on a stale object. */
  readonly startsFromCache?: boolean | undefined;
  readonly locks: KeyLocks;
  /** Set for the writes of controllers. */
  readonly fence: Fence | undefined;
  readonly timeline?: Timeline | undefined;
  readonly trace?: Tracer | undefined;
  readonly faultInjector?: FaultInjector | undefined;
}

/** Like an UpdateFunction, but it is also called if the object does not exist. */
type Decide = (current: StoredObject | undefined, isRetry: boolean) => MaybePromise<Outcome>;

type CachedValue = Pick<KeyValue, 'value' | 'modRevision'>;

/** A mutation that is ready to be committed. */
interface Attempt {
  readonly mutation: Mutation;
  /** The bytes to store. Undefined for a deletion. */
  readonly value: Uint8Array | undefined;
  /** The mutation's own preconditions, followed by those of the hooks. */
  readonly preconditions: readonly WritePrecondition[];
}

/** Each conflict means that another write succeeded. kube-apiserver retries until the timeout. */
const maxAttempts = 10_000;

export class ObjectWrite {
  readonly #deps: WriteDeps;
  readonly #location: ObjectLocation;
  readonly #options: WriteOptions;
  readonly #decide: Decide;
  readonly #lock: LockHandle;
  /** The object as it was last read. A create assumes that there is none, and does not read. */
  #current: StoredObject | undefined;
  /** True while `#current` comes from the cache, and nothing has compared it with the store. */
  #isUnconfirmed = false;
  /** The number of attempts in which a precondition has failed. */
  #failures = 0;

  constructor(deps: WriteDeps, location: ObjectLocation, options: WriteOptions, decide: Decide) {
    this.#deps = deps;
    this.#location = location;
    this.#options = options;
    this.#decide = decide;
    this.#lock = new LockHandle(deps.locks);
  }

  /** A create passes `creation`, its new object, which is tried before `decide` is called. */
  run(creation?: Mutation): Promise<WriteResult> {
    const cached = creation === undefined ? this.#findCached() : undefined;
    this.#isUnconfirmed = cached !== undefined;
    return cached === undefined ? this.#run(creation, false) : this.#runFromCache(cached);
  }

  /** Returns the object's cache entry, if an attempt on it is likely to succeed. */
  #findCached(): CachedValue | undefined {
    const { isDryRun, expectedRevision } = this.#options;
    const { startsFromCache, storageVersion } = this.#deps;
    if (startsFromCache !== true || isDryRun || storageVersion.usesWebhook) return undefined;
    const entry = this.#cacheEntry();
    const value = entry?.decodableBytes;
    if (entry === undefined || value === undefined || value.length > largeObjectBytes)
      return undefined;
    const isStale = entry.isSuperseded || entry.revision !== (expectedRevision ?? entry.revision);
    if (isStale || this.#lock.isHeldByOthers(this.#location.lockKey)) return undefined;
    return { value, modRevision: entry.revision };
  }

  #cacheEntry(): StoredEntry | undefined {
    const { cache } = this.#deps;
    return cache.at(this.#location.key.slice(cache.kind.prefix.length));
  }

  async #runFromCache(cached: CachedValue): Promise<WriteResult> {
    const { storageVersion } = this.#deps;
    try {
      await yieldIfOverBudget(cached.value.length);
      this.#current = await storageVersion.decode(this.#location.key, cached, this.#options.user);
      return await this.#run(undefined, false);
    } catch (error) {
      if (!this.#isUnconfirmed || (await this.#confirm())) throw error;
      return this.#run(undefined, true);
    }
  }

  /** Reads the object, and returns true if the cached one was current. */
  async #confirm(): Promise<boolean> {
    const cachedRevision = this.#current?.revision;
    await this.#read();
    return cachedRevision !== undefined && this.#current?.revision === cachedRevision;
  }

  /** `hasDecided` says that `decide` has already been called, with a stale object. */
  async #run(creation: Mutation | undefined, hasDecided: boolean): Promise<WriteResult> {
    const isCreate = creation !== undefined;
    try {
      if (!isCreate && this.#current === undefined) await this.#readInOrder();
      // While this is set, `decide` is skipped. It is cleared if a conflict invalidates it.
      let validMutation = creation;
      for (let count = 0; count < maxAttempts; count++) {
        const pending = validMutation ?? this.#decide(this.#current, hasDecided || count > 0);
        const decided = pending instanceof Promise ? await pending : pending;
        if (decided.type === 'unchanged' && this.#isUnconfirmed && !(await this.#confirm()))
          continue;
        const outcome = this.#rewriteIfOutdated(decided);
        if (outcome.type === 'unchanged') return unchangedResult(this.#deps, this.#current);
        if (this.#options.isDryRun) return await this.#finishDryRun(outcome);

        const attempt = await this.#prepare(outcome);
        const contendedKey = this.#findContendedKey(attempt);
        if (contendedKey !== undefined) {
          validMutation = await this.#queueBehindOthers(outcome, contendedKey);
          continue;
        }
        const result = await this.#commit(attempt);
        if (result.succeeded) {
          const finished = this.#finish(attempt, result.revision);
          return finished instanceof Promise ? await finished : finished;
        }
        validMutation = await this.#resolveConflict(attempt, result, isCreate);
      }
    } finally {
      this.#lock.release();
    }
    const { plural } = this.#deps.resource;
    throw tooManyRequests(`too many concurrent writes to ${plural} "${this.#location.name}"`, 1);
  }

  /** Reads the object, after the writers that are already queued for it. */
  #readInOrder(): Promise<unknown> {
    const { lockKey } = this.#location;
    const { skipLock, isDryRun } = this.#options;
    const mustQueue = skipLock !== true && !isDryRun && this.#lock.isHeldByOthers(lockKey);
    return mustQueue ? this.#lock.acquire(lockKey).then(() => this.#read()) : this.#read();
  }

  /** Refreshes `#current`, and returns the store's revision. */
  async #read(): Promise<number> {
    const { store, storageVersion } = this.#deps;
    this.#isUnconfirmed = false;
    const state = await storageVersion.read(store, this.#location.key, this.#options.user);
    this.#current = state.current;
    return state.storeRevision;
  }

  /** Turns a no-op update into a write if the stored version, key or defaults are outdated. */
  #rewriteIfOutdated(outcome: Outcome): Outcome {
    const current = this.#current;
    if (outcome.type !== 'unchanged' || current === undefined) return outcome;
    const { codec } = this.#deps.cache.kind;
    const { value, mustStoreDefaults } = current;
    if (codec.isStoredForm(value) && !isStaleEncryption(value) && !mustStoreDefaults)
      return outcome;
    return { type: 'put', object: current.object, preconditions: outcome.preconditions };
  }

  async #prepare(mutation: Mutation): Promise<Attempt> {
    const { rules, storageVersion } = this.#deps;
    const after = mutation.type === 'put' ? mutation.object : undefined;
    const encoded = after && storageVersion.encode(after, this.#options.user);
    const value = encoded instanceof Promise ? await encoded : encoded;
    let { preconditions } = mutation;
    const before = this.#current?.object;
    const change = { location: this.#location, before, after, preconditions };
    for (const hook of rules.hooks) {
      const returned = hook(change);
      const added = returned instanceof Promise ? await returned : returned;
      if (added !== undefined) preconditions = [...preconditions, added];
    }
    return { mutation, value, preconditions };
  }

  /** Returns a key that the attempt also writes, if other writers are queued for it. */
  #findContendedKey({ preconditions }: Attempt): string | undefined {
    for (const { lockKey } of preconditions)
      if (lockKey !== undefined && this.#lock.isHeldByOthers(lockKey)) return lockKey;
    return undefined;
  }

  /**
   * Waits for the key's lock, because a fast writer that wins every race would starve the waiting
   * ones. Returns undefined if the object has changed meanwhile and the caller must decide again.
   */
  async #queueBehindOthers(mutation: Mutation, lockKey: string): Promise<Mutation | undefined> {
    const previous = this.#current;
    await this.#lock.acquire(lockKey);
    await this.#deps.caches.reached(await this.#read());
    if (this.#current?.revision !== previous?.revision) return undefined;
    return renewPreconditions(mutation, mutation.preconditions);
  }

  async #commit({ mutation, value, preconditions }: Attempt): Promise<TxnResult> {
    const { resource, cache, storageVersion } = this.#deps;
    if (value !== undefined) rejectOversizedValue(resource, mutation.object, value);
    // The embedded store retains the key and the value among its recent revisions.
    const key = encodeUnpooled(this.#location.key);
    const write: Op = value === undefined ? { type: 'delete', key } : { type: 'put', key, value };
    const txn = buildTxn(write, this.#current?.revision ?? 0, preconditions);
    // WatchCache.apply looks the object up while the transaction is applied.
    const { committing } = cache.kind.codec;
    if (value !== undefined && !storageVersion.usesWebhook) committing.set(value, mutation.object);
    // From here on an error is final, because the write may have been applied.
    this.#isUnconfirmed = false;
    try {
      return await this.#submit(txn);
    } catch (error) {
      const required = preconditions.filter(({ isRepairable }) => isRepairable !== true);
      if (value === undefined && isStoreFull(error) && required.length < preconditions.length)
        return await this.#commit({ mutation, value, preconditions: required });
      throw toWriteError(error);
    } finally {
      if (value !== undefined) committing.delete(value);
    }
  }

  #submit(txn: Txn): Promise<TxnResult> {
    const { store, fence, trace, faultInjector } = this.#deps;
    if (fence !== undefined) return fence(store, txn);
    const id = this.#options.requestId;
    if (id === undefined) return store.txn(txn);
    const { compare, success, failure } = txn;
    const traced = { compare, success, failure, [requestIdKey]: id };
    trace?.mark?.('txnSubmitted', { id, txn: traced });
    const breakpoint = faultInjector?.holdAt('transaction', id);
    return breakpoint === undefined ? store.txn(traced) : breakpoint.then(() => store.txn(traced));
  }

  /**
   * Prepares the next attempt after a failed transaction, or throws if there must be none. Returns
   * the mutation if it can be reused, and undefined if the caller must decide again.
   */
  async #resolveConflict(
    { mutation, preconditions }: Attempt,
    result: TxnResult,
    isCreate: boolean,
  ): Promise<Mutation | undefined> {
    const { store, caches } = this.#deps;
    const previous = this.#current;
    const isObjectSame = (objectIn(result)?.modRevision ?? 0) === (previous?.revision ?? 0);
    // If the object itself has changed, its old preconditions no longer matter.
    const { failed, revision: failedAt } = isObjectSame
      ? await mapStoreErrors(findFailedPreconditions(store, preconditions))
      : { failed: [], revision: result.revision };
    if (failed.length > 0) this.#failures += 1;
    for (const { precondition, conditions } of failed) {
      const verdict = precondition.onFailure(conditions, this.#failures);
      if (verdict !== 'retry') throw verdict;
    }

    const condition = failed[0]?.conditions[0];
    if (condition !== undefined) {
      const storeRevision = await this.#refresh(result, lockKeyOf(condition));
      // Preconditions are computed from the caches, which must include the conflicting write.
      await caches.reached(Math.max(storeRevision, failedAt));
    } else {
      const skipLock = isCreate || this.#options.skipLock === true;
      await this.#refresh(result, skipLock ? undefined : this.#location.lockKey);
    }

    const stale = failed.map(({ precondition }) => precondition);
    const isReusable = this.#current?.revision === previous?.revision && stale.every(keepsMutation);
    return isReusable ? renewPreconditions(mutation, stale) : undefined;
  }

  /** Takes the lock, refreshes `#current`, and returns the store's revision. */
  async #refresh(failedTxn: TxnResult, lockKey: string | undefined): Promise<number> {
    const hasWaited = lockKey !== undefined && (await this.#lock.acquire(lockKey));
    if (hasWaited) return this.#read();
    const kv = objectIn(failedTxn);
    const { storageVersion } = this.#deps;
    this.#current = kv && (await storageVersion.decode(this.#location.key, kv, this.#options.user));
    return failedTxn.revision;
  }

  #finish({ mutation, value }: Attempt, revision: number): MaybePromise<WriteResult> {
    const { cache, storageVersion, timeline, trace } = this.#deps;
    const { key } = this.#location;
    const { user, requestId } = this.#options;
    if (user !== undefined) {
      timeline?.written(revision, user.name);
      trace?.mark?.('written', { revision, key, user: user.name, request: requestId });
    }
    const entry = this.#deps.startsFromCache === true ? this.#cacheEntry() : undefined;
    if (entry !== undefined && entry.revision < revision) entry.isSuperseded = true;
    const { object } = mutation;
    if (value === undefined) return new CommittedResult(cache, 'deleted', object, revision);
    const type = this.#current === undefined ? 'created' : 'updated';
    if (storageVersion.usesWebhook) return this.#convertBack(type, value, revision);
    const hasNewDefaults = type === 'created' && cache.kind.codec.completeNew(object, value.length);
    const stored = hasNewDefaults ? undefined : { key, value };
    return new CommittedResult(cache, type, object, revision, stored);
  }

  /** Converts the stored value back, so that the response matches a read, including its defaults. */
  async #convertBack(
    type: WriteResult['type'],
    value: Uint8Array,
    modRevision: number,
  ): Promise<WriteResult> {
    const { cache, storageVersion } = this.#deps;
    const kv = { value, modRevision };
    const { object } = await storageVersion.decode(this.#location.key, kv, this.#options.user);
    return new CommittedResult(cache, type, object, modRevision);
  }

  async #finishDryRun(mutation: Mutation): Promise<WriteResult> {
    const current = this.#current;
    if (current === undefined) {
      // A create has not read the object, and must fail if it exists.
      await this.#read();
      if (this.#current !== undefined)
        throw alreadyExists(this.#deps.resource, this.#location.name);
    }
    return dryRunResult(this.#deps, current, mutation);
  }
}

/** Returns the object that the failure branch of `buildTxn` has read. */
function objectIn({ responses: [response] }: TxnResult): KeyValue | undefined {
  return response?.type === 'range' ? response.kvs[0] : undefined;
}

/** Returns true if the caller's mutation stays valid when this precondition fails. */
const keepsMutation = ({ renew, keepsObject }: WritePrecondition): boolean =>
  renew !== undefined || keepsObject === true;

/** Returns the mutation with those of its preconditions renewed that are `stale` and allow it. */
async function renewPreconditions(
  { type, object, preconditions }: Mutation,
  stale: readonly WritePrecondition[],
): Promise<Mutation> {
  const renewed: WritePrecondition[] = [];
  for (const precondition of preconditions) {
    const { renew } = precondition;
    renewed.push(renew && stale.includes(precondition) ? await renew() : precondition);
  }
  return { type, object, preconditions: renewed };
}
