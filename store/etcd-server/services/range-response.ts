// RangeAnswer: an answer to a range, whose key-values come in slices, each encoded in its own turn of the event loop. gRPC cannot cut the
// one message they make, but nothing of them is kept besides its bytes. (Protobuf: the encodings of two parts of a message,
// one behind the other, are the encoding of both.)
import type { KeyValue } from '../../kv.js';
import { messageType, type Partially } from '../codec.js';
import { joinLong } from '../chunked-encoder.js';
import type * as wire from '../messages.js';
import { keyValueOf } from './kv-responses.js';
import type { AnswerSize } from './response-memory-budget.js';

const rangeResponse = messageType('etcdserverpb.RangeResponse');

export class RangeAnswer {
  readonly #size: AnswerSize;
  /** Of the first slice; for nearly every answer it is the only one. */
  #first: readonly KeyValue[] = [];
  readonly #parts: Buffer[] = [];

  constructor(size: AnswerSize) {
    this.#size = size;
  }

  /** Throws what `size` ends it with. */
  take(kvs: readonly KeyValue[]): void {
    this.#size.add(kvs);
    if (this.#first.length === 0) {
      this.#first = kvs;
      return;
    }
    if (this.#parts.length === 0) this.#add(this.#first);
    this.#add(kvs);
  }

  /** All but the key-values. */
  async finish(
    rest: Partially<wire.RangeResponse>,
  ): Promise<Partially<wire.RangeResponse> | Buffer> {
    const { header, ...tail } = rest;
    if (this.#parts.length === 0) return { ...rest, kvs: this.#first.map(keyValueOf) };
    return joinLong([
      rangeResponse.encode(header ? { header } : {}),
      ...this.#parts,
      rangeResponse.encode(tail),
    ]);
  }

  #add(kvs: readonly KeyValue[]): void {
    this.#parts.push(rangeResponse.encode({ kvs: kvs.map(keyValueOf) }));
  }
}
