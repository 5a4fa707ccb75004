// Who stands in line under a name. Each place is a key NAME/LEASE, the oldest key has what all of them want: a lock, a leadership. Clients
// that lock and elect with keys of their own stand in the same line. Who waits watches the place ahead of his alone, so that one who leaves
// wakes one other.
import { StoreError } from '../../errors.js';
import {
  prefixEnd,
  type Compare,
  type KeyRange,
  type KeyValueStore,
  type PutOp,
  type RangeOp,
  type Revision,
} from '../../kv.js';
import { CallError, statusCode } from '../handler-types.js';

export interface Place {
  readonly key: Uint8Array;
  readonly lease: bigint;
  /** At which the key was made: a later place of the same lease has another one. */
  readonly since: Revision;
}

export interface Wish {
  readonly name: Uint8Array;
  /** 0n: a new one. */
  readonly lease: bigint;
  readonly value: Uint8Array;
}

/** Holds while the key is that of this place. 0: there is none. */
export const madeAt = (key: Uint8Array, since: Revision): Compare => ({
  target: 'create',
  result: 'equal',
  key,
  number: since,
});

/** Of a lease that nobody has asked for, and nobody renews. */
const leaseSeconds = 60;

/** All places under a name. */
export function lineOf(name: Uint8Array): KeyRange {
  const key = Buffer.concat([name, Buffer.from('/')]);
  return { key, end: prefixEnd(key) };
}

/**
 * Resolves with the place once it is the first; undefined: it went while its owner waited, with its lease or by somebody's hand. Who
 * gives up, or cannot wait any longer, is out of the line when this rejects.
 */
export async function standInLine(
  store: KeyValueStore,
  wish: Wish,
  signal: AbortSignal,
): Promise<Place | undefined> {
  const place = await takePlace(store, wish);
  try {
    const isHeld = await untilFirst(store, lineOf(wish.name), place, signal);
    if (signal.aborted) throw new CallError(statusCode.cancelled, 'context canceled');
    return isHeld ? place : undefined;
  } catch (error) {
    // Where this fails, too, the lease ends the place.
    await leave(store, place).catch(() => undefined);
    throw error;
  }
}

/** Whoever has a place already keeps it, with the new value. */
async function takePlace(store: KeyValueStore, { name, lease, value }: Wish): Promise<Place> {
  const id = lease === 0n ? (await store.grantLease(leaseSeconds)).id : lease;
  const key = Buffer.concat([name, Buffer.from(`/${id.toString(16)}`)]);
  const put: PutOp = { type: 'put', key, value, lease: id };
  const hasValue: Compare = { target: 'value', result: 'equal', key, value };
  const { revision, succeeded, responses } = await store.txn({
    compare: [madeAt(key, 0)],
    success: [put],
    failure: [
      { type: 'range', key, keysOnly: true },
      { type: 'txn', txn: { compare: [hasValue], success: [], failure: [put] } },
    ],
  });
  const [found] = responses;
  const before = found?.type === 'range' ? found.kvs[0]?.createRevision : undefined;
  return { key, lease: id, since: succeeded ? revision : (before ?? revision) };
}

/** False: the place has gone. Ends with the signal, too. */
async function untilFirst(
  store: KeyValueStore,
  line: KeyRange,
  { key, since }: Place,
  signal: AbortSignal,
): Promise<boolean> {
  const ahead: RangeOp = {
    ...line,
    type: 'range',
    maxCreateRevision: since - 1,
    sort: { target: 'create', order: 'descend' },
    limit: 1,
    keysOnly: true,
  };
  while (!signal.aborted) {
    const { succeeded, revision, responses } = await store.txn({
      compare: [madeAt(key, since)],
      success: [ahead],
      failure: [],
    });
    const [found] = responses;
    const next = found?.type === 'range' ? found.kvs[0] : undefined;
    if (!succeeded || next === undefined) return succeeded;
    await untilGone(store, next.key, revision, signal);
  }
  return false;
}

/** Of a key that is there at `revision`. May end before: when that revision is forgotten, it is for the caller to look again. */
async function untilGone(
  store: KeyValueStore,
  key: Uint8Array,
  revision: Revision,
  signal: AbortSignal,
): Promise<void> {
  const query = { key, startRevision: revision + 1, noPut: true };
  try {
    for await (const { events } of store.watch(query, signal)) if (events.length > 0) return;
  } catch (error) {
    if (!isForgotten(error)) throw error;
  }
}

export const isForgotten = (error: unknown): boolean =>
  error instanceof StoreError && error.code === 'compacted';

/** Resolves with the store's revision. A place that is over already, or a later one of the same key, stays as it is. */
export async function leave(
  store: KeyValueStore,
  { key, since }: Pick<Place, 'key' | 'since'>,
): Promise<Revision> {
  const { revision } = await store.txn({
    compare: [madeAt(key, since)],
    success: [{ type: 'delete', key }],
    failure: [],
  });
  return revision;
}
