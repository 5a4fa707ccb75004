// etcd's whole API over one member, put together: on the client URLs gRPC with elections and locks, the JSON gateway and
// the pages about the member; those pages alone on the metrics URLs. Loaded when URLs are served, and not before: see
// index.ts.
import { Gateway } from './etcd-server/http/gateway.js';
import { httpHandler } from './etcd-server/http/handler.js';
import { startPagesServer } from './etcd-server/http/metrics-server.js';
import { processMetrics } from '../runtime/process-metrics.js';
import { EtcdMetrics } from './etcd-server/metrics.js';
import {
  etcdServices,
  requestBytesMaxOf,
  startEtcdServer,
  type EtcdServer,
  type EtcdServerOptions,
} from './etcd-server/server.js';
import { electionService } from './etcd-server/services/election-service.js';
import { lockService } from './etcd-server/services/lock-service.js';
import type { HttpHandler } from './etcd-server/grpc-http-mux.js';
import { unreadMsDefault } from './etcd-server/slow-reader-timeout.js';
import { clusterVersion, etcdVersion } from './etcd-server/version.js';
import { measureLoopDelay } from '../runtime/event-loop-monitor.js';
import { familyOf, metric, type MetricFamily } from '../runtime/metrics.js';
import type { StoreNode } from './member-api.js';

export type { EtcdServer } from './etcd-server/server.js';

export interface EtcdApiOptions extends Omit<EtcdServerOptions, 'more' | 'http' | 'metrics'> {
  /** etcd --listen-metrics-urls: /metrics, /health and the like, without gRPC and the gateway. */
  readonly listenMetricsUrls?: readonly string[];
  /** etcd --listen-client-http-urls: all but gRPC is served here, and not on the client URLs any more. */
  readonly listenHttpUrls?: readonly string[];
  /** etcd --enable-grpc-gateway; default true. */
  readonly hasGateway?: boolean;
  /** etcd --host-whitelist: what Host may name on http URLs; absent or with `*`: anything. */
  readonly hostWhitelist?: readonly string[];
}

export interface EtcdApi extends EtcdServer {
  /** As given, with the ports that were taken. */
  readonly metricsUrls: readonly string[];
  readonly httpUrls: readonly string[];
}

/** A monitor has one or two connections; this is far more, and bounds what strangers take. */
const monitorsMax = 1000;

/** Errors: those of listenTo: TypeError for a URL, or what the system says (EADDRINUSE); then nothing is left open. */
export async function startEtcdApi(node: StoreNode, options: EtcdApiOptions): Promise<EtcdApi> {
  const counts = new EtcdMetrics();
  const serverOptions = {
    ...options,
    metrics: counts,
    more: [...electionService(node), ...lockService(node)],
  };
  const { listenHttpUrls = [], listenMetricsUrls = [], report = () => undefined } = options;
  const delay = measureLoopDelay();
  const metrics = (): MetricFamily[] => [...metricsOf(node, counts), ...delay.families()];
  const parts = { node, metrics, report };
  const pages = httpHandler(parts);
  const gateway = options.hasGateway !== false && gatewayOf(node, serverOptions);
  const all = onlyHosts(
    options.hostWhitelist,
    gateway ? httpHandler({ ...parts, gateway }) : pages,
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
    const forMonitors = { ...serverOptions, connectionsMax: monitorsMax };
    const metricsServer = await startPagesServer(listenMetricsUrls, pages, forMonitors);
    open.push(metricsServer);
    const httpServer = await startPagesServer(listenHttpUrls, all, serverOptions);
    open.push(httpServer);
    return { ...server, metricsUrls: metricsServer.urls, httpUrls: httpServer.urls, close };
  } catch (error) {
    await close(0);
    throw error;
  }
}

function gatewayOf(
  node: StoreNode,
  options: EtcdServerOptions & { readonly metrics: EtcdMetrics },
): Gateway {
  const {
    report = () => undefined,
    concurrentStreamsMax = Infinity,
    unreadMs = unreadMsDefault,
  } = options;
  return new Gateway(node, etcdServices(node, options, options.metrics), {
    maxRequestBytes: requestBytesMaxOf(options),
    callsMax: concurrentStreamsMax,
    unreadMs,
    report,
  });
}

function metricsOf(node: StoreNode, counts: EtcdMetrics): readonly MetricFamily[] {
  const version = (whose: string, label: Readonly<Record<string, string>>): MetricFamily =>
    metric(
      'gauge',
      `etcd_${whose}_version`,
      'Which version is running. 1 for the label with it.',
      1,
      label,
    );
  return [
    ...node.metrics(),
    ...counts.samples().map(familyOf),
    ...processMetrics(),
    version('server', { server_version: etcdVersion }),
    version('cluster', { cluster_version: clusterVersion.replace(/\.0$/, '') }),
  ];
}

/** A web page of somewhere else cannot talk to this server by giving its own name this server's address (DNS rebinding). */
function onlyHosts(hosts: readonly string[] | undefined, handler: HttpHandler): HttpHandler {
  if (hosts === undefined || hosts.length === 0 || hosts.includes('*')) return handler;
  return (request, response) => {
    // HTTP/2 names it elsewhere.
    const { host: named = request.headers[':authority'] ?? '' } = request.headers;
    const host = String(named).replace(/:\d+$/, '');
    if ('encrypted' in request.socket || hosts.includes(host)) handler(request, response);
    else response.writeHead(421, { 'Content-Type': 'text/plain' }).end('unknown Host\n');
  };
}
