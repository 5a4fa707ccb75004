// Reads the body of a gateway request as a sequence of JSON values.
import type { IncomingMessage } from 'node:http';
import type { MethodType } from '../codec.ts';
import { CallError, statusCode } from '../handler-types.ts';
import { JsonStreamSplitter } from './json-stream-splitter.ts';

export class JsonBody {
  readonly #request: IncomingMessage;
  readonly #splitter: JsonStreamSplitter;
  #hasValue = false;
  #hasEnded = false;

  constructor(request: IncomingMessage, maxCharacters: number) {
    this.#request = request;
    this.#splitter = new JsonStreamSplitter(maxCharacters);
  }

  /** Whether the call waits for more input. A stream may be idle between its messages. */
  isIncompleteFor({ requestStream, responseStream }: MethodType<unknown, unknown>): boolean {
    if (this.#hasEnded) return false;
    const mayIdle = requestStream || (responseStream && this.#hasValue);
    return !mayIdle || this.#splitter.hasPartialValue;
  }

  /** @throws CallError */
  async *values(): AsyncGenerator {
    for await (const chunk of readBody(this.#request)) {
      const values = this.#splitter.push(chunk);
      this.#hasValue ||= values.length > 0;
      yield* values;
    }
    this.#hasEnded = true;
    yield* this.#splitter.end();
  }
}

async function* readBody(request: IncomingMessage): AsyncGenerator<Uint8Array> {
  try {
    // Keep the socket open on an early return, so that the response can still be sent.
    for await (const chunk of request.iterator({ destroyOnReturn: false }))
      yield chunk as Uint8Array; // Safe because no encoding is set.
  } catch {
    // Reading the body fails only when the client disconnects.
    throw new CallError(statusCode.cancelled, 'context canceled');
  }
}
