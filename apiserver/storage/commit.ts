// Sends one attempt of a write to the store as a transaction, and builds the result of its success.
import type { MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import { encodeUnpooled } from '../../runtime/memory/unpooled.ts';
import { requestIdKey, type Op, type Txn, type TxnResult } from '../../store/index.ts';
import { supersedeCachedObject } from './cached-object.ts';
import { buildTxn, type WritePrecondition } from './preconditions.ts';
import type { Mutation, WriteResult } from './storage-types.ts';
import { isStoreFull, toWriteError } from './store-errors.ts';
import { CommittedResult } from './write-result.ts';
import type { WriteTarget } from './write-target.ts';

/** A mutation that is ready to be committed. */
export interface Attempt {
  readonly mutation: Mutation;
  /** The bytes to store. Undefined for a deletion. */
  readonly value: Uint8Array | undefined;
  /** The mutation's own preconditions, followed by those of the hooks. */
  readonly preconditions: readonly WritePrecondition[];
  /** The revision at which the key must have been last written, or 0 if it must not exist. */
  readonly modRevision: number;
}

export async function commit(target: WriteTarget, attempt: Attempt): Promise<TxnResult> {
  const { cache, storageVersion } = target.deps;
  const { mutation, value, modRevision, preconditions } = attempt;
  // The embedded store retains the key and the value among its recent revisions.
  const key = encodeUnpooled(target.location.key);
  const write: Op = value === undefined ? { type: 'delete', key } : { type: 'put', key, value };
  const txn = buildTxn(write, modRevision, preconditions);
  // WatchCache.apply looks the object up while the transaction is applied.
  const { committing } = cache.kind.codec;
  if (value !== undefined && !storageVersion.usesWebhook) committing.set(value, mutation.object);
  try {
    return await submit(target, txn);
  } catch (error) {
    // A full store accepts a deletion only without the puts that accompany it, such as a quota's.
    const required = preconditions.filter(({ isRepairable }) => isRepairable !== true);
    if (value === undefined && isStoreFull(error) && required.length < preconditions.length)
      return await commit(target, { ...attempt, preconditions: required });
    throw toWriteError(error);
  } finally {
    if (value !== undefined) committing.delete(value);
  }
}

function submit({ deps, options }: WriteTarget, txn: Txn): Promise<TxnResult> {
  const { store, fence, trace, faultInjector } = deps;
  if (fence !== undefined) return fence(store, txn);
  const id = options.requestId;
  if (id === undefined) return store.txn(txn);
  const { compare, success, failure } = txn;
  const traced = { compare, success, failure, [requestIdKey]: id };
  trace?.mark?.('txnSubmitted', { id, txn: traced });
  const breakpoint = faultInjector?.holdAt('transaction', id);
  return breakpoint === undefined ? store.txn(traced) : breakpoint.then(() => store.txn(traced));
}

/** Records that the attempt was committed at `revision`, and returns the write's result. */
export function finishCommit(
  target: WriteTarget,
  { mutation, value, modRevision }: Attempt,
  revision: number,
): MaybePromise<WriteResult> {
  const { cache, storageVersion, timeline, trace } = target.deps;
  const { key } = target.location;
  const { user, requestId } = target.options;
  if (user !== undefined) {
    timeline?.written(revision, user.name);
    trace?.mark?.('written', { revision, key, user: user.name, request: requestId });
  }
  supersedeCachedObject(target, revision);
  const { object } = mutation;
  if (value === undefined) return new CommittedResult(cache, 'deleted', object, revision);
  const type = modRevision === 0 ? 'created' : 'updated';
  if (storageVersion.usesWebhook) return convertBack(target, type, value, revision);
  const hasNewDefaults = type === 'created' && cache.kind.codec.completeNew(object, value.length);
  const stored = hasNewDefaults ? undefined : { key, value };
  return new CommittedResult(cache, type, object, revision, stored);
}

/** Converts the stored value back, so that the response matches a read, including its defaults. */
async function convertBack(
  { deps, location, options }: WriteTarget,
  type: WriteResult['type'],
  value: Uint8Array,
  modRevision: number,
): Promise<WriteResult> {
  const kv = { value, modRevision };
  const { object } = await deps.storageVersion.decode(location.key, kv, options.user);
  return new CommittedResult(deps.cache, type, object, modRevision);
}
