// Assembles the HTTP handler: the filter chain, followed by resource and non-resource routes.
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import type { Aggregator } from '../../aggregator/aggregator.ts';
import type { Authenticator } from '../../../apiserver/auth/authentication/authenticator.ts';
import type { Authorizer } from '../../../apiserver/auth/authorization/authorizer.ts';
import type { Config } from '../../flags/config.ts';
import { gateStates } from '../../flags/feature-gates.ts';
import type { AuditLog } from '../../../apiserver/http/audit/audit-log.ts';
import type { RequestContext, Handler, Reply } from '../../../apiserver/http/request-context.ts';
import type { DocumentRequest } from '../../../apiserver/http/response/cached-document.ts';
import { Discovery, servedGroups } from '../../../apiserver/http/endpoints/discovery.ts';
import type { FlowController } from '../../../apiserver/http/flow-control/controller.ts';
import type { HealthChecks } from '../../../apiserver/http/endpoints/healthz.ts';
import { indentBytes, prefersPretty } from '../../../apiserver/http/response/json-body.ts';
import type { ProtobufRenderer } from '../../../apiserver/http/response/protobuf-response.ts';
import { noAggregatedVersions } from '../../../apiserver/http/proxy/aggregated-documents.ts';
import type { SubresourceProxyDeps } from '../../../apiserver/http/proxy/subresource-proxy.ts';
import { openApiDocuments } from './openapi-documents.ts';
import { rejectUnservedVersions } from './unserved-versions.ts';
import { jwksPath } from '../../../apiserver/http/endpoints/oidc-discovery.ts';
import { versionInfo } from '../../../apiserver/http/endpoints/version.ts';
import { CoreRoutes } from '../../../apiserver/http/endpoints/core-routes.ts';
import { createFilterChain, type TestHooks } from '../../../apiserver/http/filter-chain.ts';
import { rejectWriteToBackup } from '../../../apiserver/http/filters/time-travel.ts';
import type { FailureLog } from '../../../apiserver/http/filters/error-to-status.ts';
import type { IdentifyJoiner } from '../../../apiserver/http/filters/authenticate.ts';
import type { MetricsDeps } from '../../../apiserver/http/metrics/endpoint.ts';
import type { RequestMetrics } from '../../../apiserver/http/filters/request-metrics.ts';
import type { RequestInfo } from '../../../apiserver/http/filters/request-info.ts';
import { ResourceRoutes } from '../../../apiserver/http/endpoints/resource-routes.ts';
import type { ApiDeps } from '../../../apiserver/api-deps.ts';
import type { StoreRouteDeps } from '../../../apiserver/http/endpoints/store-routes.ts';
import type { Timeline } from '../../../apiserver/storage/revision-timeline.ts';
import type { Rest } from '../../../apiserver/rest/rest-request.ts';
import { createRecorderSource } from './console.ts';
import type { HistoricalApiCache } from '../time-travel/historical-api-cache.ts';
import type { KeyAgreement } from '../storage-backend/key-agreement.ts';
import type { Authenticators } from '../auth/authenticators.ts';
import type { MetricSource } from '../../../runtime/metrics/prometheus.ts';
import {
  prefixEnd,
  type KeyValueStore,
  type FaultInjector,
  type MemberApi,
  type Trace,
} from '../../../store/index.ts';
import { loadOnDemand } from '../../../runtime/process/file-descriptors.ts';

const loadDebugTrace = loadOnDemand(() => import('../../../console/debug-trace.ts'));
const loadPublicFlags = loadOnDemand(() => import('../../flags/public-flags.ts'));

