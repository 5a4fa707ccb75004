// The etcd v3 data model. KeyValueStore is the boundary between the API server and its storage,
// which is an embedded member, an external etcd or the tests' ModelStore. It follows the semantics
// of etcd 3.6, which the suite in test/contracts specifies.

/**
 * An MVCC revision. An empty store is at revision 1, and each transaction that writes adds 1. It is
 * always a safe integer.
 */
export type Revision = number;

/**
 * The `end` that selects every key from `key` on (etcd's `\0`). If `key` is also `\0`, the range
 * covers all keys.
 */
export const unbounded: Uint8Array = Uint8Array.of(0);

/** A key with its value and MVCC metadata. */
export interface KeyValue {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  /** 1 when the key is created or recreated, and incremented by each later put. */
  readonly version: number;
  /** The ID of the attached lease, or 0n if there is none. */
  readonly lease: bigint;
}

/** The field to sort by. `create` and `mod` are the create and mod revisions. */
export type SortTarget = 'key' | 'version' | 'create' | 'mod' | 'value';

/**
 * The keys in `[key, end)` in byte order, or only `key` if `end` is absent. The range is empty if
 * `end` is not greater than `key`, except that an `end` of `\0` means no upper bound.
 */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly end?: Uint8Array;
}

/** A read of a key or a key range, as in etcd's RangeRequest. */
export interface RangeQuery extends KeyRange {
  /** The revision to read at. Absent, zero or negative means the latest revision. */
  readonly revision?: Revision;
  /** The maximum number of key-values. Absent, zero or negative means no limit. */
  readonly limit?: number;
  /**
   * Lets the embedded store end an unsorted, unfiltered read early, as `limit` does, once its values
   * have this size. An external etcd ignores it.
   */
  readonly maxBytes?: number;
  readonly keysOnly?: boolean;
  readonly countOnly?: boolean;
  /**
   * The sort order. As in etcd, `none` with a target applies `limit` in key order first and then
   * sorts the result in ascending order.
   */
  readonly sort?: {
    readonly target: SortTarget;
    readonly order: 'none' | 'ascend' | 'descend';
  };
  readonly minModRevision?: Revision;
  readonly maxModRevision?: Revision;
  readonly minCreateRevision?: Revision;
  readonly maxCreateRevision?: Revision;
  /**
   * If true (the default), the result reflects every write acknowledged before the call. If false,
   * the read is serializable: it uses the local member's state, which may be stale.
   */
  readonly linearizable?: boolean;
}

export interface RangeResult {
  /** The store's current revision, even if an earlier revision was read. */
  readonly revision: Revision;
  readonly kvs: readonly KeyValue[];
  /** True if `limit` excluded some keys. */
  readonly more: boolean;
  /** The number of keys in the range, before `limit` and the revision filters are applied. */
  readonly count: number;
}

export type CompareResult = 'equal' | 'not-equal' | 'greater' | 'less';

/**
 * A transaction condition, which must hold for every key in the range. For a missing key, the
 * version, revisions and lease are 0, and a value comparison fails.
 */
export type Compare = KeyRange & { readonly result: CompareResult } & (
    | { readonly target: 'version' | 'create' | 'mod'; readonly number: number }
    | { readonly target: 'lease'; readonly lease: bigint }
    | { readonly target: 'value'; readonly value: Uint8Array }
  );

/** Creates or updates a key. */
export interface PutOp {
  readonly type: 'put';
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease?: bigint;
  readonly prevKv?: boolean;
  /**
   * Keeps the current value. `value` must be empty. Fails with `key-not-found` for a missing key.
   */
  readonly ignoreValue?: boolean;
  /**
   * Keeps the current lease. `lease` must be absent or 0n. Fails with `key-not-found` for a missing
   * key.
   */
  readonly ignoreLease?: boolean;
}

/** Deletes a key or a key range. */
export interface DeleteOp extends KeyRange {
  readonly type: 'delete';
  readonly prevKv?: boolean;
}

export type RangeOp = { readonly type: 'range' } & RangeQuery;

/** A nested transaction. */
export interface TxnOp {
  readonly type: 'txn';
  readonly txn: Txn;
}

