// Implements etcdserverpb.KV. A put or a delete runs as a single-op transaction.
import assert from 'node:assert/strict';
import { StoreError } from '../../errors.ts';
import type { KeyValue, Op, OpResult, Txn, TxnResult } from '../../kv.ts';
import type { MemberApi } from '../../member-api.ts';
import { cancelled, stream, unary, type Call, type MethodHandler } from '../handler-types.ts';
import { streamResponses } from '../server-stream.ts';
import { responseHeader } from './headers.ts';
import { toDeleteResponse, toPutResponse, toTxnResponse } from './kv-responses.ts';
import { KvCalls } from './kv-calls.ts';
import { RangeResponseBuilder } from './range-response.ts';
import { chargeResponse, sizeOfKeyValues } from './response-size.ts';
import { rangeStream } from './range-stream.ts';
import { toDeleteOp, toPutOp, toRangeQuery, parseTxnRequest } from './kv-requests.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';

export function kvService(node: MemberApi, memory: Memory): readonly MethodHandler[] {
  const calls = new KvCalls(memory);
  const storeOf = async (call: Call) => node.storeFor(await call.caller());
  return [
    unary('etcdserverpb.KV/Range', async (request, call) => {
      const store = await storeOf(call);
      const query = toRangeQuery(request);
      return calls.respond(call, async () => {
        const builder = new RangeResponseBuilder();
        const take = (kvs: readonly KeyValue[]): void => {
          chargeResponse(call, sizeOfKeyValues(kvs));
          builder.take(kvs);
        };
        const { revision, more, count } = await store.rangeTo(query, take, () => {
          if (call.isOver) throw cancelled();
        });
        const finish = () =>
          builder.finish({ header: responseHeader(node, revision), more, count });
        return builder.hasChunks ? calls.withCopies(call, 2, finish) : finish();
      });
    }),
    stream('etcdserverpb.KV/RangeStream', (call, out) =>
      streamResponses(out, (request) => rangeStream(node, calls, call, request)),
    ),
    unary('etcdserverpb.KV/Put', async (request, call) => {
      const store = node.storeFor(await call.caller());
      const txn = singleOpTxn(toPutOp(request));
      // A response that is only a header needs no budget.
      if (!request.prev_kv)
        return { header: responseHeader(node, (await store.txn(txn)).revision) };
      return calls.txn(call, store, txn, 'etcdserverpb.PutResponse', (result) =>
        toPutResponse(responseHeader(node, result.revision), singleResult(result, 'put')),
      );
    }),
    unary('etcdserverpb.KV/DeleteRange', async (request, call) => {
      const store = await storeOf(call);
      const op = toDeleteOp(request);
      if (op.key.length === 0) throw new StoreError('key-not-provided');
      return calls.txn(call, store, singleOpTxn(op), 'etcdserverpb.DeleteRangeResponse', (result) =>
        toDeleteResponse(responseHeader(node, result.revision), singleResult(result, 'delete')),
      );
    }),
    unary('etcdserverpb.KV/Txn', async (request, call) => {
      const store = await storeOf(call);
      const txn = parseTxnRequest(request, node.maxTxnOps);
      return calls.txn(call, store, txn, 'etcdserverpb.TxnResponse', (result) =>
        toTxnResponse(responseHeader(node, result.revision), result),
      );
    }),
    unary('etcdserverpb.KV/Compact', async (request, call) => {
      const revision = await (await storeOf(call)).compact(request.revision, request.physical);
      return { header: responseHeader(node, revision) };
    }),
  ];
}

const singleOpTxn = (op: Op): Txn => ({ compare: [], success: [op], failure: [] });

function singleResult<Type extends 'put' | 'delete'>(
  { responses: [result] }: TxnResult,
  type: Type,
): OpResult & { type: Type } {
  assert(result?.type === type, 'the result type must match the op type');
  // Safe because of the assertion above, which cannot narrow a generic type.
  return result as OpResult & { type: Type };
}
