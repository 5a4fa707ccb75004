// Builds a RangeResponse from slices of key-values, encoding each slice as it arrives. gRPC needs a
// single message, but only the encoded bytes are retained. Protobuf allows this because
// concatenated encodings of a message are merged.
import type { KeyValue } from '../../kv.ts';
import { messageType, type PartialMessage } from '../codec.ts';
import { concatChunked } from '../chunked-encoder.ts';
import type * as wire from '../messages.ts';
import { toWireKeyValue } from './kv-responses.ts';

const rangeResponse = messageType('etcdserverpb.RangeResponse');

export class RangeResponseBuilder {
  /** The first slice. It stays unencoded because most responses have only one. */
  #first: readonly KeyValue[] = [];
  readonly #chunks: Buffer[] = [];

  /** True if `finish` will copy the response. */
  get hasChunks(): boolean {
    return this.#chunks.length > 0;
  }

  take(kvs: readonly KeyValue[]): void {
    if (this.#first.length === 0) {
      this.#first = kvs;
      return;
    }
    if (this.#chunks.length === 0) this.#add(this.#first);
    this.#add(kvs);
  }

  /** `rest` holds all fields except the key-values. */
  async finish(
    rest: PartialMessage<wire.RangeResponse>,
  ): Promise<PartialMessage<wire.RangeResponse> | Buffer> {
    const { header, ...tail } = rest;
    if (this.#chunks.length === 0) return { kvs: this.#first.map(toWireKeyValue), ...rest };
    return concatChunked([
      rangeResponse.encode(header ? { header } : {}),
      ...this.#chunks,
      rangeResponse.encode(tail),
    ]);
  }

  #add(kvs: readonly KeyValue[]): void {
    this.#chunks.push(rangeResponse.encode({ kvs: kvs.map(toWireKeyValue) }));
  }
}