export type Op = RangeOp | PutOp | DeleteOp | TxnOp;

/**
 * An atomic transaction. It runs `success` if all comparisons hold, and `failure` otherwise.
 * Comparisons see the state before the transaction, and all writes share one revision.
 */
export interface Txn {
  readonly compare: readonly Compare[];
  readonly success: readonly Op[];
  readonly failure: readonly Op[];
  /**
   * The ID of the API request that issued this transaction. It is used for tracing and is not
   * stored.
   */
  readonly [requestIdKey]?: string | undefined;
  /**
   * Makes a write fail with `not-leader` unless the embedded member that receives it appends it as
   * the leader of this Raft term. It is never forwarded.
   * @internal
   */
  readonly [leaderTermKey]?: number | undefined;
  /**
   * Once this aborts, an embedded member drops the write unless it is already on its way to a log.
   * @internal
   */
  readonly [abortSignalKey]?: { readonly aborted: boolean } | undefined;
}

/**
 * Goes through the log like any write, but changes nothing, because the range is empty.
 * @internal
 */
export const barrierTxn: Txn = {
  compare: [],
  success: [{ type: 'delete', key: Uint8Array.of(1), end: Uint8Array.of(1) }],
  failure: [],
};

/** A symbol key, so that the signal is not serialized into the Raft log. */
export const abortSignalKey: unique symbol = Symbol('abort signal');

/** A symbol, because the term is checked before the transaction enters the Raft log. */
export const leaderTermKey: unique symbol = Symbol('leader term');

/**
 * Attaches the request ID to a Txn for tracing. It is a symbol so that it is not serialized into
 * the Raft log.
 */
export const requestIdKey: unique symbol = Symbol('request ID');

export type OpResult =
  | ({ readonly type: 'range' } & RangeResult)
  | { readonly type: 'put'; readonly prevKv?: KeyValue }
  | { readonly type: 'delete'; readonly deleted: number; readonly prevKvs: readonly KeyValue[] }
  | ({ readonly type: 'txn' } & TxnResult);

export interface TxnResult {
  /** The revision of the writes, or the current revision if nothing was written. */
  readonly revision: Revision;
  readonly succeeded: boolean;
  readonly responses: readonly OpResult[];
  /**
   * Set if the transaction's reads exceeded the size limit. The writes were applied, but key-values
   * are missing from `responses`.
   */
  readonly truncated?: { readonly bytes: number; readonly bytesMax: number };
}

/** A watch on a key or a key range, as in etcd's WatchCreateRequest. */
export interface WatchQuery extends KeyRange {
  /** The first revision to deliver. Absent or 0 delivers only changes made after the call. */
  readonly startRevision?: Revision;
  readonly prevKv?: boolean;
  readonly noPut?: boolean;
  readonly noDelete?: boolean;
  /**
   * If true, the watch also yields empty batches to report revisions without a matching event, at
   * the latest when the store becomes idle.
   */
  readonly progress?: boolean;
}

export interface WatchEvent {
  readonly type: 'put' | 'delete';
  /** For a delete, only `key` and `modRevision` are set. The other fields are empty or zero. */
  readonly kv: KeyValue;
  /** The previous key-value, if it was requested, existed and has not been compacted. */
  readonly prevKv?: KeyValue;
}

/**
 * All matching events of one revision, in operation order. An empty batch is a progress
 * notification: every event up to `revision` has been delivered.
 */
export interface WatchBatch {
  readonly revision: Revision;
  readonly events: readonly WatchEvent[];
}

export interface Lease {
  readonly id: bigint;
  /** The remaining time to live, in seconds. */
  readonly ttlSeconds: number;
  readonly grantedTtlSeconds: number;
}

/** A new lease, with the store's revision at the time of the grant. */
export type GrantedLease = Lease & { readonly revision: Revision };

export type AlarmType = 'nospace' | 'corrupt';

export interface StoreStatus {
  readonly revision: Revision;
  readonly compactRevision: Revision;
  readonly sizeBytes: number;
  /** The part of `sizeBytes` that is not free space. If absent, it equals `sizeBytes`. */
  readonly inUseBytes?: number;
  readonly quotaBytes: number;
  readonly hasLeader: boolean;
  readonly isLeader: boolean;
  readonly alarms: readonly AlarmType[];
}

