// Converts KV protobuf requests to store queries and transactions. Invalid input, such as an
// unknown enum value or an empty op, is passed on, so that the store reports errors in the same
// order as etcd.
//
// Spreads come last in the object literals. V8 creates a new hidden class for each property that
// follows a leading spread, which also slows down all code that reads the object.
import { StoreError } from '../../errors.ts';
import type {
  Compare,
  CompareResult,
  DeleteOp,
  KeyRange,
  Op,
  PutOp,
  RangeQuery,
  SortTarget,
  Txn,
} from '../../kv.ts';
import { CallError, statusCode } from '../handler-types.ts';
import type * as wire from '../messages.ts';

const sortTargets: readonly SortTarget[] = ['key', 'version', 'create', 'mod', 'value'];
const sortOrders = ['none', 'ascend', 'descend'] as const;
const compareResults: readonly CompareResult[] = ['equal', 'greater', 'less', 'not-equal'];

export function toRangeQuery(request: wire.RangeRequest): RangeQuery {
  const isPlain = request.sort_order === 0 && request.sort_target === 0;
  return {
    revision: request.revision,
    limit: request.limit,
    keysOnly: request.keys_only,
    countOnly: request.count_only,
    minModRevision: request.min_mod_revision,
    maxModRevision: request.max_mod_revision,
    minCreateRevision: request.min_create_revision,
    maxCreateRevision: request.max_create_revision,
    linearizable: !request.serializable,
    ...keyRangeOf(request.key, request.range_end),
    ...(isPlain ? {} : { sort: toSort(request) }),
  };
}

type Sort = NonNullable<RangeQuery['sort']>;

function toSort({ sort_target, sort_order }: wire.RangeRequest): Sort {
  const target = sortTargets[sort_target] ?? 'unknown';
  const order = sortOrders[sort_order] ?? 'unknown';
  return { target, order } as Sort; // Safe because the store's validation rejects 'unknown'.
}

/** Returns a query in key order, or throws the errors of etcd's `checkRangeStreamRequest`. */
export function parseRangeStreamRequest(request: wire.RangeRequest): RangeQuery {
  if (request.key.length === 0) throw new StoreError('key-not-provided');
  const target = sortTargets[request.sort_target];
  const order = sortOrders[request.sort_order];
  if (!target || !order) throw new StoreError('invalid-sort-option');
  // etcd accepts another target with the order `none`, but then repeats keys.
  if (target !== 'key' || order === 'descend') throw unsupportedInStream('custom sort orders');
  const query = toRangeQuery({ ...request, sort_order: 0 });
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = query;
  if (minModRevision || maxModRevision || minCreateRevision || maxCreateRevision)
    throw unsupportedInStream('revision filters');
  return query;
}

const unsupportedInStream = (feature: string): CallError =>
  new CallError(statusCode.unimplemented, `RangeStream does not support ${feature}`);

export function toPutOp(request: wire.PutRequest): PutOp {
  return {
    type: 'put',
    key: request.key,
    value: request.value,
    lease: request.lease,
    prevKv: request.prev_kv,
    ignoreValue: request.ignore_value,
    ignoreLease: request.ignore_lease,
  };
}

export function toDeleteOp(request: wire.DeleteRangeRequest): DeleteOp {
  return {
    type: 'delete',
    ...keyRangeOf(request.key, request.range_end),
    prevKv: request.prev_kv,
  };
}

/**
 * The limit on all ops, including nested ones. etcd limits only each level, and one message can
 * hold about 100,000 ops.
 */
const maxTotalOps = 2_000;

/** Throws StoreError `too-many-ops`. The store enforces the exact per-level limit, `maxOps`. */
export function parseTxnRequest(request: wire.TxnRequest, maxOps: number): Txn {
  // A txn without nesting may have `maxOps` in each of its three lists.
  if (countOps(request) > Math.max(maxTotalOps, 3 * maxOps)) throw new StoreError('too-many-ops');
  return convertTxn(request);
}

/** Counts ops and comparisons, including nested ones. */
function countOps({ compare, success, failure }: wire.TxnRequest): number {
  let count = compare.length + success.length + failure.length;
  for (const ops of [success, failure])
    for (const { request_txn: nested } of ops) if (nested) count += countOps(nested);
  return count;
}

function convertTxn(request: wire.TxnRequest): Txn {
  return {
    compare: request.compare.map(toCompare),
    success: request.success.map(toOp),
    failure: request.failure.map(toOp),
  };
}

function toOp(op: wire.RequestOp): Op {
  if (op.request_range) return { type: 'range', ...toRangeQuery(op.request_range) };
  if (op.request_put) return toPutOp(op.request_put);
  if (op.request_delete_range) return toDeleteOp(op.request_delete_range);
  if (op.request_txn) return { type: 'txn', txn: convertTxn(op.request_txn) };
  // Safe because the store's validation rejects it with `key-not-found`.
  return { type: 'none' } as unknown as Op;
}

function toCompare(compare: wire.Compare): Compare {
  const range = keyRangeOf(compare.key, compare.range_end);
  const result = compareResults[compare.result];
  // In etcd, an unknown operator evaluates to true, but a value comparison needs the key to exist.
  // `version > -1` always holds, and `version > 0` holds if the key exists. Target 3 is the value.
  if (result === undefined)
    return {
      ...range,
      result: 'greater',
      target: 'version',
      number: compare.target === 3 ? 0 : -1,
    };
  switch (compare.target) {
    case 0:
      return { result, target: 'version', number: compare.version ?? 0, ...range };
    case 1:
      return { result, target: 'create', number: compare.create_revision ?? 0, ...range };
    case 2:
      return { result, target: 'mod', number: compare.mod_revision ?? 0, ...range };
    case 3:
      return { result, target: 'value', value: compare.value ?? noBytes, ...range };
    case 4:
      return { result, target: 'lease', lease: compare.lease ?? 0n, ...range };
    default:
      return unknownTarget(range, result);
  }
}

/** etcd treats both sides of a comparison with an unknown target as equal. */
function unknownTarget(range: KeyRange, result: CompareResult): Compare {
  const holds = result === 'equal';
  // A version is never negative, so `> -1` always holds and `< -1` never does.
  return { result: holds ? 'greater' : 'less', target: 'version', number: -1, ...range };
}

const noBytes: Uint8Array = new Uint8Array(0);

export function keyRangeOf(key: Uint8Array, end: Uint8Array): KeyRange {
  return end.length === 0 ? { key } : { key, end };
}
