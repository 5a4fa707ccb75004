// Serves the etcd gRPC API on a member's client URLs, with an optional HTTP handler on the same
// ports.
import type { IncomingMessage, ServerResponse } from 'node:http';
// Unlike the globals, these are not replaced by a test's fake timers.
import { clearTimeout, setTimeout } from 'node:timers';
import { systemClock } from '../../runtime/time/clock.ts';
import { createUnboundHttpServer } from '../../runtime/net/http1-pipelining.ts';
import type { Listeners } from '../../runtime/net/listen.ts';
import type { MemberApi } from '../member-api.ts';
import type { MethodHandler } from './handler-types.ts';
import { retryOnOldAuthRevision } from './caller-identity.ts';
import { GrpcServer } from './grpc-server.ts';
import { listen, type ListenerOptions } from './listener.ts';
import { EtcdMetrics } from './metrics.ts';
import { authService } from './services/auth-service.ts';
import { clusterService } from './services/cluster-service.ts';
import { healthService } from './services/health-service.ts';
import { kvService } from './services/kv-service.ts';
import { leaseService } from './services/lease-service.ts';
import { maintenanceService } from './services/maintenance-service.ts';
import { watchService } from './services/watch-service.ts';
import { createPlainHttp2Server, type HttpHandler } from './grpc-http-mux.ts';
import { defaultStallTimeoutMs } from '../../runtime/net/stalled-client.ts';
import { Memory } from '../../runtime/memory/memory.ts';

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
