// Runs KV requests under two budgets. Large responses count against a memory budget until the
// client has read them, and against the scheduler's budget while they are encoded.
import { isReadOnly, type KeyValue, type OpResult, type Txn, type TxnResult } from '../../kv.js';
import type { MemberKeyValueStore } from '../../member-api.js';
import type { Call } from '../handler-types.js';
import { encodeChunked } from '../chunked-encoder.js';
import type { Messages } from '../messages.js';
import {
  largeResponseBytes,
  ResponseMemoryBudget,
  tooLarge,
  type ResponseReservation,
} from './response-memory-budget.js';
import { LargeTxnPrecheck } from './large-txn-precheck.js';
import { yieldBeforeItem } from '../../../runtime/scheduler/yield.js';

export class KvCalls {
  readonly #memoryBudget: ResponseMemoryBudget;
  readonly #writes: LargeTxnPrecheck;

  /** `maxBytes` is the memory budget. A response exists twice while gRPC copies it. */
  constructor(maxBytes: number) {
    this.#memoryBudget = new ResponseMemoryBudget(maxBytes);
    this.#writes = new LargeTxnPrecheck(this.#memoryBudget);
  }

  /** Builds a response within the budgets. `build` may be called twice. */
  respond<Response>(
    call: Call,
    build: (reservation: ResponseReservation) => Promise<Response>,
  ): Promise<Response> {
    return this.#memoryBudget.run(call, async (reservation) => {
      const response = await build(reservation);
      if (reservation.bytes >= largeResponseBytes) await yieldBeforeItem(reservation.bytes);
      return response;
    });
  }

  txn<Response extends object>(
    call: Call,
    store: MemberKeyValueStore,
    txn: Txn,
    type: keyof Messages,
    toResponse: (result: TxnResult) => Response,
  ): Promise<Response | Buffer> {
    return this.respond(call, async (reservation) => {
      const result = isReadOnly(txn)
        ? await store.txn(txn, (kvs) => {
            reservation.add(kvs);
          })
        : await this.#write(store, txn, reservation);
      const bytes = resultBytes(result.responses);
      if (bytes <= maxSyncEncodeBytes) return toResponse(result);
      await yieldBeforeItem(bytes);
      return encodeChunked(type, toResponse(result));
    });
  }

  async #write(
    store: MemberKeyValueStore,
    txn: Txn,
    reservation: ResponseReservation,
  ): Promise<TxnResult> {
    const result = await this.#writes.apply(store, txn, reservation);
    if (result.truncated) throw tooLarge(result.truncated);
    reservation.addBytes(resultBytes(result.responses));
    return result;
  }
}

function resultBytes(results: readonly OpResult[]): number {
  let bytes = 0;
  for (const result of results) {
    if (result.type === 'range') bytes += keyValueBytes(result.kvs);
    else if (result.type === 'delete') bytes += keyValueBytes(result.prevKvs);
    else if (result.type === 'put') bytes += result.prevKv ? keyValueBytes([result.prevKv]) : 0;
    else bytes += resultBytes(result.responses);
  }
  return bytes;
}

function keyValueBytes(kvs: readonly KeyValue[]): number {
  let bytes = 0;
  for (const { key, value } of kvs) bytes += perKeyCostBytes + key.length + value.length;
  return bytes;
}

/** Larger responses are encoded across several event-loop iterations. */
const maxSyncEncodeBytes = 2 ** 20;
/** The cost charged per key-value, so that a thousand small ones count as a large response. */
const perKeyCostBytes = 1024;
