// Converts etcd protobuf responses to KeyValueStore results.
import { enums } from '../etcd-server/messages.ts';
import type * as wire from '../etcd-server/messages.ts';
import type { KeyValue, OpResult, RangeResult, Revision, TxnResult, WatchEvent } from '../kv.ts';

export const revisionOf = ({ header }: wire.HeaderOnly): Revision => header?.revision ?? 0;

export function keyValueOf(kv: wire.KeyValue): KeyValue {
  return {
    key: kv.key,
    value: kv.value,
    createRevision: kv.create_revision,
    modRevision: kv.mod_revision,
    version: kv.version,
    lease: kv.lease,
  };
}

export function rangeResult(message: wire.RangeResponse, revision: Revision): RangeResult {
  return {
    // Some etcd versions omit the header inside a txn.
    revision: revisionOf(message) || revision,
    kvs: message.kvs.map(keyValueOf),
    more: message.more,
    count: message.count,
  };
}

/** `revision` comes from the outermost txn, because a nested txn has an empty header. */
export function txnResult(message: wire.TxnResponse, revision: Revision): TxnResult {
  return {
    revision,
    succeeded: message.succeeded,
    responses: message.responses.map((response) => opResult(response, revision)),
  };
}

function opResult(response: wire.ResponseOp, revision: Revision): OpResult {
  const { response_range: range, response_put: put, response_txn: txn } = response;
  if (range) return { type: 'range', ...rangeResult(range, revision) };
  if (txn) return { type: 'txn', ...txnResult(txn, revision) };
  if (put) {
    return { type: 'put', ...(put.prev_kv ? { prevKv: keyValueOf(put.prev_kv) } : {}) };
  }
  const deleted = response.response_delete_range;
  return {
    type: 'delete',
    deleted: deleted?.deleted ?? 0,
    prevKvs: (deleted?.prev_kvs ?? []).map(keyValueOf),
  };
}

/** Returns undefined for an event without a key-value, which etcd never sends. */
export function watchEvent({ type, kv, prev_kv: prevKv }: wire.Event): WatchEvent | undefined {
  if (!kv) return undefined;
  return {
    type: type === enums.EventType.DELETE ? 'delete' : 'put',
    kv: keyValueOf(kv),
    ...(prevKv ? { prevKv: keyValueOf(prevKv) } : {}),
  };
}
