// An HTTP/2 connection. Pings tell a dead connection from a slow request or an idle watch, with the
// intervals of client-go (HTTP2_READ_IDLE_TIMEOUT_SECONDS and HTTP2_PING_TIMEOUT_SECONDS).
import { once } from 'node:events';
import {
  connect,
  constants,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type Settings,
} from 'node:http2';
import type { Socket } from 'node:net';
import { clearImmediate, setImmediate } from 'node:timers';
import { keepProcessAlive } from '../../runtime/process/keep-process-alive.ts';
import {
  connectionLostError,
  hasTimedOut,
  RequestRefusedError,
  type Connection,
  type ConnectionDeps,
  type ConnectionRequest,
  type ConnectionResponse,
} from './connection.ts';
import { handshakeTimeoutMs } from './dial.ts';
import { ConnectionLostError } from './transport.ts';

const pingAfterIdleMs = 30_000;
const pingTimeoutMs = 15_000;

/** The default flow-control window of 64 KiB would slow a large list from a distant server. */
const streamWindowBytes = 4 * 1024 * 1024;
const connectionWindowBytes = 16 * streamWindowBytes;
/** Node.js resets new streams above this limit. Its default of 10 is three large request bodies. */
const maxSessionMegabytes = 1024;

export class Http2Connection implements Connection {
  readonly #socket: Socket;
  readonly #deps: ConnectionDeps;
  readonly #session: ClientHttp2Session;
  #openStreams = 0;
  /** The server's limit. Node.js would queue further streams until one ends, which a watch does not. */
  #maxStreams = 0;
  #isRetired = false;
  #cancelHealthCheck: () => void = () => undefined;
  /** Set when the server has not answered the handshake or a ping. */
  #failure: Error | undefined;

  private constructor(socket: Socket, deps: ConnectionDeps) {
    this.#socket = socket;
    this.#deps = deps;
    this.#session = connect(deps.url.origin, {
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
    this.#session.on('remoteSettings', ({ maxConcurrentStreams = Infinity }: Settings) => {
      this.#maxStreams = maxConcurrentStreams;
      this.#restartHealthCheck();
    });
  }

  /** Resolves when the server has sent its settings, which limit the number of streams. */
  static async open(
    socket: Socket,
    deps: ConnectionDeps,
    signal: AbortSignal,
  ): Promise<Connection> {
    const { url, timer } = deps;
    // If a reset makes the last write of the TLS handshake fail, Node.js reports no error, and a
    // session would never read the end of the stream. The socket does so in the next poll phase.
    for (let i = 0; i < 2; i++) await new Promise((resolve) => setImmediate(resolve));
    if (!socket.readable) socket.destroy();
    if (socket.destroyed) throw connectionLostError(url);
    const connection = new Http2Connection(socket, deps);
    const session = connection.#session;
    const cancel = timer.after(handshakeTimeoutMs, () => {
      const seconds = handshakeTimeoutMs / 1000;
      connection.#fail(
        new Error(`the HTTP/2 handshake with ${url.host} timed out after ${seconds}s`),
      );
    });
    const closed = once(session, 'close').then(() => Promise.reject(new Error('session closed')));
    try {
      await keepProcessAlive(Promise.race([once(session, 'remoteSettings', { signal }), closed]));
    } catch (error) {
      connection.close();
      // Safe because `once` rejects with an Error.
      throw connection.#explain(error as Error, signal);
    } finally {
      cancel();
    }
    session.unref();
    return connection;
  }

  /** A session is closed once the server has sent GOAWAY. */
  get isAvailable(): boolean {
    const isOpen = !this.#session.closed && !this.#session.destroyed && !this.#isRetired;
    return isOpen && this.#openStreams < this.#maxStreams;
  }

  request({ method, path, headers, body, signal }: ConnectionRequest): Promise<ConnectionResponse> {
    const stream = this.#session.request(
      { ':method': method, ':path': path, ':authority': this.#deps.url.host, ...headers },
      { endStream: body === undefined, signal },
    );
    this.#track(stream, signal);
    if (body !== undefined) stream.end(body);
    return new Promise((resolve, reject) => {
      // The types of Node.js do not declare the raw list.
      stream.once('response', (head, _flags, rawHeaders: readonly string[] = []) => {
        this.#restartHealthCheck();
        resolve({ code: head[':status'] ?? 0, rawHeaders, body: this.#read(stream, signal) });
      });
      const fail = (error?: Error): void => {
        const isRefused = stream.rstCode === constants.NGHTTP2_REFUSED_STREAM && !signal.aborted;
        reject(
          isRefused
            ? new RequestRefusedError(`${this.#deps.url.host} refused the request`, {
                cause: error,
              })
            : this.#explain(error, signal),
        );
      };
      stream.on('error', fail).once('close', fail);
    });
  }

  /** Closing the session gracefully instead would stop the pings that protect its open streams. */
  retire(): void {
    this.#isRetired = true;
    if (this.#openStreams === 0) this.close();
  }

  close(): void {
    // Without an error, the open streams would end as if their responses were complete.
    this.#session.destroy(new Error('the client closed the connection'));
    // The session would wait until the server closes its side, which a frozen one never does.
    this.#socket.destroy();
  }

  #fail(error: Error): void {
    this.#failure = error;
    this.close();
  }

  #track(stream: ClientHttp2Stream, signal: AbortSignal): void {
    if (this.#openStreams++ === 0) this.#session.ref();
    // The error comes before the caller can send another request, and the close event may not.
    stream.once('error', () => {
      if (hasTimedOut(signal) && !this.#isRetired) this.#deps.onTimeout();
    });
    stream.once('close', () => {
      if (--this.#openStreams > 0) return;
      if (this.#isRetired) this.close();
      else this.#session.unref();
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
      throw this.#explain(error as Error, signal);
    }
    // Node.js ends a canceled stream without an error, and cancels all when the socket closes.
    if (stream.rstCode === constants.NGHTTP2_CANCEL) throw this.#explain(undefined, signal);
  }

  /** Returns the error for a stream that ended before its response was complete. */
  #explain(error: Error | undefined, signal: AbortSignal): Error {
    if (signal.aborted && error !== undefined) return error;
    if (this.#failure !== undefined) return this.#failure;
    // A TLS alert names its cause, such as a client certificate that the server requires.
    const isTlsAlert = error !== undefined && 'library' in error;
    return isTlsAlert ? error : connectionLostError(this.#deps.url, error);
  }

  /** Called whenever the server has sent something, which proves that the connection works. */
  #restartHealthCheck(): void {
    this.#cancelHealthCheck();
    if (this.#session.destroyed) return;
    this.#cancelHealthCheck = this.#deps.timer.after(pingAfterIdleMs, () => {
      this.#ping();
    });
  }

  #ping(): void {
    if (this.#session.destroyed) return;
    this.#cancelHealthCheck = this.#deps.timer.after(pingTimeoutMs, () => {
      // If this process was itself suspended, the answer is waiting, and is read first.
      const immediate = setImmediate(() => {
        const problem = `the server did not answer a ping within ${pingTimeoutMs / 1000}s`;
        const { host } = this.#deps.url;
        this.#fail(new ConnectionLostError(`the connection to ${host} was lost: ${problem}`));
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
