// The HTTPS listener (TLS 1.2 or later, HTTP/1.1 and optionally HTTP/2). It passes each request to
// the filter chain, and limits header sizes, slow clients, idle connections and the connection
// count.
import { createServer, type Server } from 'node:https';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import type { SecureContextOptions } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { enableTcpKeepalive } from '../../../runtime/net/tcp-keepalive.ts';
import { HandshakeQueue } from '../../../runtime/net/handshake-queue.ts';
import { RequestGate } from '../../../runtime/scheduler/request-gate.ts';
import { withPipelining } from '../../../runtime/net/http1-pipelining.ts';
import { sleep, type Clock } from '../../../runtime/time/clock.ts';
import { serverTlsOptions, trustIntermediateCas } from '../../../runtime/net/tls-options.ts';
import type { KeyPair } from '../../pki/certificates.ts';
import { handleClientErrors, withHeaderLimit } from './client-error.ts';
import { RequestContext, type Handler } from '../request-context.ts';
import type { HttpResponse } from './types.ts';
import { ConnectionLimit, type ConnectionLimits } from './connection-limit.ts';
import { Http2Connections, type RequestListener } from './http2.ts';
import { requestHeaderBytes } from '../request-headers.ts';
import { discardStaleTlsErrors } from './stale-tls-errors.ts';
import { writeReply } from '../response/write-response.ts';
import { DeadlineQueue } from '../filters/deadline-queue.ts';
import type { FailureLog } from '../filters/error-to-status.ts';
import { isLongRunning } from '../filters/request-info.ts';
import { SlotArray } from '../filters/slot-array.ts';
import { handleUpgrades } from './upgrade.ts';
import { closeIfReserved } from '../../../runtime/process/file-descriptors.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';

export interface ListenerConfig {
  readonly bindAddress: string;
  /** 0 selects a free port. */
  readonly port: number;
  readonly serving: KeyPair;
  /** The client CA certificates, in PEM. */
  readonly clientCas: readonly string[];
  /** Returns the certificate for clients that ask for its server name, if there is one. */
  readonly loadNamedCertificate?: () => Promise<NamedCertificate | undefined>;
  readonly memory: Memory;
  readonly connectionLimits: ConnectionLimits;
  readonly requestTimeoutMs: number;
  /** 0 disables HTTP/2. */
  readonly maxHttp2Streams: number;
  /** Returns true if an extension API server serves the URL, and so decides about an upgrade. */
  readonly isAggregated?: ((url: string) => boolean) | undefined;
}

export interface NamedCertificate extends KeyPair {
  readonly serverName: string;
  /** The only CA whose client certificates are accepted under this name. */
  readonly clientCa: string;
}

const maxHeaderBytes = 64 * 1024;
const headersTimeoutMs = 10_000;
const idleTimeoutMs = 90_000;
const listenBacklog = 4096; // The OS queues connections until they are accepted.
const maxWatchQueueBytes = 1024 * 1024;
/** How long requests may take to finish once the listener closes. Watches end immediately. */
const closeGraceMs = 300;
/** Additional time while responses are still being sent, because a busy client reads them late. */
const sendingGraceMs = 2_000;
/** A client whose watch has ended often sends its next request on the same connection. */
const drainLingerMs = 1_000;
const closeRetryMs = 50;

const tlsOptionsOf = ({ key, certificate }: KeyPair, ca: readonly string[]): SecureContextOptions =>
  serverTlsOptions({ key, cert: certificate, ca, minVersion: 'TLSv1.2' });

export class Listener {
  readonly #server: Server;
  #tlsOptions: SecureContextOptions;
  readonly #clock: Clock;
  /** The deadlines by which clients must have read their responses. */
  readonly #writeDeadlines: DeadlineQueue;
  readonly #writeTimeoutMs: number;
  readonly #requests = new SlotArray<RequestContext>();
  readonly #loadNamedCertificate: ListenerConfig['loadNamedCertificate'];
  /** The open responses that are streams, which can be ended cleanly at any point. */
  readonly #streams = new WeakSet<HttpResponse>();
  #http2: Http2Connections | undefined;
  #handshakes: HandshakeQueue | undefined;
  #allowsKeepAlive = true;
  #closing: Promise<void> | undefined;
  #onIdle: (() => void) | undefined;

