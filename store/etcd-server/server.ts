// etcd's API on the client URLs of one member: gRPC for all services, and whatever HTTP handler is given beside it.
// Read handler-types.ts for the handlers, grpc-server.ts for how calls reach them, listener.ts for the ports.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { systemClock } from '../../runtime/clock.js';
import { givenServer } from '../../runtime/net/http1-pipelining.js';
import type { Listening } from '../../runtime/net/listen.js';
import type { StoreNode } from '../member-api.js';
import type { Served } from './handler-types.js';
import { againWithFreshCaller } from './caller-identity.js';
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
import { plainHttp2, type HttpHandler } from './grpc-http-mux.js';
import { unreadMsDefault } from './slow-reader-timeout.js';

export interface EtcdServerOptions extends Pick<
  ListenerOptions,
  'tls' | 'rejected' | 'clock' | 'connectionsMax'
> {
  /** As etcd's --listen-client-urls: http, https, unix; port 0 = any. */
  readonly listenClientUrls: readonly string[];
  /** Answers what is not gRPC, over HTTP/1 and HTTP/2; absent: 404. */
  readonly http?: HttpHandler;
  /** Methods beside etcd's core: election, lock. */
  readonly more?: readonly Served[];
  /** The member's: a stream that asked for it is cut after three of these without a leader. Default 1000. */
  readonly electionMs?: number;
  /** etcd's --max-request-bytes; a message may have 512 KiB more. Default 1.5 MiB. */
  readonly maxRequestBytes?: number;
  /** etcd's --max-concurrent-streams, of one connection. Default 2^32 - 1. */
  readonly concurrentStreamsMax?: number;
  /** etcd's --watch-progress-notify-interval. Default 10 minutes, at least 100 ms. */
  readonly watchProgressIntervalMs?: number;
  /** Who takes nothing of an answer for this long, or twice as long, is cut off. Default 60 s. */
  readonly unreadMs?: number;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** Told of failures that nobody foresaw: they are bugs. */
  readonly report?: (error: unknown) => void;
  /** Counted into; absent: a new one. */
  readonly metrics?: EtcdMetrics;
}

export interface EtcdServer {
  /** As given, with the ports that were taken. */
  readonly urls: readonly string[];
  readonly metrics: EtcdMetrics;
  /** Every method served, for who carries calls by other means. */
  readonly served: readonly Served[];
  /** Streams end with 'stopped', running calls have `graceMs` (default 1 s) to finish. Never rejects. */
  close(graceMs?: number): Promise<void>;
}

const progressIntervalMsMin = 100;
const overheadBytes = 512 * 1024;

/** What a member serves besides `more`. */
export function etcdServices(
  node: StoreNode,
  options: EtcdServerOptions,
  metrics: EtcdMetrics,
): readonly Served[] {
  const watchOptions = {
    clock: options.clock ?? systemClock,
    random: options.random,
    metrics,
    progressIntervalMs: Math.max(
      progressIntervalMsMin,
      options.watchProgressIntervalMs ?? 10 * 60_000,
    ),
    maxRequestBytes: requestBytesMaxOf(options),
  };
  return [
    ...kvService(node),
    ...watchService(node, watchOptions),
    ...leaseService(node),
    ...clusterService(node),
    ...maintenanceService(node),
    ...authService(node),
    ...healthService(),
    ...(options.more ?? []),
  ].map(againWithFreshCaller);
}

/** Errors: those of `listen`; then nothing is left open. */
export async function startEtcdServer(
  node: StoreNode,
  options: EtcdServerOptions,
): Promise<EtcdServer> {
  const metrics = options.metrics ?? new EtcdMetrics();
  const clock = options.clock ?? systemClock;
  const served = etcdServices(node, options, metrics);
  const { http = notFound } = options;
  const grpc = new GrpcServer(served, {
    node,
    clock,
    metrics,
    electionMs: options.electionMs ?? 1000,
    receiveBytesMax: requestBytesMaxOf(options) + overheadBytes,
    streamsMax: options.concurrentStreamsMax ?? 2 ** 32 - 1,
    unreadMs: options.unreadMs ?? unreadMsDefault,
    takesCommonName: options.tls?.clientCertAuth ?? false,
    plain: plainHttp2(http),
    report: options.report ?? (() => undefined),
  });
  const http1 = givenServer(http);
  let listening: Listening;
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
    listening.destroy();
    http1.close();
    await stopped;
  };
  return { urls: listening.urls, metrics, served, close };
}

export function requestBytesMaxOf({
  maxRequestBytes,
}: Pick<EtcdServerOptions, 'maxRequestBytes'>): number {
  return maxRequestBytes ?? 1.5 * 2 ** 20;
}

function notFound(_: IncomingMessage, response: ServerResponse): void {
  response.writeHead(404, { 'content-type': 'text/plain' }).end('404 page not found\n');
}
