// Runs KV requests under two budgets. Large responses count against a memory budget until the
// client has read them, and against a per-iteration send budget while they are encoded.
import type { KeyValue, OpResult, Txn, TxnResult } from '../../kv.js';
import type { NodeStore } from '../../member-api.js';
import type { Call } from '../handler-types.js';
import { encodeLong } from '../chunked-encoder.js';
import type { Messages } from '../messages.js';
import { longBytes, LongAnswers, tooLarge, type AnswerSize } from './response-memory-budget.js';
import { LongWrites } from './large-txn-precheck.js';
import { SharedTurn } from './send-budget.js';

export class KvCalls {
  readonly #answers: LongAnswers;
  readonly #writes: LongWrites;
  readonly #turn = new SharedTurn();

  /** `maxBytes` is the memory budget. A response exists twice while gRPC copies it. */
  constructor(bytesMax: number) {
    this.#answers = new LongAnswers(bytesMax);
    this.#writes = new LongWrites(this.#answers);
  }

  /** Builds a response within the budgets. `build` may be called twice. */
  give<Answer>(call: Call, build: (size: AnswerSize) => Promise<Answer>): Promise<Answer> {
    return this.#answers.give(call, async (size) => {
      const answer = await build(size);
      if (size.bytes >= longBytes) await this.#turn.wait(size.bytes);
      return answer;
    });
  }

  txn<Answer extends object>(
    call: Call,
    store: NodeStore,
    txn: Txn,
    type: keyof Messages,
    answerOf: (result: TxnResult) => Answer,
  ): Promise<Answer | Buffer> {
    return this.give(call, async (size) => {
      const result = hasWrites(txn)
        ? await this.#write(store, txn, size)
        : await store.txn(txn, (kvs) => {
            size.add(kvs);
          });
      const bytes = bytesOf(result.responses);
      if (bytes <= oneTurnBytes) return answerOf(result);
      await this.#turn.wait(bytes);
      return encodeLong(type, answerOf(result));
    });
  }

  async #write(store: NodeStore, txn: Txn, size: AnswerSize): Promise<TxnResult> {
    const result = await this.#writes.make(store, txn, size);
    if (result.tooLong) throw tooLarge(result.tooLong);
    size.addBytes(bytesOf(result.responses));
    return result;
  }
}

const hasWrites = ({ success, failure }: Txn): boolean =>
  [...success, ...failure].some(({ type }) => type !== 'range');

function bytesOf(results: readonly OpResult[]): number {
  let bytes = 0;
  for (const result of results) {
    if (result.type === 'range') bytes += bytesIn(result.kvs);
    else if (result.type === 'delete') bytes += bytesIn(result.prevKvs);
    else if (result.type === 'put') bytes += result.prevKv ? bytesIn([result.prevKv]) : 0;
    else bytes += bytesOf(result.responses);
  }
  return bytes;
}

function bytesIn(kvs: readonly KeyValue[]): number {
  let bytes = 0;
  for (const { key, value } of kvs) bytes += bytesOfNumbers + key.length + value.length;
  return bytes;
}

/** Larger responses are encoded across several event-loop iterations. */
const oneTurnBytes = 2 ** 20;
/** The cost charged per key-value, so that a thousand small ones count as a large response. */
const bytesOfNumbers = 1024;