export interface HandlerDeps extends StoreRouteDeps {
  readonly config: Config;
  readonly isBackup?: true;
  readonly keyAgreement?: Pick<KeyAgreement, 'problem'> | undefined;
  /** The API layer's dependencies, such as resources, storage and caches. */
  readonly deps: ApiDeps;
  readonly rest: Rest;
  /** Identifies the user of a request, from any kind of credential. */
  readonly authenticator: Authenticator;
  readonly identifyJoiner: IdentifyJoiner;
  readonly authorizer: Authorizer;
  /**
   * The JWT and webhook authenticators, which `authenticator` calls. The handler reads only their
   * metrics and the setting for anonymous requests.
   */
  readonly authenticators: Authenticators;
  readonly authorizationMetrics: () => readonly MetricSource[];
  readonly certificateMetrics: () => readonly MetricSource[];
  readonly timeline: Timeline;
  readonly auditLog: AuditLog | undefined;
  readonly metrics: RequestMetrics;
  readonly flowControl: FlowController;
  readonly protobuf: ProtobufRenderer;
  readonly proxy: SubresourceProxyDeps;
  readonly aggregator?: Aggregator | undefined;
  readonly health: HealthChecks;
  readonly failures: FailureLog;
  readonly onWarning: (text: string) => void;
  readonly trace: Trace;
  readonly testHooks: TestHooks;
  readonly faultInjector?: FaultInjector | undefined;
  readonly lifetime: { readonly signal: AbortSignal };
  /** This server's member of the embedded store, not a Node. Undefined with an external etcd. */
  readonly node: MemberApi | undefined;
  /** The raw store that /inspect exposes. Values are not decrypted. */
  readonly store: KeyValueStore;
  /** Returns `host:port`, which is known once the listener is bound. */
  readonly address: () => string;
}

export function createHandler(
  handlerDeps: HandlerDeps,
  historicalApis: HistoricalApiCache,
): Handler {
  const { constrainedImpersonation, requestTimeoutMs } = handlerDeps.config;
  const { anonymous } = handlerDeps.authenticators;
  const routes = createRoutes(handlerDeps);
  return createFilterChain(
    { ...handlerDeps, anonymous, constrainedImpersonation, requestTimeoutMs },
    (context) => {
      if (handlerDeps.isBackup) rejectWriteToBackup(context.info);
      return context.revision === undefined || isRevisionIndependent(context.info)
        ? routes(context)
        : historicalApis.handle(context, context.revision);
    },
  );
}

/**
 * Health, version and metrics describe the running server, so they ignore a historical revision.
 */
const isRevisionIndependent = ({ type, path }: RequestInfo): boolean =>
  type === 'path' && !/^\/(?:apis?|openapi|inspect)(?:\/|$)/.test(path);

/** Creates the routes that run after the filter chain. */
export function createRoutes(handlerDeps: HandlerDeps): Handler {
  const { deps: apiDeps, metrics, aggregator } = handlerDeps;
  const resourceRoutes = new ResourceRoutes(
    apiDeps.resources.served,
    handlerDeps.rest,
    {
      metrics,
      protobuf: handlerDeps.protobuf,
      proxy: handlerDeps.proxy,
      objectClock: apiDeps.simulation?.clock,
      trace: handlerDeps.trace,
      // If a webhook converts the resource, its watches are on the cache of the stored objects.
      cacheOf: (resource) => apiDeps.caches.for(resource.converter?.stored ?? resource),
    },
    handlerDeps.onWarning,
  );
  const pathRoutes = createPathRoutes(handlerDeps);
  const handleLocally = rejectUnservedVersions(
    handlerDeps.config.runtimeConfig,
    apiDeps.resources.served,
    (context) =>
      context.info.type === 'resource'
        ? resourceRoutes.handle(context, context.info)
        : pathRoutes.handle(context),
  );
  return aggregator === undefined
    ? handleLocally
    : (context) => aggregator.route(context, handleLocally);
}

