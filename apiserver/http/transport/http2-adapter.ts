// Adapts an HTTP/2 stream to HttpRequest and HttpResponse, without the objects of Node's HTTP/1.1
// compatibility API.
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import { constants, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { Duplex, type Writable } from 'node:stream';
import { setImmediate } from 'node:timers';
import type { HttpRequest, HttpResponse } from './types.ts';

export class Http2Request implements HttpRequest {
  readonly method: string | undefined;
  readonly url: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly socket: Socket;
  readonly #stream: ServerHttp2Stream;
  /** Alternating header names and values. */
  readonly #rawHeaders: readonly string[];

  constructor(
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    rawHeaders: readonly string[],
    socket: Socket,
  ) {
    this.method = pseudoHeader(headers, ':method');
    this.url = pseudoHeader(headers, ':path');
    this.headers = headers;
    this.socket = socket;
    this.#stream = stream;
    this.#rawHeaders = rawHeaders;
    // Mark a body of unknown length as HTTP/1.1 does, so that readers need only one check.
    if (!stream.endAfterHeaders && headers['content-length'] === undefined) {
      headers['transfer-encoding'] = 'chunked';
    }
  }

  get headersDistinct(): NodeJS.Dict<string[]> {
    // Safe because the object is empty.
    const distinct = Object.create(null) as NodeJS.Dict<string[]>;
    for (let i = 0; i + 1 < this.#rawHeaders.length; i += 2) {
      (distinct[this.#rawHeaders[i] ?? ''] ??= []).push(this.#rawHeaders[i + 1] ?? '');
    }
    return distinct;
  }

  /** A stream that the client reset with NO_ERROR also emits 'end', but it is closed by then. */
  get complete(): boolean {
    return this.#stream.endAfterHeaders || (this.#stream.readableEnded && !this.#stream.closed);
  }

  get hasArrived(): boolean {
    return this.#stream.state.remoteClose === 1;
  }

  get readableLength(): number {
    return this.#stream.readableLength;
  }

  on(event: 'data', listener: (chunk: Buffer) => void): void {
    this.#stream.on(event, listener);
  }

  once(event: 'end' | 'error' | 'close', listener: () => void): void {
    // Node.js emits 'end' for an empty body without waiting for a reader.
    if (event === 'end' && this.#stream.readableEnded) listener();
    else this.#stream.once(event, listener);
  }

  pipe(destination: Writable): void {
    this.#stream.pipe(destination);
  }

  resume(): void {
    this.#stream.resume();
  }

  reset(): void {
    this.#stream.close(constants.NGHTTP2_CANCEL);
    // Destroy the stream too, because RST_STREAM may never be sent to a client that is not reading.
    this.#stream.destroy();
  }

  goAway(): void {
    this.#stream.session?.close();
  }
}

/** Turns the stream itself into a response by adding `responseMethods`. */
export const toHttpResponse = (stream: ServerHttp2Stream): HttpResponse =>
  Object.assign(stream, responseMethods);

/**
 * Node.js rejects higher codes over HTTP/2. A webhook may deny with any code, which the Status body
 * still carries.
 */
const maxStatusCode = 599;

/** Node.js copies the options and sets `endStream`, which is slow if it adds the property. */
const withBody = { endStream: false };

const responseMethods = {
  writeHead(this: ServerHttp2Stream, code: number, headers: OutgoingHttpHeaders): void {
    // The client has disconnected, so further writes are discarded.
    if (this.closed || this.destroyed) return;
    this.respond(Object.assign({ ':status': Math.min(code, maxStatusCode) }, headers), withBody);
  },
  flushHeaders(): void {
    // `writeHead` has already sent the headers.
  },
  /**
   * Delays the destruction by one iteration, in which the last write usually ends. If the request had
   * a body, Node.js would destroy the stream first, and construct an error that it reports nowhere.
   */
  destroy(this: ServerHttp2Stream, error?: Error): ServerHttp2Stream {
    const destroyNow = (): void => {
      Duplex.prototype.destroy.call(this, error);
    };
    if (!error && isSendingLastWrite(this)) setImmediate(() => setImmediate(destroyNow));
    else destroyNow();
    return this;
  },
};

/** The streams of a destroyed session must be destroyed with it. */
const isSendingLastWrite = (stream: ServerHttp2Stream): boolean =>
  stream.closed &&
  stream.rstCode === constants.NGHTTP2_NO_ERROR &&
  stream.writableEnded &&
  stream.writableLength > 0 &&
  stream.session?.destroyed === false;

function pseudoHeader(headers: IncomingHttpHeaders, name: string): string | undefined {
  const value = headers[name];
  return typeof value === 'string' ? value : undefined;
}
