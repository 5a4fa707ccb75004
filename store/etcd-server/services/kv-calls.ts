// Runs KV requests under two budgets. Large responses count against the response budget until the
// client has read them, and against the scheduler's budget while they are encoded.
import { isReadOnly, type KeyValue, type OpResult, type Txn, type TxnResult } from '../../kv.ts';
import type { MemberKeyValueStore } from '../../member-api.ts';
import type { Call } from '../handler-types.ts';
import { encodeChunked } from '../chunked-encoder.ts';
import type { Messages } from '../messages.ts';
import { minChargedBytes } from '../../../runtime/memory/response-hold.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';
import { chargeResponse, sizeOfKeyValues, tooLarge } from './response-size.ts';
import { LargeTxnPrecheck } from './large-txn-precheck.ts';
import { yieldBeforeItem } from '../../../runtime/scheduler/yield.ts';

export class KvCalls {
  readonly #writes: LargeTxnPrecheck;

  constructor(memory: Memory) {
    this.#writes = new LargeTxnPrecheck(memory.responses.writes);
  }

  /** Builds a response within the budgets. `build` may be called again. */
  respond<Response>({ hold }: Call, build: () => Promise<Response>): Promise<Response> {
    return hold.build(async () => {
      const response = await build();
      if (hold.builtBytes >= minChargedBytes) await yieldBeforeItem(hold.builtBytes);
      return response;
    });
  }

  /** Runs a step during which the response that is being built exists several times. */
  async withCopies<T>({ hold }: Call, count: number, step: () => Promise<T>): Promise<T> {
    const bytes = hold.builtBytes;
    hold.resize(count * bytes);
    const result = await step();
    hold.resize(bytes);
    return result;
  }

  txn<Response extends object>(
    call: Call,
    store: MemberKeyValueStore,
    txn: Txn,
    type: keyof Messages,
    toResponse: (result: TxnResult) => Response,
  ): Promise<Response | Buffer> {
    return this.respond(call, async () => {
      const result = isReadOnly(txn)
        ? await store.txn(txn, (kvs) => {
            chargeResponse(call, sizeOfKeyValues(kvs));
          })
        : await this.#write(store, txn, call);
      const bytes = resultBytes(result.responses);
      if (bytes <= maxSyncEncodeBytes) return toResponse(result);
      await yieldBeforeItem(bytes);
      // The key-values and the encoded parts exist until the whole message does.
      return this.withCopies(call, 3, () => encodeChunked(type, toResponse(result)));
    });
  }

  async #write(store: MemberKeyValueStore, txn: Txn, call: Call): Promise<TxnResult> {
    const result = await this.#writes.apply(store, txn, call.hold);
    if (result.truncated) throw tooLarge(result.truncated);
    chargeResponse(call, resultBytes(result.responses));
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
