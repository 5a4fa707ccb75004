// Forms of request bodies beside JSON and YAML, which rest/ reads itself: protobuf is turned into JSON here.
import { stringifyJson } from '../apimachinery/json/json.js';
import type { JsonObject } from '../apimachinery/kube-object.js';
import { inLaterTurns, largeBytes, laterTurn } from '../../runtime/scheduler/yield.js';
import { protobufMediaType } from '../schema/protobuf/descriptors.js';
import { ProtobufDecoder } from '../schema/protobuf/decode.js';

export interface Body {
  readonly bytes: Uint8Array;
  /** Media type of `bytes`. */
  readonly contentType: string;
}

const encoder = new TextEncoder();

export class BodyForms {
  readonly #protobuf = new ProtobufDecoder();

  /** Throws 400. An empty body stays empty, whatever it is called. A large one is read in many turns and written in another. */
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
