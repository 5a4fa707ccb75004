// The ForwardStream call, which carries all batches that a follower forwards over one connection. A
// request is the term as a float64, followed by the batch. Each gets one outcome, in order.
import { Buffer } from 'node:buffer';
import type { ClientHttp2Stream } from 'node:http2';
import {
  cancelCall,
  encodeGrpcFrame,
  grpcPrefixBytes,
  PeerCallError,
  unavailable,
  type Connection,
} from './connection.ts';
import { methods } from './service.ts';

const termBytes = 8;
const responseFrameBytes = grpcPrefixBytes + 1;

export const decodeForwardRequest = (
  request: Buffer,
): { readonly term: number; readonly payload: Buffer } => ({
  term: request.readDoubleLE(0),
  payload: request.subarray(termBytes),
});

function encodeForwardRequest(term: number, payload: Uint8Array): Buffer {
  const request = Buffer.allocUnsafe(termBytes + payload.length);
  request.writeDoubleLE(term, 0);
  request.set(payload, termBytes);
  return request;
}

interface Waiter {
  readonly resolve: (response: Buffer) => void;
  readonly reject: (error: unknown) => void;
}

export class ForwardStream {
  readonly #stream: ClientHttp2Stream;
  readonly #waiters: Waiter[] = [];
  #unparsed: Buffer = Buffer.alloc(0);
  #isEnded = false;

  constructor(connection: Connection, headers: Readonly<Record<string, string>>) {
    const { stream, response } = connection.open(methods.forwardStream.path, headers, (chunk) => {
      this.#onData(chunk);
    });
    this.#stream = stream;
    response.then(
      () => {
        this.#end(new PeerCallError(unavailable, 'the peer ended the stream'));
      },
      (error: unknown) => {
        this.#end(error);
      },
    );
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  /**
   * Resolves with the outcome's byte. It needs no timeout, because the peer responds without
   * waiting for anything, and a silent connection is closed.
   */
  forward(payload: Uint8Array, term: number): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      this.#waiters.push({ resolve, reject });
      this.#stream.write(encodeGrpcFrame(encodeForwardRequest(term, payload)));
    });
  }

  #onData(chunk: Buffer): void {
    let bytes = this.#unparsed.length === 0 ? chunk : Buffer.concat([this.#unparsed, chunk]);
    for (; bytes.length >= responseFrameBytes; bytes = bytes.subarray(responseFrameBytes))
      this.#waiters.shift()?.resolve(bytes.subarray(grpcPrefixBytes, responseFrameBytes));
    this.#unparsed = bytes;
  }

  #end(error: unknown): void {
    this.#isEnded = true;
    cancelCall(this.#stream);
    for (const { reject } of this.#waiters.splice(0)) reject(error);
  }
}
