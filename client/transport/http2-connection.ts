// An HTTP/2 connection. Pings tell a dead connection from a slow request or an idle watch, with the
// intervals of client-go (HTTP2_READ_IDLE_TIMEOUT_SECONDS and HTTP2_PING_TIMEOUT_SECONDS).
import { connect, constants, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { clearImmediate, setImmediate } from 'node:timers';
import type { Timer } from '../../runtime/timer.js';
import {
  connectionLostError,
  RequestRefusedError,
  type Connection,
  type ConnectionRequest,
} from './connection.js';
import type { HttpResponse } from './transport.js';

const pingAfterIdleMs = 30_000;
const pingTimeoutMs = 15_000;

/** The default flow-control window of 64 KiB would slow a large list from a distant server. */
const streamWindowBytes = 4 * 1024 * 1024;
const connectionWindowBytes = 16 * streamWindowBytes;
/** Node.js resets new streams above this limit. Its default of 10 is three large request bodies. */
const maxSessionMegabytes = 1024;

export class Http2Connection implements Connection {
  readonly #socket: Socket;
  readonly #url: URL;
  readonly #timer: Timer;
  readonly #session: ClientHttp2Session;
  #openStreams = 0;
  #cancelHealthCheck: () => void = () => undefined;
  /** Set when a ping was not answered. */
  #pingFailure: Error | undefined;

  constructor(socket: Socket, url: URL, timer: Timer) {
    this.#socket = socket;
    this.#url = url;
    this.#timer = timer;
    this.#session = connect(url.origin, {
      createConnection: () => socket,
      settings: { enablePush: false, initialWindowSize: streamWindowBytes },
      maxSessionMemory: maxSessionMegabytes,
    });
    this.#session.setLocalWindowSize(connectionWindowBytes);
    // Each open stream gets the session's error too, and reports it.
    this.#session.on('error', () => undefined);
    this.#session.on('close', () => {
      this.#cancelHealthCheck();
    });
    this.#restartHealthCheck();
  }

  /** A session is closed once the server has sent GOAWAY. */
  get isAvailable(): boolean {
    return !this.#session.closed && !this.#session.destroyed;
  }

  request({ method, path, headers, body, signal }: ConnectionRequest): Promise<HttpResponse> {
    const stream = this.#session.request(
      { ':method': method, ':path': path, ':authority': this.#url.host, ...headers },
      { endStream: body === undefined, signal },
    );
    this.#keepProcessAliveFor(stream);
    if (body !== undefined) stream.end(body);
    return new Promise((resolve, reject) => {
      // Node.js joins repeated headers, except in the raw list, which its types do not declare.
      stream.once('response', (head, _flags, rawHeaders: readonly string[] = []) => {
        this.#restartHealthCheck();
        const warnings = rawHeaders.filter(
          (_, i) => i % 2 === 1 && rawHeaders[i - 1] === 'warning',
        );
        resolve({ code: head[':status'] ?? 0, warnings, body: this.#read(stream, signal) });
      });
      const fail = (error?: Error): void => {
        reject(this.#explain(stream, error, signal));
      };
      stream.on('error', fail).once('close', fail);
    });
  }

  close(): void {
    // Without an error, the open streams would end as if their responses were complete.
    this.#session.destroy(new Error('the client closed the connection'));
    // The session would wait until the server closes its side, which a frozen one never does.
    this.#socket.destroy();
  }

  #keepProcessAliveFor(stream: ClientHttp2Stream): void {
    if (this.#openStreams++ === 0) this.#session.ref();
    stream.once('close', () => {
      if (--this.#openStreams === 0) this.#session.unref();
    });
  }

  async *#read(stream: ClientHttp2Stream, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of stream) {
        this.#restartHealthCheck();
        yield chunk;
      }
    } catch (error) {
      // Safe because a stream fails with an Error.
      throw this.#explain(stream, error as Error, signal);
    }
    // Node.js ends a canceled stream without an error, and cancels all when the socket closes.
    if (stream.rstCode === constants.NGHTTP2_CANCEL) throw this.#explain(stream, undefined, signal);
  }

  /** Returns the error for a stream that ended before its response was complete. */
  #explain(stream: ClientHttp2Stream, error: Error | undefined, signal: AbortSignal): Error {
    if (signal.aborted && error !== undefined) return error;
    if (this.#pingFailure !== undefined) return this.#pingFailure;
    if (stream.rstCode === constants.NGHTTP2_REFUSED_STREAM)
      return new RequestRefusedError(`${this.#url.host} refused the request`, { cause: error });
    // A TLS alert names its cause, such as a client certificate that the server requires.
    const isTlsAlert = error !== undefined && 'library' in error;
    return isTlsAlert ? error : connectionLostError(this.#url, error);
  }

  /** Called whenever the server has sent something, which proves that the connection works. */
  #restartHealthCheck(): void {
    this.#cancelHealthCheck();
    if (this.#session.destroyed) return;
    this.#cancelHealthCheck = this.#timer.after(pingAfterIdleMs, () => {
      this.#ping();
    });
  }

  #ping(): void {
    if (this.#session.destroyed) return;
    this.#cancelHealthCheck = this.#timer.after(pingTimeoutMs, () => {
      // If this process was itself suspended, the answer is waiting, and is read first.
      const immediate = setImmediate(() => {
        const problem = `the server did not answer a ping within ${pingTimeoutMs / 1000}s`;
        this.#pingFailure = new Error(`the connection to ${this.#url.host} was lost: ${problem}`);
        this.close();
      });
      this.#cancelHealthCheck = () => {
        clearImmediate(immediate);
      };
    });
    this.#session.ping((error) => {
      // After GOAWAY, Node.js fails a ping without sending it, which proves nothing.
      if (error === null || this.#session.closed) this.#restartHealthCheck();
    });
  }
}
