// Assembles the etcd API for one member. Client URLs serve gRPC (including elections and locks),
// the JSON gateway, health and metrics. Metrics URLs serve only health and metrics. This module is
// loaded lazily, when URLs are served.
import { Http2ServerRequest } from 'node:http2';
import { clientSocketOf } from './etcd-server/authority-repair-stream.ts';
import { Gateway } from './etcd-server/http/gateway.ts';
import { httpHandler } from './etcd-server/http/handler.ts';
import { startHttpOnlyServer } from './etcd-server/http/metrics-server.ts';
import { EtcdMetrics } from './etcd-server/metrics.ts';
import {
  etcdServices,
  getMaxRequestBytes,
  startEtcdServer,
  type EtcdServer,
  type EtcdServerOptions,
} from './etcd-server/server.ts';
import { electionService } from './etcd-server/services/election-service.ts';
import { lockService } from './etcd-server/services/lock-service.ts';
import type { HttpHandler } from './etcd-server/grpc-http-mux.ts';
import { defaultStallTimeoutMs } from '../runtime/net/stalled-client.ts';
import { clusterVersion, etcdVersion } from './etcd-server/version.ts';
import { measureLoopDelay } from '../runtime/metrics/event-loop-monitor.ts';
import { metric, type MetricFamily } from '../runtime/metrics/metrics.ts';
import type { MemberApi } from './member-api.ts';
import { Memory } from '../runtime/memory/memory.ts';

export type { EtcdServer } from './etcd-server/server.ts';

export interface EtcdApiOptions extends Omit<
  EtcdServerOptions,
  'extraHandlers' | 'http' | 'metrics'
> {
  /** etcd --listen-metrics-urls: /metrics, /health and the like, without gRPC and the gateway. */
  readonly listenMetricsUrls?: readonly string[];
  /**
   * etcd --listen-client-http-urls: serves all non-gRPC requests here instead of on the client
   * URLs.
   */
  readonly listenHttpUrls?: readonly string[];
  /** etcd --enable-grpc-gateway; default true. */
  readonly hasGateway?: boolean;
  /** etcd --host-whitelist: allowed Host values on http URLs. Absent or `*` allows any host. */
  readonly hostWhitelist?: readonly string[];
}

export interface EtcdApi extends EtcdServer {
  /** The configured URLs, with the ports that were bound. */
  readonly metricsUrls: readonly string[];
  readonly httpUrls: readonly string[];
}

/** Bounds unauthenticated connections to the metrics URLs. A scraper needs only one or two. */
const maxMetricsConnections = 1000;

/**
 * Starts all listeners. If one fails, the others are closed.
 * @throws TypeError for an invalid URL, or a system error such as EADDRINUSE.
 */
export async function startEtcdApi(node: MemberApi, options: EtcdApiOptions): Promise<EtcdApi> {
  const counts = new EtcdMetrics();
  const serverOptions = {
    ...options,
    metrics: counts,
    memory: options.memory ?? new Memory(),
    extraHandlers: [...electionService(node), ...lockService(node)],
  };
  const { listenHttpUrls = [], listenMetricsUrls = [], report = () => undefined } = options;
  const delay = measureLoopDelay();
  const metrics = (): MetricFamily[] => [...collectMetrics(node, counts), ...delay.families()];
  const deps = { node, metrics, report };
  const pages = httpHandler(deps);
  const gateway = options.hasGateway !== false && createGateway(node, serverOptions);
  const all = restrictHosts(
    options.hostWhitelist,
    gateway ? httpHandler({ ...deps, gateway }) : pages,
  );
  const open: { close(graceMs?: number): Promise<void> }[] = [];
  const close = async (graceMs?: number): Promise<void> => {
    delay.stop();
    await Promise.all(open.map((server) => server.close(graceMs)));
  };
  try {
    const http = listenHttpUrls.length === 0 ? { http: all } : {};
    const server = await startEtcdServer(node, { ...serverOptions, ...http });
    open.push(server);
    const metricsOptions = { ...serverOptions, maxConnections: maxMetricsConnections };
    const metricsServer = await startHttpOnlyServer(listenMetricsUrls, pages, metricsOptions);
    open.push(metricsServer);
    const httpServer = await startHttpOnlyServer(listenHttpUrls, all, serverOptions);
    open.push(httpServer);
    return { ...server, metricsUrls: metricsServer.urls, httpUrls: httpServer.urls, close };
  } catch (error) {
    await close(0);
    throw error;
  }
}

function createGateway(
  node: MemberApi,
  options: EtcdServerOptions & { readonly metrics: EtcdMetrics; readonly memory: Memory },
): Gateway {
  const {
    report = () => undefined,
    maxConcurrentStreams = Infinity,
    slowReaderTimeoutMs = defaultStallTimeoutMs,
  } = options;
  return new Gateway(node, etcdServices(node, options, options.metrics), {
    maxRequestBytes: getMaxRequestBytes(options),
    maxCalls: maxConcurrentStreams,
    responses: options.memory.responses,
    slowReaderTimeoutMs,
    report,
  });
}

function collectMetrics(node: MemberApi, counts: EtcdMetrics): readonly MetricFamily[] {
  const version = (component: string, label: Readonly<Record<string, string>>): MetricFamily =>
    metric(
      'gauge',
      `etcd_${component}_version`,
      'Which version is running. 1 for the label with it.',
      1,
      label,
    );
  return [
    ...node.metrics(),
    ...counts.families(),
    version('server', { server_version: etcdVersion }),
    version('cluster', { cluster_version: clusterVersion.replace(/\.0$/, '') }),
  ];
}

/** Rejects unlisted Host headers, to protect against DNS rebinding. */
function restrictHosts(hosts: readonly string[] | undefined, handler: HttpHandler): HttpHandler {
  if (hosts === undefined || hosts.length === 0 || hosts.includes('*')) return handler;
  return (request, response) => {
    // HTTP/2 uses `:authority` instead of Host.
    const { host: hostHeader = request.headers[':authority'] ?? '' } = request.headers;
    const host = String(hostHeader).replace(/:\d+$/, '');
    const session = request instanceof Http2ServerRequest ? request.stream.session : undefined;
    const socket = session ? clientSocketOf(session.socket) : request.socket;
    if ('encrypted' in socket || hosts.includes(host)) handler(request, response);
    else response.writeHead(421, { 'Content-Type': 'text/plain' }).end('unknown Host\n');
  };
}
