// A stream of HTTP/2 as a request and its response, without the objects that node would make of it for programs written for HTTP/1.1.
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import { constants, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import type { HttpRequest, HttpResponse } from './types.js';

export class Http2Request implements HttpRequest {
  readonly method: string | undefined;
  readonly url: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly socket: Socket;
  readonly #stream: ServerHttp2Stream;
  /** Names and values by turns. */
  readonly #sent: readonly string[];

  constructor(
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    sent: readonly string[],
    socket: Socket,
  ) {
    this.method = pseudoHeader(headers, ':method');
    this.url = pseudoHeader(headers, ':path');
    this.headers = headers;
    this.socket = socket;
    this.#stream = stream;
    this.#sent = sent;
    // A body without a length is told of as HTTP/1.1 does it: readers ask one question.
    if (!stream.endAfterHeaders && headers['content-length'] === undefined) {
      headers['transfer-encoding'] = 'chunked';
    }
  }

  get headersDistinct(): NodeJS.Dict<string[]> {
    const distinct = Object.create(null) as NodeJS.Dict<string[]>; // as: it has no members yet
    for (let i = 0; i + 1 < this.#sent.length; i += 2) {
      (distinct[this.#sent[i] ?? ''] ??= []).push(this.#sent[i + 1] ?? '');
    }
    return distinct;
  }

  /** A stream that its client reset without an error ends like a whole one, but is closed by then. */
  get complete(): boolean {
    return this.#stream.endAfterHeaders || (this.#stream.readableEnded && !this.#stream.closed);
  }

  on(event: 'data', listener: (chunk: Buffer) => void): void {
    this.#stream.on(event, listener);
  }

  once(event: 'end' | 'error' | 'close', listener: () => void): void {
    this.#stream.once(event, listener);
  }

  reset(): void {
    this.#stream.close(constants.NGHTTP2_CANCEL);
    // The frame may never leave: somebody who does not read is who gets it.
    this.#stream.destroy();
  }
}

/** The stream is the response: it lacks only HTTP/1.1's way to begin one. */
export const responseOf = (stream: ServerHttp2Stream): HttpResponse =>
  Object.assign(stream, responseMethods);

/** Node sends no higher one over HTTP/2. A webhook may refuse with any: the Status has its own. */
const highestCode = 599;

const responseMethods = {
  writeHead(this: ServerHttp2Stream, code: number, headers: OutgoingHttpHeaders): void {
    // The client has gone; what is written from now on goes nowhere.
    if (this.closed || this.destroyed) return;
    this.respond({ ':status': Math.min(code, highestCode), ...headers });
  },
  flushHeaders(): void {
    // They have left with the head.
  },
};

function pseudoHeader(headers: IncomingHttpHeaders, name: string): string | undefined {
  const value = headers[name];
  return typeof value === 'string' ? value : undefined;
}
