// Converts protobuf request bodies to JSON. The REST layer parses JSON and YAML itself.
import { stringifyJson } from '../apimachinery/json/json.js';
import type { JsonObject } from '../apimachinery/kube-object.js';
import { inLaterTurns, largeBytes, laterTurn } from '../../runtime/scheduler/yield.js';
import { protobufMediaType } from '../schema/protobuf/descriptors.js';
import { ProtobufDecoder } from '../schema/protobuf/decode.js';

export interface Body {
  readonly bytes: Uint8Array;
  /** The media type of `bytes`. */
  readonly contentType: string;
}

const encoder = new TextEncoder();

export class BodyForms {
  readonly #protobuf = new ProtobufDecoder();

  /**
   * Decodes a protobuf body and passes other or empty bodies through. A large body is decoded
   * incrementally. Throws a 400 error if it is malformed.
   */
  read(bytes: Uint8Array, contentType: string): Body | Promise<Body> {
    if (contentType !== protobufMediaType || bytes.length === 0) return { bytes, contentType };
    return bytes.length > largeBytes
      ? this.#readInTurns(bytes)
      : jsonBody(this.#protobuf.decode(bytes));
  }

  async #readInTurns(bytes: Uint8Array): Promise<Body> {
    await laterTurn();
    const object = await inLaterTurns(this.#protobuf.decodeInSteps(bytes));
    await laterTurn();
    const body = jsonBody(object);
    await laterTurn();
    return body;
  }
}

const jsonBody = (object: JsonObject): Body => ({
  bytes: encoder.encode(stringifyJson(object)),
  contentType: 'application/json',
});
