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
// commit.ts sends the transaction, and cached-object.ts explains an attempt without a read.
import type { MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import type { KeyValue, TxnResult } from '../../store/index.ts';
import { alreadyExists, tooManyRequests } from '../apimachinery/api-error.ts';
import { findCachedObject, type CachedValue } from './cached-object.ts';
import { commit, finishCommit, type Attempt } from './commit.ts';
import { isStaleEncryption } from './decryption-state.ts';
import { keepStoredFields } from './keep-stored-fields.ts';
import { LockHandle } from './key-locks.ts';
import { rejectOversizedValue } from './object-size.ts';
import { findFailedPreconditions, lockKeyOf, type WritePrecondition } from './preconditions.ts';
import type {
  Mutation,
  ObjectLocation,
  Outcome,
  StoredObject,
  WriteOptions,
  WriteResult,
} from './storage-types.ts';
import { mapStoreErrors } from './store-errors.ts';
import { dryRunResult, unchangedResult } from './write-result.ts';
import type { WriteDeps, WriteTarget } from './write-target.ts';

/** Like an UpdateFunction, but it is also called if the object does not exist. */
export type Decide = (current: StoredObject | undefined) => MaybePromise<Outcome>;

/** Each conflict means that another write succeeded. kube-apiserver retries until the timeout. */
const maxAttempts = 10_000;

export class ObjectWrite implements WriteTarget {
  readonly deps: WriteDeps;
  readonly location: ObjectLocation;
  readonly options: WriteOptions;
  readonly #decide: Decide;
  readonly #lock: LockHandle;
  /** The object as it was last read. A create assumes that there is none, and does not read. */
  #current: StoredObject | undefined;
  /** True while `#current` comes from the cache, and nothing has compared it with the store. */
  #isUnconfirmed = false;
  /** The number of attempts in which a precondition has failed. */
  #failures = 0;

  constructor(deps: WriteDeps, location: ObjectLocation, options: WriteOptions, decide: Decide) {
    this.deps = deps;
    this.location = location;
    this.options = options;
    this.#decide = decide;
    this.#lock = new LockHandle(deps.locks);
  }

  /** A create passes `creation`, its new object, which is tried before `decide` is called. */
  run(creation?: Mutation): Promise<WriteResult> {
    const cached = creation === undefined ? findCachedObject(this, this.#lock) : undefined;
    this.#isUnconfirmed = cached !== undefined;
    return cached === undefined ? this.#run(creation) : this.#runFromCache(cached);
  }

  async #runFromCache(cached: CachedValue): Promise<WriteResult> {
    const { storageVersion } = this.deps;
    try {
      const { key } = this.location;
      this.#current = await storageVersion.decodeWithinBudget(key, cached, this.options.user);
      return await this.#run();
    } catch (error) {
      if (!this.#isUnconfirmed || (await this.#confirm())) throw error;
      return this.#run();
    }
  }

  /** Reads the object, and returns true if the cached one was current. */
  async #confirm(): Promise<boolean> {
    const cachedRevision = this.#current?.revision;
    await this.#read();
    return cachedRevision !== undefined && this.#current?.revision === cachedRevision;
  }

  async #run(creation?: Mutation): Promise<WriteResult> {
    const isCreate = creation !== undefined;
    try {
      if (!isCreate && this.#current === undefined) await this.#readInOrder();
      // While this is set, `decide` is skipped. It is cleared if a conflict invalidates it.
      let validMutation = creation;
      for (let count = 0; count < maxAttempts; count++) {
        const pending = validMutation ?? this.#decide(this.#current);
        const decided = pending instanceof Promise ? await this.#awaitDecision(pending) : pending;
        if (decided.type === 'unchanged' && this.#isUnconfirmed && !(await this.#confirm()))
          continue;
        const outcome = this.#rewriteIfOutdated(decided);
        if (outcome.type === 'unchanged') return unchangedResult(this.deps, this.#current);
        if (this.options.isDryRun) return await this.#finishDryRun(outcome, isCreate);

        const attempt = await this.#prepare(outcome);
        const contendedKey = this.#findContendedKey(attempt);
        if (contendedKey !== undefined) {
          validMutation = await this.#queueBehindOthers(outcome, contendedKey);
          continue;
        }
        if (attempt.value !== undefined)
          rejectOversizedValue(this.deps.resource, outcome.object, attempt.value);
        // From here on an error is final, because the write may have been applied.
        this.#isUnconfirmed = false;
        const result = await commit(this, attempt);
        if (result.succeeded) {
          const finished = finishCommit(this, attempt, result.revision);
          return finished instanceof Promise ? await finished : finished;
        }
        validMutation = await this.#resolveConflict(attempt, result, isCreate);
      }
    } finally {
      this.#lock.release();
    }
    const { plural } = this.deps.resource;
    throw tooManyRequests(`too many concurrent writes to ${plural} "${this.location.name}"`, 1);
  }

  #awaitDecision(pending: Promise<Outcome>): Promise<Outcome> {
    return this.#lock.holdDuringAdmission(pending, this.deps.clock);
  }

  /** Reads the object, after the writers that are already queued for it. */
  #readInOrder(): Promise<unknown> {
    const { lockKey } = this.location;
    const { skipLock, isDryRun } = this.options;
    const mustQueue = skipLock !== true && !isDryRun && this.#lock.isHeldByOthers(lockKey);
    return mustQueue ? this.#lock.acquire(lockKey).then(() => this.#read()) : this.#read();
  }

  /** Refreshes `#current`, and returns the store's revision. */
  async #read(): Promise<number> {
    const { store, storageVersion } = this.deps;
    this.#isUnconfirmed = false;
    const state = await storageVersion.read(store, this.location.key, this.options.user);
    this.#current = state.current;
    return state.storeRevision;
  }

  /** Turns a no-op update into a write if the stored version, key or defaults are outdated. */
  #rewriteIfOutdated(outcome: Outcome): Outcome {
    const current = this.#current;
    if (outcome.type !== 'unchanged' || current === undefined) return outcome;
    const { codec } = this.deps.cache.kind;
    const { value, mustStoreDefaults } = current;
    if (codec.isStoredForm(value) && !isStaleEncryption(value) && !mustStoreDefaults)
      return outcome;
    return { type: 'put', object: current.object, preconditions: outcome.preconditions };
  }

  async #prepare(mutation: Mutation): Promise<Attempt> {
    const { rules, storageVersion } = this.deps;
    const after = mutation.type === 'put' ? mutation.object : undefined;
    const encoded = after && storageVersion.encode(after, this.options.user);
    let value = encoded instanceof Promise ? await encoded : encoded;
    if (this.options.keepsStoredFields === true && value && this.#current)
      value = await keepStoredFields(this.#current.value, value, storageVersion);
    let { preconditions } = mutation;
    const before = this.#current?.object;
    const change = { location: this.location, before, after, preconditions };
    for (const hook of rules.hooks) {
      const returned = hook(change);
      const added = returned instanceof Promise ? await returned : returned;
      if (added !== undefined) preconditions = [...preconditions, added];
    }
    return { mutation, value, preconditions, modRevision: this.#current?.revision ?? 0 };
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
    await this.deps.caches.reached(await this.#read());
    if (this.#current?.revision !== previous?.revision) return undefined;
    return renewPreconditions(mutation, mutation.preconditions);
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
    const { store, caches } = this.deps;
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
      const skipLock = isCreate || this.options.skipLock === true;
      await this.#refresh(result, skipLock ? undefined : this.location.lockKey);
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
    const { storageVersion } = this.deps;
    this.#current = kv && (await storageVersion.decode(this.location.key, kv, this.options.user));
    return failedTxn.revision;
  }

  async #finishDryRun(mutation: Mutation, isCreate: boolean): Promise<WriteResult> {
    const current = this.#current;
    if (isCreate) {
      // A create has not read the object, and must fail if it exists.
      await this.#read();
      if (this.#current !== undefined)
        throw alreadyExists(this.deps.resource, this.location.name, this.#current.object.metadata);
    }
    return dryRunResult(this.deps, current, mutation);
  }
}

/** Returns the object that the failure branch of `buildTxn` has read. */
function objectIn({ responses: [response] }: TxnResult): KeyValue | undefined {
  return response?.type === 'range' ? response.kvs[0] : undefined;
}

/** Returns true if the caller's mutation stays valid when this precondition fails. */
const keepsMutation = ({ renew, keepsObject }: WritePrecondition): boolean =>
  renew !== undefined || keepsObject === true;

/**
 * Returns the mutation with those of its preconditions renewed that are `stale` and allow it, or
 * undefined if the caller must decide again.
 */
async function renewPreconditions(
  { type, object, preconditions }: Mutation,
  stale: readonly WritePrecondition[],
): Promise<Mutation | undefined> {
  const renewed: WritePrecondition[] = [];
  for (const precondition of preconditions) {
    const { renew } = precondition;
    const result = renew && stale.includes(precondition) ? await renew() : precondition;
    if (result === 'rebuild') return undefined;
    renewed.push(result);
  }
  return { type, object, preconditions: renewed };
}
