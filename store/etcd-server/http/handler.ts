// Routes non-gRPC requests to the JSON gateway, the health endpoints and /metrics. The
// --listen-metrics-urls use the same handler without the gateway.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { MetricFamily } from '../../../runtime/metrics/metrics.ts';
import type { MemberApi } from '../../member-api.ts';
import type { HttpHandler } from '../grpc-http-mux.ts';
import type { Gateway } from './gateway.ts';
import { abandonRequestBody, isDisconnected } from './http-status.ts';
import { isStatusPage, statusPage, type Page } from './health-endpoints.ts';
import { loadOnDemand } from '../../../runtime/process/file-descriptors.ts';

const loadPrometheus = loadOnDemand(() => import('../../../runtime/metrics/prometheus.ts'));

export interface HttpHandlerDeps {
  readonly node: MemberApi;
  readonly metrics: () => readonly MetricFamily[];
  /** If absent, only health and metrics are served. */
  readonly gateway?: Gateway;
  /** Called with unexpected errors. */
  readonly report: (error: unknown) => void;
}

export function httpHandler(deps: HttpHandlerDeps): HttpHandler {
  return (request, response) => {
    const { path, query } = splitUrl(request);
    if (deps.gateway?.handle(request, response, path)) return;
    renderPage(deps, request.method ?? '', path, query).then(
      (page) => {
        sendPage(response, page);
      },
      (error: unknown) => {
        deps.report(error);
        sendPage(response, { status: 500, type: 'text/plain', body: 'internal error\n' });
      },
    );
  };
}

const plainText = 'text/plain; charset=utf-8';
const notFound: Page = { status: 404, type: plainText, body: '404 page not found\n' };
const notAllowed: Page = { status: 405, type: plainText, body: 'Method Not Allowed\n' };

async function renderPage(
  { node, metrics }: HttpHandlerDeps,
  method: string,
  path: string,
  query: URLSearchParams,
): Promise<Page> {
  const isMetrics = path === '/metrics';
  if (!isMetrics && !isStatusPage(path)) return notFound;
  if (method !== 'GET' && method !== 'HEAD') return notAllowed;
  return isMetrics ? metricsPage(metrics()) : statusPage(node, path, query);
}

async function metricsPage(families: readonly MetricFamily[]): Promise<Page> {
  const { etcdFileMetrics, formatMetrics, metricsContentType, processMetrics } =
    await loadPrometheus();
  const body = await formatMetrics([
    ...families,
    ...processMetrics(),
    ...(await etcdFileMetrics()),
  ]);
  return { status: 200, type: metricsContentType, body };
}

function sendPage(response: ServerResponse, { status, type, body }: Page): void {
  if (isDisconnected(response)) return;
  abandonRequestBody(response);
  if (status === notAllowed.status) response.setHeader('Allow', 'GET');
  response.setHeader('X-Content-Type-Options', 'nosniff');
  response.setHeader('Content-Type', type);
  response.statusCode = status;
  response.end(response.req.method === 'HEAD' ? undefined : body);
}

/** Splits the URL without validating it. A malformed URL matches no route. */
function splitUrl({ url = '' }: IncomingMessage): { path: string; query: URLSearchParams } {
  const [path = '', query = ''] = url.split('?', 2);
  return { path, query: new URLSearchParams(query) };
}