function createPathRoutes(handlerDeps: HandlerDeps): CoreRoutes {
  const { config, deps: apiDeps, authorizer, timeline, health, address } = handlerDeps;
  const { release, types } = apiDeps;
  const resources = apiDeps.resources.served;
  let discovery: Discovery | undefined;
  const aggregated = handlerDeps.aggregator?.versions ?? noAggregatedVersions;
  const loadOpenApi = openApiDocuments(resources, types, release, aggregated);
  return new CoreRoutes({
    health,
    release,
    discovery: (context) => {
      discovery ??= new Discovery(resources, address(), aggregated);
      const { acceptEncoding, ...request } = documentRequest(context);
      // Pretty-printed responses are not compressed.
      const discoveryRequest = prefersPretty(context) ? request : { ...request, acceptEncoding };
      return prettyPrintIfRequested(context, discovery.serve(context.info.path, discoveryRequest));
    },
    app: {
      openapiV2: async (context) => (await loadOpenApi()).v2.answer(documentRequest(context)),
      openapiV3: async (context) => {
        const { v3 } = await loadOpenApi();
        return v3.answer(context.info.path, context.query.get('hash'), documentRequest(context));
      },
      openid: {
        issuer: () => apiDeps.accountTokens.rules.issuers[0] ?? '',
        jwksUrl: () => config.accountTokens.jwksUrl ?? `https://${address()}${jwksPath}`,
        keys: () => apiDeps.accountTokens.keys.all,
      },
      metrics: metricsDeps(handlerDeps),
      publicFlags: async () => (await loadPublicFlags()).describePublicFlags(config.flagValues),
      debugTrace: async (context) => {
        const { debugTrace } = await loadDebugTrace();
        return debugTrace(
          context,
          createRecorderSource(config, { ...handlerDeps, clock: apiDeps.clock }),
        );
      },
      consoleLink: () => handlerDeps.testHooks.consoleLink?.(),
      // The /inspect and /debug routes use these to authorize requests and to read history.
      changes: { deps: apiDeps, authorizer, timeline },
      flowControl: handlerDeps.flowControl,
      store: handlerDeps.store,
      member: handlerDeps.node,
      discloseCa: handlerDeps.discloseCa,
      authorizeRecoveryKey: handlerDeps.authorizeRecoveryKey,
      createJoinToken: handlerDeps.createJoinToken,
      keys: handlerDeps.keys,
      keyRoot: apiDeps.layout.root,
      apiPaths: () => apiPathsOf(servedGroups(resources, aggregated())),
    },
  });
}

const apiPathsOf = (groups: ReturnType<typeof servedGroups>): string[] =>
  groups.flatMap(({ name, versions }) =>
    name === ''
      ? versions.map((version) => `/api/${version}`)
      : [`/apis/${name}`, ...versions.map((version) => `/apis/${name}/${version}`)],
  );

function metricsDeps(handlerDeps: HandlerDeps): MetricsDeps {
  const { deps: apiDeps } = handlerDeps;
  const { release } = apiDeps;
  return {
    requests: handlerDeps.metrics,
    flowControl: handlerDeps.flowControl,
    store: apiDeps.store,
    storedObjects: () => countObjects(apiDeps),
    auditLog: handlerDeps.auditLog,
    undecryptableObjects: () => apiDeps.caches.countUndecryptable(),
    hasKeyConflict: () => handlerDeps.keyAgreement?.problem !== undefined,
    isKeysCommandRunning: () => handlerDeps.keys?.isRunning === true,
    authMetrics: () => [
      ...handlerDeps.authenticators.metrics(),
      ...handlerDeps.authorizationMetrics(),
      ...handlerDeps.certificateMetrics(),
    ],
    version: versionInfo(release),
    featureGates: () => gateStates(release),
    node: handlerDeps.node,
    lifetime: handlerDeps.lifetime.signal,
  };
}

const documentRequest = (context: RequestContext): DocumentRequest => ({
  accept: context.request.headers.accept,
  ifNoneMatch: context.request.headers['if-none-match'],
  acceptEncoding: context.request.headers['accept-encoding'],
});

function prettyPrintIfRequested(
  context: RequestContext,
  reply: Reply | undefined,
): Reply | undefined {
  if (reply?.type !== 'bytes' || reply.code !== 200 || !prefersPretty(context)) return reply;
  if (!reply.contentType.startsWith('application/json')) return reply;
  return { ...reply, body: indentBytes(reply.body) };
}

/** Counts the stored objects of each resource, for /metrics. */
async function countObjects({
  resources,
  layout,
  store,
}: Pick<ApiDeps, 'resources' | 'layout' | 'store'>): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  for (const resource of resources.served.all()) {
    const name = resource.group === '' ? resource.plural : `${resource.plural}.${resource.group}`;
    if (resource.virtual || counts.has(name)) continue;
    const key = encodeUtf8(layout.prefix(resource));
    const { count } = await store.range({ key, end: prefixEnd(key), countOnly: true });
    counts.set(name, count);
  }
  return counts;
}