  private constructor(
    server: Server,
    { serving, clientCas, requestTimeoutMs, loadNamedCertificate }: ListenerConfig,
    clock: Clock,
  ) {
    this.#server = server;
    this.#loadNamedCertificate = loadNamedCertificate;
    this.#tlsOptions = tlsOptionsOf(serving, clientCas);
    this.#writeTimeoutMs = requestTimeoutMs;
    this.#writeDeadlines = new DeadlineQueue(requestTimeoutMs);
    this.#clock = clock;
  }

  /** Rejects with the system error if the address cannot be bound. */
  static async listen(
    config: ListenerConfig,
    handler: Handler,
    clock: Clock,
    failures: FailureLog,
  ): Promise<Listener> {
    const server = createHttpsServer(config);
    const listener = new Listener(server, config, clock);
    await listener.reloadNamedCertificate();
    const requestGate = new RequestGate();
    const closesWhenIdle = (socket: Socket): boolean => connections.closesWhenIdle(socket);
    const begin: RequestListener = (request, response, isOverStreamLimit = false) => {
      connections.onRequest(request.socket);
      requestGate.enter(request.socket, requestHeaderBytes(request), () => {
        // The client may have disconnected while queued, and its certificate is then unavailable.
        if (response.destroyed || request.socket.destroyed) return;
        const context = new RequestContext(request, response, clock, config.memory);
        context.isOverConnectionLimit = isOverStreamLimit || connections.isSpare(request.socket);
        void listener.#serve(context, handler, failures);
      });
    };
    const onHttp1Request = (request: IncomingMessage, response: ServerResponse): void => {
      // A client that disconnects mid-request is not a server error.
      response.on('error', () => response.destroy());
      if (!listener.#allowsKeepAlive || closesWhenIdle(request.socket))
        response.setHeader('Connection', 'close');
      begin(request, response);
    };
    server.on('request', withHeaderLimit(server, onHttp1Request));
    handleUpgrades(server, begin, config.isAggregated);
    const { connectionLimits, maxHttp2Streams } = config;
    if (maxHttp2Streams > 0) {
      const limits = {
        ...connectionLimits,
        maxStreamsPerConnection: maxHttp2Streams,
        maxHeaderBytes,
        idleTimeoutMs,
        closesWhenIdle,
      };
      listener.#http2 = new Http2Connections(limits, clock, begin);
      listener.#http2.attach(server);
    }
    // This must follow `attach`, which passes only HTTP/1.1 connections to earlier listeners.
    const connections = new ConnectionLimit(server, connectionLimits, clock, config.memory);
    discardStaleTlsErrors(server);
    listener.#handshakes = new HandshakeQueue(server, clock, headersTimeoutMs);
    server.on('connection', closeIfReserved);
    handleClientErrors(server, clock);
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(config.port, config.bindAddress, listenBacklog, () => {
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
  reloadTls(serving: KeyPair, clientCas: readonly string[]): void {
    const tlsOptions = tlsOptionsOf(serving, clientCas);
    // Skip unchanged options, because OpenSSL would parse all keys again.
    if (isDeepStrictEqual(tlsOptions, this.#tlsOptions)) return;
    this.#tlsOptions = tlsOptions;
    this.#server.setSecureContext(tlsOptions);
    trustIntermediateCas(this.#server);
  }

  /** Node.js uses the context that was added last. */
  async reloadNamedCertificate(): Promise<void> {
    const named = await this.#loadNamedCertificate?.();
    if (named) this.#server.addContext(named.serverName, tlsOptionsOf(named, [named.clientCa]));
  }

  /** Breaks off the selected requests, including watches and upgraded connections. */
  disconnectRequests(isSelected: (context: RequestContext) => boolean): void {
    for (const context of this.#requests.items().filter(isSelected)) context.disconnect();
  }

  /**
   * Ends open streams, gives in-flight requests a grace period, and then closes all connections.
   * The server is closed last, because Node.js destroys connections whose response has ended but is
   * not yet flushed.
   */
  close(): Promise<void> {
    return (this.#closing ??= this.#close(closeGraceMs, 0));
  }

  /**
   * Keeps serving for `delayMs`, and then closes slowly enough to fail no request. Meanwhile each
   * HTTP/1 connection is closed after its next response, because a client that is still using one
   * when it is closed as idle would lose a request. HTTP/2 has GOAWAY for that.
   */
  async drain(delayMs: number): Promise<void> {
    this.#allowsKeepAlive = false;
    await sleep(this.#clock, delayMs);
    return (this.#closing ??= this.#close(this.#writeTimeoutMs, drainLingerMs));
  }

  async #close(graceMs: number, lingerMs: number): Promise<void> {
    this.#allowsKeepAlive = false;
    this.#server.on('connection', (socket: Socket) => socket.destroy());
    this.#handshakes?.close();
    this.#http2?.sendGoAway();
    // Let the RequestGate start the requests that have been received.
    await setImmediate();
    for (const { response } of this.#requests.items())
      if (response.headersSent && this.#streams.has(response)) response.end();
    if (lingerMs > 0) await sleep(this.#clock, lingerMs);
    await this.#responsesDone(graceMs);
    await new Promise<void>((resolve) => {
      let cancel = (): void => undefined;
      this.#server.close(() => {
        cancel();
        resolve();
      });
      // Repeat, because a connection is tracked by the server only after its TLS handshake.
      const closeAll = (): void => {
        this.#server.closeAllConnections();
        for (const { response } of this.#requests.items()) response.destroy();
        cancel = this.#clock.after(closeRetryMs, () => {
          this.#http2?.destroy();
          closeAll();
        });
      };
      closeAll();
    });
  }

  #responsesDone(graceMs: number): Promise<void> {
    if (this.#requests.size === 0) return Promise.resolve();
    return new Promise((resolve) => {
      let cancel = this.#clock.after(graceMs, () => {
        if (this.#requests.items().some(({ response }) => response.headersSent))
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
  #setWriteDeadline(context: RequestContext): void {
    context.onFinish(
      this.#writeDeadlines.add(this.#clock, () => {
        context.disconnect();
      }),
    );
  }

  async #serve(context: RequestContext, handler: Handler, failures: FailureLog): Promise<void> {
    const { response } = context;
    const slot = this.#requests.add(context);
    context.onFinish(() => {
      this.#requests.delete(slot);
      if (this.#requests.size === 0) this.#onIdle?.();
    });
    try {
      const reply = await handler(context);
      const isOpenEnded = reply.type === 'relay' && isLongRunning(context.info);
      if (reply.type === 'stream' || isOpenEnded) this.#streams.add(response);
      else if (reply.type !== 'upgrade') this.#setWriteDeadline(context);
      await writeReply(context, reply, { maxWatchQueueBytes, maxUnreadMs: this.#writeTimeoutMs });
      // A watch that has started during the grace period would otherwise use all of it.
      if (this.#closing !== undefined && reply.type === 'stream') response.end();
    } catch (error) {
      if (response.destroyed) return;
      failures('response failed', error, context);
      context.disconnect();
    }
  }
}

function createHttpsServer(config: ListenerConfig): Server {
  const server = withPipelining(
    createServer({
      ...tlsOptionsOf(config.serving, config.clientCas),
      requestCert: true,
      // A client without a valid certificate may have a token, so authentication decides.
      rejectUnauthorized: false,
      maxHeaderSize: maxHeaderBytes,
      headersTimeout: headersTimeoutMs,
      requestTimeout: config.requestTimeoutMs + headersTimeoutMs,
      keepAliveTimeout: idleTimeoutMs,
      connectionsCheckingInterval: 5000,
      noDelay: true,
      // This skips the stream events of a request without a body.
      optimizeEmptyRequests: true,
      ALPNProtocols: [...(config.maxHttp2Streams > 0 ? ['h2'] : []), 'http/1.1'],
    }),
  );
  trustIntermediateCas(server);
  server.on('connection', enableTcpKeepalive);
  return server;
}
