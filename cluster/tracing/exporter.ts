// Exports request traces to an OTLP collector over gRPC. This module loads the OpenTelemetry
// packages, so it is imported only if --tracing-config-file is set. Sampling and trace context
// propagation follow kube-apiserver.
import { credentials } from '@grpc/grpc-js';
import {
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
  TraceFlags,
  type Context,
  type SpanContext,
  type Tracer,
} from '@opentelemetry/api';
import { TraceState } from '@opentelemetry/core';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-grpc';
import {
  detectResources,
  resourceAttributesEnvDetector,
  serviceNameEnvDetector,
  resourceFromAttributes,
} from '@opentelemetry/resources';
import { BatchSpanProcessor, TracerProvider, type SpanExporter } from '@opentelemetry/sdk-trace';
import { RequestSpanCollector, type RequestTrace } from '../../console/request-spans.ts';
import { Recorder, type RecorderSource } from '../../console/recorder.ts';
import { hostAndPort } from '../../runtime/net/host-and-port.ts';
import { chooseProxy } from '../../runtime/net/proxy.ts';
import { spanNameForRoute } from './route.ts';
import type { TracingConfig } from './tracing-config.ts';

export interface SpanExport {
  /** Flushes the remaining spans, if the collector is reachable. */
  close(): Promise<void>;
}

interface SpanExportDeps {
  readonly recorderSource: RecorderSource;
  readonly config: TracingConfig;
  /** Returns a uniformly distributed number in [0, 1). */
  readonly random: () => number;
  /** Called for the first failure in a series of failed exports. */
  readonly onExportError: (error: unknown) => void;
}

/** Starts recording requests and exporting their spans. */
export function exportSpans({
  recorderSource,
  config,
  random,
  onExportError,
}: SpanExportDeps): SpanExport {
  const { endpoint, samplingRate } = config;
  if (!endpoint.startsWith('unix:')) applyProxyRule(endpoint);
  const exporter = new OTLPTraceExporter({
    url: endpoint.startsWith('unix:') ? endpoint : `http://${endpoint}`,
    credentials: credentials.createInsecure(),
  });
  const detectors = [resourceAttributesEnvDetector, serviceNameEnvDetector];
  const provider = new TracerProvider({
    resource: detectResources({ detectors }).merge(
      resourceFromAttributes({
        'service.name': 'apiserver',
        'service.instance.id': recorderSource.name,
      }),
    ),
    spanProcessors: [
      new BatchSpanProcessor({ exporter: withErrorReporting(exporter, onExportError) }),
    ],
  });
  const tracer = provider.getTracer('frontdesk');
  /** The IDs of requests that were selected by random sampling. */
  const sampledIds = new Set<string>();
  const collector = new RequestSpanCollector((requestTrace) => {
    const isRandomlySampled = sampledIds.delete(requestTrace.request.id);
    const { trace: client } = requestTrace;
    if (client?.isParent === true ? client.isSampled : isRandomlySampled)
      toSpans(tracer, requestTrace);
  });
  const recorder = new Recorder(
    recorderSource,
    (events) => {
      for (const event of events) collector.handleEvent(event);
    },
    ({ id, parent }) => {
      const isRandomlySampled = random() < samplingRate;
      if (isRandomlySampled) sampledIds.add(id);
      return isRandomlySampled || parent?.isSampled === true;
    },
  );
  return {
    async close() {
      recorder.stop();
      await provider.shutdown();
    },
  };
}

/**
 * grpc-js has its own reading of the proxy variables, which does not exempt loopback, and the
 * exporter takes no channel options. These two variables take precedence over the general ones.
 * Like grpc-go, this uses HTTPS_PROXY although the connection has no TLS.
 */
function applyProxyRule(endpoint: string): void {
  const url = new URL(`https://${endpoint}`);
  const proxy = chooseProxy(url);
  if (proxy !== undefined) process.env['grpc_proxy'] = proxy.href;
  process.env['no_grpc_proxy'] = proxy ? 'no-host.invalid' : hostAndPort(url.href).host;
}

/** Wraps an exporter to report failures. Consecutive failures are reported once. */
function withErrorReporting(
  exporter: SpanExporter,
  onExportError: (error: unknown) => void,
): SpanExporter {
  let isFailing = false;
  return {
    export(spans, done) {
      exporter.export(spans, (result) => {
        const hasFailed = result.error !== undefined;
        if (hasFailed && !isFailing) onExportError(result.error);
        isFailing = hasFailed;
        done(result);
      });
    },
    shutdown: () => exporter.shutdown(),
    forceFlush: async () => exporter.forceFlush?.(),
  };
}

/** Creates a span for the request and a child span for each of its steps. */
function toSpans(tracer: Tracer, requestTrace: RequestTrace): void {
  const { request, steps, endMs, code = 0, message } = requestTrace;
  const client = clientSpanContext(requestTrace);
  const isParent = requestTrace.trace?.isParent === true;
  const context = client && isParent ? trace.setSpanContext(ROOT_CONTEXT, client) : ROOT_CONTEXT;
  const options = {
    kind: SpanKind.SERVER,
    startTime: request.at,
    attributes: spanAttributes(requestTrace),
    ...(client && !isParent && { links: [{ context: client }] }),
  };
  const span = tracer.startSpan(spanNameForRoute(request), options, context);
  if (code >= 500)
    span.setStatus({ code: SpanStatusCode.ERROR, ...(message !== undefined && { message }) });
  const childContext: Context = trace.setSpan(context, span);
  for (const { name, fromMs, toMs } of steps)
    tracer.startSpan(name, { startTime: fromMs }, childContext).end(toMs);
  span.end(endMs);
}

function clientSpanContext({ trace: client }: RequestTrace): SpanContext | undefined {
  if (client === undefined) return undefined;
  const { traceId, spanId, isSampled, state } = client;
  return {
    traceId,
    spanId,
    isRemote: true,
    traceFlags: isSampled ? TraceFlags.SAMPLED : TraceFlags.NONE,
    ...(state !== '' && { traceState: new TraceState(state) }),
  };
}

/**
 * Attribute names follow the OpenTelemetry semantic conventions where those define one. `audit-id`
 * is kube-apiserver's name.
 */
function spanAttributes({
  request,
  user,
  code,
  key,
  revision,
}: RequestTrace): Record<string, string | number> {
  const [path = '', query] = request.path.split(/\?(.*)/s);
  return {
    'http.request.method': request.method,
    'url.path': path,
    ...(query !== undefined && { 'url.query': query }),
    'user_agent.original': request.agent,
    'audit-id': request.id,
    ...(user !== undefined && { 'user.name': user }),
    ...(code !== undefined && { 'http.response.status_code': code }),
    ...(key !== undefined && { 'frontdesk.key': key }),
    ...(revision !== undefined && { 'frontdesk.revision': revision }),
  };
}
