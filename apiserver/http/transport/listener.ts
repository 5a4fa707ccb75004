// The HTTPS listener (TLS 1.2 or later, HTTP/1.1 and optionally HTTP/2). It passes each request to
// the filter chain, and limits header sizes, slow clients, idle connections and the connection
// count.
import { createServer, type Server } from 'node:https';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { SecureContextOptions } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import {
  askWhenSilent,
  Handshakes,
  Turnstile,
  withPipelining,
  type Clock,
  serverTlsOptions,
  trustIntermediateCas,
} from '../../../store/index.js';
import type { KeyPair } from '../../pki/certificates.js';
import { refuseBrokenRequest, wholeHeadsOnly } from './client-error.js';
import { Call, type Handler } from '../request-context.js';
import { endEmptyBody } from './skip-empty-body.js';
import type { HttpRequest, HttpResponse } from './types.js';
import { Http2Connections } from './http2.js';
import { headBytes } from '../request-headers.js';
import { writeReply } from '../response/write-response.js';
import { DeadlineQueue } from '../filters/deadline-queue.js';
import type { FailureLog } from '../filters/error-to-status.js';
import { Slots } from '../filters/slot-array.js';
import { answerUpgrades } from './upgrade.js';

export interface ListenerConfig {
  readonly bindAddress: string;
  /** 0 selects a free port. */
  readonly port: number;
  readonly serving: KeyPair;
  /** The client CA certificates, in PEM. */
  readonly clientAuthorities: readonly string[];
  readonly connectionsMax: number;
  readonly requestTimeoutMs: number;
  /** 0 disables HTTP/2. */
  readonly http2StreamsMax: number;
}

const headerBytesMax = 64 * 1024;
const headersTimeoutMs = 10_000;
const idleTimeoutMs = 90_000;
const arrivingMax = 4096; // The OS queues connections until they are accepted.
const watchQueueBytesMax = 1024 * 1024;
/** How long requests may take to finish once the listener closes. Watches end immediately. */
const closeGraceMs = 300;
/** Additional time while responses are still being sent, because a busy client reads them late. */
const sendingGraceMs = 2_000;
const closeAgainMs = 50;

const tlsOptionsOf = ({ key, certificate }: KeyPair, ca: readonly string[]): SecureContextOptions =>
  serverTlsOptions({ key, cert: certificate, ca, minVersion: 'TLSv1.2' });

export class Listener {
  readonly #server: Server;
  #secrets: SecureContextOptions;
  readonly #clock: Clock;
  /** The deadlines by which clients must have read their responses. */
  readonly #sending: DeadlineQueue;
  readonly #sendingMaxMs: number;
  readonly #open = new Slots<HttpResponse>();
  /** The open responses that are streams, which can be ended cleanly at any point. */
  readonly #streams = new WeakSet<HttpResponse>();
  #http2: Http2Connections | undefined;
  #handshakes: Handshakes | undefined;
  #isClosing = false;
  #onIdle: (() => void) | undefined;

  private constructor(
    server: Server,
    { serving, clientAuthorities, requestTimeoutMs }: ListenerConfig,
    clock: Clock,
  ) {
    this.#server = server;
    this.#secrets = tlsOptionsOf(serving, clientAuthorities);
    this.#sendingMaxMs = requestTimeoutMs;
    this.#sending = new DeadlineQueue(requestTimeoutMs);
    this.#clock = clock;
  }