/**
 * A key-value store with the semantics of etcd v3.
 *
 * Every method can fail with a StoreError. A write that fails with `timeout` may still have been
 * applied. Each write returns the store's revision immediately after that write, so results can be
 * ordered even when writes are concurrent.
 *
 * @example
 *   const key = new TextEncoder().encode('greeting');
 *   const value = new TextEncoder().encode('hello');
 *   await kv.txn({ compare: [], success: [{ type: 'put', key, value }], failure: [] });
 *   const { kvs } = await kv.range({ key });
 */
export interface KeyValueStore {
  /**
   * The current revision, if it is known to include every acknowledged write without contacting
   * other members. Otherwise, call `range` to get it.
   */
  readonly currentRevision?: Revision | undefined;
  /** True if the store is in another process, so that each watch transfers its own events. */
  readonly isRemote?: true | undefined;
  /** True for a read-only view of a past revision, which never changes. */
  readonly isHistorical?: true | undefined;
  /**
   * Reads a key or a key range.
   * @throws StoreError `compacted` or `future-revision` if `query.revision` is not available.
   */
  range(query: RangeQuery): Promise<RangeResult>;
  /**
   * Runs a transaction atomically. All puts and deletes go through this method.
   * @throws StoreError such as `lease-not-found`, `duplicate-key`, `too-many-ops` or `no-space`.
   * @example
   *   // Creates the key only if it does not exist.
   *   const { succeeded } = await kv.txn({
   *     compare: [{ key, target: 'create', result: 'equal', number: 0 }],
   *     success: [{ type: 'put', key, value }],
   *     failure: [],
   *   });
   */
  txn(txn: Txn): Promise<TxnResult>;
  /**
   * Streams changes in revision order until `signal` aborts.
   * @throws StoreError `compacted` during iteration if the next revision has been compacted.
   * @example
   *   for await (const { events } of kv.watch({ key }, signal)) {
   *     for (const event of events) console.log(event.type, event.kv.modRevision);
   *   }
   */
  watch(query: WatchQuery, signal: AbortSignal): AsyncIterable<WatchBatch>;
  /**
   * Discards the history before `revision`. Resolves to the current revision.
   * @throws StoreError `compacted` if it is already compacted, or `future-revision`.
   */
  compact(revision: Revision): Promise<Revision>;
  /**
   * Grants a lease with a TTL in seconds. If `id` is absent or 0n, the store chooses the ID.
   * @throws StoreError `lease-exists` or `lease-ttl-too-large`.
   */
  grantLease(ttlSeconds: number, id?: bigint): Promise<GrantedLease>;
  /**
   * Resets the lease's remaining time to its granted TTL.
   * @throws StoreError `lease-not-found`.
   */
  keepLeaseAlive(id: bigint): Promise<Lease>;
  /**
   * Revokes the lease and deletes its keys in one revision.
   * @throws StoreError `lease-not-found`.
   */
  revokeLease(id: bigint): Promise<Revision>;
  status(): Promise<StoreStatus>;
  close(): Promise<void>;
}

/** Returns the `end` for which `[prefix, end)` covers all keys that start with `prefix`. */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  for (let i = prefix.length - 1; i >= 0; i--) {
    const byte = prefix[i] ?? 0;
    if (byte < 0xff) {
      // A copy in Node's buffer pool is much cheaper to create and to read than a new Uint8Array.
      const end = Buffer.from(prefix.subarray(0, i + 1));
      end[i] = byte + 1;
      return end;
    }
  }
  return unbounded;
}

/** Reports whether `id` is a signed 64-bit integer, as etcd's lease IDs are. */
export const isLeaseId = (id: unknown): boolean =>
  typeof id === 'bigint' && BigInt.asIntN(64, id) === id;

/** Returns true if all operations are ranges. As in etcd, a nested transaction counts as a write. */
export const isReadOnly = (txn: Txn): boolean =>
  txn.success.every(isRange) && txn.failure.every(isRange);

const isRange = ({ type }: Op): boolean => type === 'range';
