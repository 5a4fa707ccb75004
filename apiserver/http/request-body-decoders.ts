// Converts protobuf request bodies to JSON. The REST layer parses JSON and YAML itself.
import { stringifyJson } from '../apimachinery/json/json.js';
import type { JsonObject } from '../apimachinery/kube-object.js';
import {
  runIncrementally,
  largeObjectBytes,
  yieldToEventLoop,
} from '../../runtime/scheduler/yield.js';
import { protobufMediaType } from '../schema/protobuf/descriptors.js';
import { ProtobufDecoder } from '../schema/protobuf/decode.js';

export interface DecodedBody {
  readonly bytes: Uint8Array;
  /** The media type of `bytes`. */
  readonly contentType: string;
}

const encoder = new TextEncoder();

export class RequestBodyDecoder {
  readonly #protobuf = new ProtobufDecoder();

  /**
   * Decodes a protobuf body and passes other or empty bodies through. A large body is decoded
   * incrementally. Throws a 400 error if it is malformed.
   */
  read(bytes: Uint8Array, contentType: string): DecodedBody | Promise<DecodedBody> {
    if (contentType !== protobufMediaType || bytes.length === 0) return { bytes, contentType };
    return bytes.length > largeObjectBytes
      ? this.#readIncrementally(bytes)
      : jsonBody(this.#protobuf.decode(bytes));
  }

  async #readIncrementally(bytes: Uint8Array): Promise<DecodedBody> {
    await yieldToEventLoop();
    const object = await runIncrementally(this.#protobuf.decodeInSteps(bytes));
    await yieldToEventLoop();
    const body = jsonBody(object);
    await yieldToEventLoop();
    return body;
  }
}

const jsonBody = (object: JsonObject): DecodedBody => ({
  bytes: encoder.encode(stringifyJson(object)),
  contentType: 'application/json',
});
