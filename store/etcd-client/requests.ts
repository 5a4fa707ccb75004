// Converts KeyValueStore requests to etcd protobuf messages.
import { enums } from '../etcd-server/messages.ts';
import { StoreError } from '../errors.ts';
import type * as wire from '../etcd-server/messages.ts';
import type { Compare, DeleteOp, KeyRange, Op, PutOp, RangeQuery, Txn } from '../kv.ts';

const resultNumbers = {
  equal: enums.CompareResult.EQUAL,
  greater: enums.CompareResult.GREATER,
  less: enums.CompareResult.LESS,
  'not-equal': enums.CompareResult.NOT_EQUAL,
} as const;
const targetNumbers = {
  key: enums.SortTarget.KEY,
  version: enums.SortTarget.VERSION,
  create: enums.SortTarget.CREATE,
  mod: enums.SortTarget.MOD,
  value: enums.SortTarget.VALUE,
} as const;
const orderNumbers = {
  none: enums.SortOrder.NONE,
  ascend: enums.SortOrder.ASCEND,
  descend: enums.SortOrder.DESCEND,
} as const;

const noBytes = new Uint8Array(0);

/** etcd treats an empty `range_end` as a single-key range. */
export const rangeEndOf = ({ end = noBytes }: KeyRange): Uint8Array => end;

/** Throws StoreError 'invalid-sort-option'. */
export function rangeRequest(query: RangeQuery): wire.RangeRequest {
  const order = query.sort ? orderNumbers[query.sort.order] : enums.SortOrder.NONE;
  const target = query.sort ? targetNumbers[query.sort.target] : enums.SortTarget.KEY;
  checkSort(order, target);
  return {
    key: query.key,
    range_end: rangeEndOf(query),
    revision: query.revision ?? 0,
    limit: query.limit ?? 0,
    sort_order: order,
    sort_target: target,
    serializable: query.linearizable === false,
    keys_only: query.keysOnly ?? false,
    count_only: query.countOnly ?? false,
    min_mod_revision: query.minModRevision ?? 0,
    max_mod_revision: query.maxModRevision ?? 0,
    min_create_revision: query.minCreateRevision ?? 0,
    max_create_revision: query.maxCreateRevision ?? 0,
  };
}

/** Rejects sort options outside the enums, because they crash etcd 3.4. */
function checkSort(...numbers: readonly (number | undefined)[]): void {
  if (numbers.includes(undefined)) throw new StoreError('invalid-sort-option');
}

export function txnRequest({ compare, success, failure }: Txn): wire.TxnRequest {
  return {
    compare: compare.map(toWireCompare),
    success: success.map(requestOp),
    failure: failure.map(requestOp),
  };
}

function requestOp(op: Op): wire.RequestOp {
  switch (op.type) {
    case 'range':
      return { request_range: rangeRequest(op) };
    case 'put':
      return { request_put: putRequest(op) };
    case 'delete':
      return { request_delete_range: deleteRequest(op) };
    case 'txn':
      return { request_txn: txnRequest(op.txn) };
  }
}

const putRequest = (op: PutOp): wire.PutRequest => ({
  key: op.key,
  value: op.value,
  lease: op.lease ?? 0n,
  prev_kv: op.prevKv ?? false,
  ignore_value: op.ignoreValue ?? false,
  ignore_lease: op.ignoreLease ?? false,
});

const deleteRequest = (op: DeleteOp): wire.DeleteRangeRequest => ({
  key: op.key,
  range_end: rangeEndOf(op),
  prev_kv: op.prevKv ?? false,
});

function toWireCompare(compare: Compare): wire.Compare {
  // It is spread last, because properties after a leading spread are slow in V8.
  const common = {
    key: compare.key,
    range_end: rangeEndOf(compare),
    result: resultNumbers[compare.result],
  };
  switch (compare.target) {
    case 'version':
      return { target: enums.CompareTarget.VERSION, version: compare.number, ...common };
    case 'create':
      return { target: enums.CompareTarget.CREATE, create_revision: compare.number, ...common };
    case 'mod':
      return { target: enums.CompareTarget.MOD, mod_revision: compare.number, ...common };
    case 'lease':
      return { target: enums.CompareTarget.LEASE, lease: compare.lease, ...common };
    case 'value':
      return { target: enums.CompareTarget.VALUE, value: compare.value, ...common };
  }
}