  /** Rejects with the system error if the address cannot be bound. */
  static async listen(
    config: ListenerConfig,
    handler: Handler,
    clock: Clock,
    failures: FailureLog,
  ): Promise<Listener> {
    const server = withPipelining(
      createServer({
        ...tlsOptionsOf(config.serving, config.clientAuthorities),
        requestCert: true,
        // A client without a valid certificate may have a token, so authentication decides.
        rejectUnauthorized: false,
        handshakeTimeout: headersTimeoutMs,
        maxHeaderSize: headerBytesMax,
        headersTimeout: headersTimeoutMs,
        requestTimeout: config.requestTimeoutMs + headersTimeoutMs,
        keepAliveTimeout: idleTimeoutMs,
        connectionsCheckingInterval: 5000,
        noDelay: true,
        ALPNProtocols: [...(config.http2StreamsMax > 0 ? ['h2'] : []), 'http/1.1'],
      }),
    );
    trustIntermediateCas(server);
    server.maxConnections = config.connectionsMax;
    server.on('connection', askWhenSilent);
    const listener = new Listener(server, config, clock);
    const turnstile = new Turnstile();
    const begin = (request: HttpRequest, response: HttpResponse): void => {
      turnstile.enter(request.socket, headBytes(request), () => {
        // The client may have disconnected while queued, and its certificate is then unavailable.
        if (response.destroyed || request.socket.destroyed) return;
        void listener.#serve(request, response, handler, failures);
      });
    };
    const take = (request: IncomingMessage, response: ServerResponse): void => {
      // A client that disconnects mid-request is not a server error.
      response.on('error', () => response.destroy());
      if (listener.#isClosing) response.setHeader('Connection', 'close');
      endEmptyBody(request);
      begin(request, response);
    };
    server.on('request', wholeHeadsOnly(server, take));
    answerUpgrades(server, begin);
    if (config.http2StreamsMax > 0) listener.#http2 = offerHttp2(server, config, clock, begin);
    listener.#handshakes = new Handshakes(server, clock, headersTimeoutMs);
    server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
      refuseBrokenRequest(error, socket, clock, listener.#answerOn(socket));
    });
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(config.port, config.bindAddress, arrivingMax, () => {
        server.off('error', reject);
        resolve();
      });
    });
    return listener;
  }

  get port(): number {
    // Safe because the server listens on TCP.
    return (this.#server.address() as AddressInfo).port;
  }

  /** Replaces the serving certificate and the client CAs for new connections. */
  secure(serving: KeyPair, clientAuthorities: readonly string[]): void {
    const secrets = tlsOptionsOf(serving, clientAuthorities);
    // Skip unchanged options, because OpenSSL would parse all keys again.
    if (isDeepStrictEqual(secrets, this.#secrets)) return;
    this.#secrets = secrets;
    this.#server.setSecureContext(secrets);
    trustIntermediateCas(this.#server);
  }

  /**
   * Ends open streams, gives in-flight requests a grace period, and then closes all connections.
   * The server is closed last, because Node.js destroys connections whose response has ended but is
   * not yet flushed.
   */
  async close(): Promise<void> {
    this.#isClosing = true;
    this.#server.on('connection', (socket: Socket) => socket.destroy());
    this.#handshakes?.close();
    this.#http2?.sayGoodbye();
    for (const response of this.#open.items())
      if (response.headersSent && this.#streams.has(response)) response.end();
    await this.#responsesDone();
    await new Promise<void>((resolve) => {
      let cancel = (): void => undefined;
      this.#server.close(() => {
        cancel();
        resolve();
      });
      // Repeat, because a connection is tracked by the server only after its TLS handshake.
      const closeAll = (): void => {
        this.#server.closeAllConnections();
        for (const response of this.#open.items()) response.destroy();
        cancel = this.#clock.after(closeAgainMs, () => {
          this.#http2?.destroy();
          closeAll();
        });
      };
      closeAll();
    });
  }

  #answerOn(socket: Duplex): HttpResponse | undefined {
    for (const response of this.#open.items()) if (response.socket === socket) return response;
    return undefined;
  }

  #responsesDone(): Promise<void> {
    if (this.#open.size === 0) return Promise.resolve();
    return new Promise((resolve) => {
      let cancel = this.#clock.after(closeGraceMs, () => {
        if (this.#open.items().some(({ headersSent }) => headersSent))
          cancel = this.#clock.after(sendingGraceMs, resolve);
        else resolve();
      });
      this.#onIdle = () => {
        cancel();
        resolve();
      };
    });
  }

  /**
   * Disconnects a client that does not read its response, which would otherwise hold its seats and
   * buffers forever.
   */
  #limitSending(call: Call): void {
    call.onFinish(
      this.#sending.add(this.#clock, () => {
        call.cut();
      }),
    );
  }

  async #serve(
    request: HttpRequest,
    response: HttpResponse,
    handler: Handler,
    failures: FailureLog,
  ): Promise<void> {
    const call = new Call(request, response, this.#clock);
    const slot = this.#open.add(response);
    call.onFinish(() => {
      this.#open.delete(slot);
      if (this.#open.size === 0) this.#onIdle?.();
    });
    try {
      const reply = await handler(call);
      if (reply.type === 'stream') this.#streams.add(response);
      else this.#limitSending(call);
      await writeReply(call, reply, { watchQueueBytesMax, unreadMaxMs: this.#sendingMaxMs });
    } catch (error) {
      if (response.destroyed) return;
      failures('response failed', error, call);
      call.cut();
    }
  }
}

function offerHttp2(
  server: Server,
  { http2StreamsMax: streamsPerConnectionMax, connectionsMax: streamsMax }: ListenerConfig,
  clock: Clock,
  begin: (request: HttpRequest, response: HttpResponse) => void,
): Http2Connections {
  const limits = { streamsPerConnectionMax, streamsMax, headerBytesMax, idleTimeoutMs };
  const http2 = new Http2Connections(limits, clock, begin);
  http2.takeFrom(server);
  return http2;
}
