// Builds a RangeResponse from slices of key-values, encoding each slice as it arrives. gRPC needs a
// single message, but only the encoded bytes are retained. Protobuf allows this because
// concatenated encodings of a message are merged.
import type { KeyValue } from '../../kv.js';
import { messageType, type Partially } from '../codec.js';
import { joinLong } from '../chunked-encoder.js';
import type * as wire from '../messages.js';
import { keyValueOf } from './kv-responses.js';
import type { AnswerSize } from './response-memory-budget.js';

const rangeResponse = messageType('etcdserverpb.RangeResponse');

export class RangeAnswer {
  readonly #size: AnswerSize;
  /** The first slice. It stays unencoded because most responses have only one. */
  #first: readonly KeyValue[] = [];
  readonly #parts: Buffer[] = [];

  constructor(size: AnswerSize) {
    this.#size = size;
  }

  /** Adds a slice. Throws if the reservation cannot grow. */
  take(kvs: readonly KeyValue[]): void {
    this.#size.add(kvs);
    if (this.#first.length === 0) {
      this.#first = kvs;
      return;
    }
    if (this.#parts.length === 0) this.#add(this.#first);
    this.#add(kvs);
  }

  /** `rest` holds all fields except the key-values. */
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
