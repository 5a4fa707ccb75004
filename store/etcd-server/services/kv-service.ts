// Implements etcdserverpb.KV. A put or a delete runs as a single-op transaction.
import assert from 'node:assert/strict';
import { StoreError } from '../../errors.js';
import type { Op, OpResult, Txn, TxnResult } from '../../kv.js';
import type { StoreNode } from '../../member-api.js';
import { unary, type Call, type Served } from '../handler-types.js';
import { headerOf } from './headers.js';
import { deleteResponseOf, putResponseOf, txnResponseOf } from './kv-responses.js';
import { KvCalls } from './kv-calls.js';
import { RangeAnswer } from './range-response.js';
import { deleteOpOf, putOpOf, rangeQueryOf, txnOf } from './kv-requests.js';

const answersBytesMax = 256 * 2 ** 20;

export function kvService(node: StoreNode, bytesMax = answersBytesMax): readonly Served[] {
  const calls = new KvCalls(bytesMax);
  const storeOf = async (call: Call) => node.storeFor(await call.caller());
  return [
    unary('etcdserverpb.KV/Range', async (request, call) => {
      const store = await storeOf(call);
      const query = rangeQueryOf(request);
      return calls.give(call, async (size) => {
        const answer = new RangeAnswer(size);
        const take = answer.take.bind(answer);
        const { revision, more, count } = await store.rangeTo(query, take, () => {
          size.check();
        });
        return answer.finish({ header: headerOf(node, revision), more, count });
      });
    }),
    unary('etcdserverpb.KV/Put', async (request, call) => {
      const store = await storeOf(call);
      const txn = only(putOpOf(request));
      return calls.txn(call, store, txn, 'etcdserverpb.PutResponse', (result) =>
        putResponseOf(headerOf(node, result.revision), onlyResult(result, 'put')),
      );
    }),
    unary('etcdserverpb.KV/DeleteRange', async (request, call) => {
      const store = await storeOf(call);
      const op = deleteOpOf(request);
      if (op.key.length === 0) throw new StoreError('key-not-provided');
      return calls.txn(call, store, only(op), 'etcdserverpb.DeleteRangeResponse', (result) =>
        deleteResponseOf(headerOf(node, result.revision), onlyResult(result, 'delete')),
      );
    }),
    unary('etcdserverpb.KV/Txn', async (request, call) => {
      const store = await storeOf(call);
      const txn = txnOf(request, node.maxTxnOps);
      return calls.txn(call, store, txn, 'etcdserverpb.TxnResponse', (result) =>
        txnResponseOf(headerOf(node, result.revision), result),
      );
    }),
    unary('etcdserverpb.KV/Compact', async (request, call) => {
      const revision = await (await storeOf(call)).compact(request.revision, request.physical);
      return { header: headerOf(node, revision) };
    }),
  ];
}

const only = (op: Op): Txn => ({ compare: [], success: [op], failure: [] });

function onlyResult<Type extends 'put' | 'delete'>(
  { responses: [result] }: TxnResult,
  type: Type,
): OpResult & { type: Type } {
  assert(result?.type === type, 'the result type must match the op type');
  // Safe because of the assertion above, which cannot narrow a generic type.
  return result as OpResult & { type: Type };
}
