// Calls a webhook whose server speaks only HTTP/2. All other webhooks are called over HTTP/1.1,
// where a connection that hangs delays only one call.
import { connect, constants, type ClientHttp2Session, type OutgoingHttpHeaders } from 'node:http2';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import type { WebhookResponse } from './response.ts';
import { isCertificateError } from './webhook-error.ts';

export interface WebhookRequest {
  /** The host and port of the webhook's URL. */
  readonly authority: string;
  readonly path: string;
  readonly headers: OutgoingHttpHeaders;
  readonly body: Buffer;
  readonly signal: AbortSignal;
}

export class Http2Fallback {
  readonly #tls: ConnectionOptions;
  /** The session that takes new requests. */
  #current: ClientHttp2Session | undefined;
  /** Includes the sessions that only finish their requests. */
  readonly #sessions = new Set<ClientHttp2Session>();

  constructor(tls: ConnectionOptions) {
    this.#tls = tls;
  }

  get isConnected(): boolean {
    return this.#usableSession()?.connecting === false;
  }

  /** Resolves to undefined if the server has not processed the request. */
  post(request: WebhookRequest): Promise<WebhookResponse | undefined> {
    const { authority, path, headers, body, signal } = request;
    const session = this.#usableSession() ?? this.#connect(authority);
    return new Promise((resolve, reject) => {
      const pseudoHeaders = { ':method': 'POST', ':authority': authority, ':path': path };
      const stream = session.request({ ...pseudoHeaders, ...headers }, { signal });
      const fail = (error: Error): void => {
        // The connection may be dead, so later calls open a new one.
        if (session.connecting) session.destroy();
        else session.close();
        const isUnprocessed = stream.pending || stream.rstCode === constants.NGHTTP2_REFUSED_STREAM;
        if (isCertificateError(error.cause)) reject(error.cause);
        else if (isUnprocessed && !signal.aborted) resolve(undefined);
        else reject(error);
      };
      const onEarlyClose = (): void => {
        fail(new Error('EOF'));
      };
      stream.on('error', fail).once('close', onEarlyClose);
      stream.once('response', (received) => {
        stream.off('close', onEarlyClose);
        resolve({ statusCode: received[':status'] ?? 0, headers: received, body: stream });
      });
      stream.end(body);
    });
  }

  close(): void {
    for (const session of this.#sessions) session.destroy();
  }

  #usableSession(): ClientHttp2Session | undefined {
    const session = this.#current;
    return session === undefined || session.closed || session.destroyed ? undefined : session;
  }

  #connect(authority: string): ClientHttp2Session {
    const socket = connectTls({ ...this.#tls, ALPNProtocols: ['h2'] }, () => {
      if (socket.alpnProtocol !== 'h2') session.destroy();
    });
    const session = connect(`https://${authority}`, { createConnection: () => socket });
    // Each open stream receives the error as well.
    session.on('error', () => undefined);
    session.once('close', () => this.#sessions.delete(session));
    this.#sessions.add(session);
    this.#current = session;
    return session;
  }
}
