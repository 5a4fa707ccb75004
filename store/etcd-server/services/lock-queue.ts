// The wait queue behind locks and elections. Each entry is a key NAME/LEASE, and the oldest key
// holds the lock or the leadership. Clients that implement the recipe with their own keys share the
// queue. Each waiter watches only its predecessor, so a release wakes one waiter.
import { StoreError } from '../../errors.ts';
import {
  prefixEnd,
  type Compare,
  type KeyRange,
  type KeyValueStore,
  type PutOp,
  type RangeOp,
  type Revision,
} from '../../kv.ts';
import { CallError, statusCode } from '../handler-types.ts';

export interface QueueEntry {
  readonly key: Uint8Array;
  readonly lease: bigint;
  /** The key's create revision, which distinguishes it from a later entry with the same lease. */
  readonly createRevision: Revision;
}

export interface QueueRequest {
  readonly name: Uint8Array;
  /** 0n grants a new lease. */
  readonly lease: bigint;
  readonly value: Uint8Array;
}

/**
 * A comparison that holds if the key was created at this revision. 0 means that it does not exist.
 */
export const createdAt = (key: Uint8Array, createRevision: Revision): Compare => ({
  target: 'create',
  result: 'equal',
  key,
  number: createRevision,
});

/** The TTL of the lease that is granted when the request has none. It is never renewed. */
const leaseSeconds = 60;

/** The key range of all entries under a name. */
export function queueRange(name: Uint8Array): KeyRange {
  const key = Buffer.concat([name, Buffer.from('/')]);
  return { key, end: prefixEnd(key) };
}

/**
 * Joins the queue and resolves when the entry is first. Resolves to undefined if the entry was
 * deleted or its lease expired while it waited. On cancellation or error, it removes the entry
 * before rejecting.
 */
export async function acquireInQueue(
  store: KeyValueStore,
  request: QueueRequest,
  signal: AbortSignal,
): Promise<QueueEntry | undefined> {
  const entry = await enqueue(store, request);
  try {
    const isHeld = await waitUntilFirst(store, queueRange(request.name), entry, signal);
    if (signal.aborted) throw new CallError(statusCode.cancelled, 'context canceled');
    return isHeld ? entry : undefined;
  } catch (error) {
    // If this also fails, the lease expiry removes the entry.
    await leaveQueue(store, entry).catch(() => undefined);
    throw error;
  }
}

/** If the lease already has an entry, that entry keeps its position and gets the new value. */
async function enqueue(
  store: KeyValueStore,
  { name, lease, value }: QueueRequest,
): Promise<QueueEntry> {
  const id = lease === 0n ? (await store.grantLease(leaseSeconds)).id : lease;
  const key = Buffer.concat([name, Buffer.from(`/${id.toString(16)}`)]);
  const put: PutOp = { type: 'put', key, value, lease: id };
  const hasValue: Compare = { target: 'value', result: 'equal', key, value };
  const { revision, succeeded, responses } = await store.txn({
    compare: [createdAt(key, 0)],
    success: [put],
    failure: [
      { type: 'range', key, keysOnly: true },
      { type: 'txn', txn: { compare: [hasValue], success: [], failure: [put] } },
    ],
  });
  const [found] = responses;
  const before = found?.type === 'range' ? found.kvs[0]?.createRevision : undefined;
  return { key, lease: id, createRevision: succeeded ? revision : (before ?? revision) };
}

/** Returns false if the entry was deleted or `signal` aborted. */
async function waitUntilFirst(
  store: KeyValueStore,
  queue: KeyRange,
  { key, createRevision }: QueueEntry,
  signal: AbortSignal,
): Promise<boolean> {
  const ahead: RangeOp = {
    ...queue,
    type: 'range',
    maxCreateRevision: createRevision - 1,
    sort: { target: 'create', order: 'descend' },
    limit: 1,
    keysOnly: true,
  };
  while (!signal.aborted) {
    const { succeeded, revision, responses } = await store.txn({
      compare: [createdAt(key, createRevision)],
      success: [ahead],
      failure: [],
    });
    const [found] = responses;
    const next = found?.type === 'range' ? found.kvs[0] : undefined;
    if (!succeeded || next === undefined) return succeeded;
    await waitForDelete(store, next.key, revision, signal);
  }
  return false;
}

/**
 * Waits for the deletion of a key that exists at `revision`. It returns early if that revision is
 * compacted, so the caller must check again.
 */
async function waitForDelete(
  store: KeyValueStore,
  key: Uint8Array,
  revision: Revision,
  signal: AbortSignal,
): Promise<void> {
  const query = { key, startRevision: revision + 1, noPut: true };
  try {
    for await (const { events } of store.watch(query, signal)) if (events.length > 0) return;
  } catch (error) {
    if (!isCompactedError(error)) throw error;
  }
}

export const isCompactedError = (error: unknown): boolean =>
  error instanceof StoreError && error.code === 'compacted';

/** Deletes the entry, unless the key has been recreated. Resolves to the store's revision. */
export async function leaveQueue(
  store: KeyValueStore,
  { key, createRevision }: Pick<QueueEntry, 'key' | 'createRevision'>,
): Promise<Revision> {
  const { revision } = await store.txn({
    compare: [createdAt(key, createRevision)],
    success: [{ type: 'delete', key }],
    failure: [],
  });
  return revision;
}
