// Serves the etcd gRPC API on a member's client URLs, with an optional HTTP handler on the same
// ports.
import type { IncomingMessage, ServerResponse } from 'node:http';
// Unlike the globals, these are not replaced by a test's fake timers.
import { clearTimeout, setTimeout } from 'node:timers';
import { systemClock } from '../../runtime/time/clock.js';
import { createUnboundHttpServer } from '../../runtime/net/http1-pipelining.js';
import type { Listeners } from '../../runtime/net/listen.js';
import type { MemberApi } from '../member-api.js';
import type { MethodHandler } from './handler-types.js';
import { retryOnOldAuthRevision } from './caller-identity.js';
import { GrpcServer } from './grpc-server.js';
import { listen, type ListenerOptions } from './listener.js';
import { EtcdMetrics } from './metrics.js';
import { authService } from './services/auth-service.js';
import { clusterService } from './services/cluster-service.js';
import { healthService } from './services/health-service.js';
import { kvService } from './services/kv-service.js';
import { leaseService } from './services/lease-service.js';
import { maintenanceService } from './services/maintenance-service.js';
import { watchService } from './services/watch-service.js';
import { createPlainHttp2Server, type HttpHandler } from './grpc-http-mux.js';
import { defaultStallTimeoutMs } from '../../runtime/net/stalled-client.js';
import { Memory } from '../../runtime/memory/memory.js';

export interface EtcdServerOptions extends Pick<
  ListenerOptions,
  'tls' | 'rejected' | 'clock' | 'maxConnections'
> {
  /** etcd's --listen-client-urls (http, https or unix). Port 0 selects a free port. */
  readonly listenClientUrls: readonly string[];
  /** Serves non-gRPC requests over HTTP/1 and HTTP/2. The default responds with 404. */
  readonly http?: HttpHandler;
  /** Additional methods, such as the election and lock services. */
  readonly extraHandlers?: readonly MethodHandler[];
  /**
   * The election timeout. `hasleader` streams end after three timeouts without a leader. Default
   * 1000.
   */
  readonly electionMs?: number;
  /** etcd's --max-request-bytes. A gRPC message may be 512 KiB larger. Default 1.5 MiB. */
  readonly maxRequestBytes?: number;
  /** etcd's --max-concurrent-streams, per connection. Default 2^32 - 1. */
  readonly maxConcurrentStreams?: number;
  /** etcd's --watch-progress-notify-interval. Default 10 minutes, at least 100 ms. */
  readonly watchProgressIntervalMs?: number;
  /**
   * A response is aborted after one to two times this long without the client reading. Default 60
   * s.
   */
  readonly slowReaderTimeoutMs?: number;
  /** Returns a uniformly distributed number in [0, 1). */
  readonly random: () => number;
  /** Called with unexpected errors, which indicate bugs. */
  readonly report?: (error: unknown) => void;
  /** The counters to update. By default, the server creates its own. */
  readonly metrics?: EtcdMetrics;
  /** Its budgets limit the watches and the responses. By default, watches have no limit. */
  readonly memory?: Memory;
}

export interface EtcdServer {
  /** The configured URLs, with the ports that were bound. */
  readonly urls: readonly string[];
  readonly metrics: EtcdMetrics;
  /** All method handlers, for use by other transports. */
  readonly handlers: readonly MethodHandler[];
  /** Ends streams with `stopped` and gives running calls `graceMs` (default 1 s). Never rejects. */
  close(graceMs?: number): Promise<void>;
}

const minProgressIntervalMs = 100;
const lingerMs = 100;
const overheadBytes = 512 * 1024;

/** Returns the handlers of etcd's core services and of `options.extraHandlers`. */
export function etcdServices(
  node: MemberApi,
  options: EtcdServerOptions,
  metrics: EtcdMetrics,
): readonly MethodHandler[] {
  const { memory = new Memory() } = options;
  const watchOptions = {
    clock: options.clock ?? systemClock,
    random: options.random,
    metrics,
    budget: memory.watches,
    progressIntervalMs: Math.max(
      minProgressIntervalMs,
      options.watchProgressIntervalMs ?? 10 * 60_000,
    ),
    maxRequestBytes: getMaxRequestBytes(options),
  };
  return [
    ...kvService(node, memory),
    ...watchService(node, watchOptions),
    ...leaseService(node),
    ...clusterService(node),
    ...maintenanceService(node),
    ...authService(node),
    ...healthService(),
    ...(options.extraHandlers ?? []),
  ].map(retryOnOldAuthRevision);
}

/** Starts the server. If a listener fails, it closes everything and rethrows the error. */
export async function startEtcdServer(
  node: MemberApi,
  options: EtcdServerOptions,
): Promise<EtcdServer> {
  const metrics = options.metrics ?? new EtcdMetrics();
  const clock = options.clock ?? systemClock;
  const { memory = new Memory() } = options;
  const handlers = etcdServices(node, { ...options, memory }, metrics);
  const { http = notFound } = options;
  const grpc = new GrpcServer(handlers, {
    node,
    clock,
    metrics,
    responses: memory.responses,
    electionMs: options.electionMs ?? 1000,
    maxReceiveBytes: getMaxRequestBytes(options) + overheadBytes,
    maxStreams: options.maxConcurrentStreams ?? 2 ** 32 - 1,
    slowReaderTimeoutMs: options.slowReaderTimeoutMs ?? defaultStallTimeoutMs,
    usesCommonName: options.tls?.clientCertAuth ?? false,
    plain: createPlainHttp2Server(http),
    report: options.report ?? (() => undefined),
  });
  const http1 = createUnboundHttpServer(http);
  let listening: Listeners;
  try {
    listening = await listen(options.listenClientUrls, {
      ...options,
      metrics,
      http1: (socket) => http1.emit('connection', socket),
      http2: (socket) => {
        grpc.accept(socket);
      },
    });
  } catch (error) {
    http1.close();
    await grpc.close(0);
    throw error;
  }
  const close = async (graceMs = 1000): Promise<void> => {
    const stopped = listening.stop();
    await grpc.close(graceMs);
    // Destroying a socket resets the connection, and the client then loses the final status of its
    // streams. Most clients close first if they get a moment.
    // oxlint-disable-next-line frontdesk/deterministic -- Shutdown must not depend on a test clock.
    const timer = setTimeout(
      () => {
        listening.destroy();
      },
      Math.min(graceMs, lingerMs),
    );
    http1.close();
    await stopped;
    clearTimeout(timer);
  };
  return { urls: listening.urls, metrics, handlers, close };
}

export function getMaxRequestBytes({
  maxRequestBytes,
}: Pick<EtcdServerOptions, 'maxRequestBytes'>): number {
  return maxRequestBytes ?? 1.5 * 2 ** 20;
}

function notFound(_: IncomingMessage, response: ServerResponse): void {
  response.writeHead(404, { 'content-type': 'text/plain' }).end('404 page not found\n');
}
