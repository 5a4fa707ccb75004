// Routes for the non-resource endpoints that are not needed at startup: the path index, metrics,
// OpenAPI and store inspection. Their modules load shortly after startup, or on the first request
// if that comes earlier.
import type { RequestContext, Reply } from '../request-context.js';
import { authorizationError } from '../../auth/authorization/authorizer.js';
import { isAdministrator } from '../../auth/authorization/impersonation.js';
import { objectHistoryReply, type ObjectHistoryDeps } from './object-history.js';
import { dumpReply } from '../flow-control/debug-dump.js';
import type { FlowController } from '../flow-control/controller.js';
import { inspectReply } from './inspect.js';
import { revisionAtTimeReply } from './revision-at-time.js';
import { createMetricsHandler, type MetricsDeps } from '../metrics/endpoint.js';
import { jsonReply } from '../response/json-body.js';
import { notFoundReply } from '../response/util.js';
import {
  oidcConfigurationReply,
  jwksPath,
  jwksReply,
  type OidcDiscoveryDeps,
} from './oidc-discovery.js';
import { methodNotAllowedError } from './resource-routes.js';
import type { KeyValueStore } from '../../../store/index.js';

export type NonResourceHandler = (context: RequestContext) => Promise<Reply>;
type RouteHandler = (context: RequestContext) => Reply | Promise<Reply>;

export interface NonResourceDeps {
  readonly openapiV2: (context: RequestContext) => Reply | Promise<Reply>;
  readonly openapiV3: (context: RequestContext) => Reply | undefined | Promise<Reply | undefined>;
  readonly openid: OidcDiscoveryDeps;
  readonly metrics: MetricsDeps;
  /** Records the next few seconds and returns the trace as a file. */
  readonly debugTrace: (context: RequestContext) => Promise<Reply>;
  readonly changes: ObjectHistoryDeps;
  readonly fairness: FlowController;
  readonly store: KeyValueStore;
  /** The storage prefix of the API's keys. */
  readonly keyRoot: string;
  /** Returns the paths of all groups and group versions, for the index at `/`. */
  readonly apiPaths: () => readonly string[];
}

export function createNonResourceRoutes(deps: NonResourceDeps): NonResourceHandler {
  const routes = Object.entries(routeTable).map(([path, createHandler]) => ({
    path,
    handler: createHandler(deps),
  }));
  return async (context) => {
    const path = trimTrailingSlash(context.info.path);
    const route = routes.find((candidate) => matchesRoute(path, candidate.path));
    if (route === undefined) return notFoundReply();
    if (context.info.verb !== 'get' && context.info.verb !== 'head') throw methodNotAllowedError();
    return route.handler(context);
  };
}

const wildcardSuffix = '/*';

/** Ignores a trailing slash. */
const trimTrailingSlash = (path: string): string =>
  path.length > 1 && path.endsWith('/') ? path.slice(0, -1) : path;

function matchesRoute(path: string, route: string): boolean {
  if (!route.endsWith(wildcardSuffix)) return path === route;
  const base = route.slice(0, -wildcardSuffix.length);
  return path === base || path.startsWith(`${base}/`);
}

/** The route table, which also feeds the path index. */
const routeTable: Readonly<Record<string, (deps: NonResourceDeps) => RouteHandler>> = {
  '/': (deps) => (context) => pathList(context, deps),
  '/.well-known/openid-configuration':
    ({ openid }) =>
    (context) =>
      oidcConfigurationReply(context, openid),
  [jwksPath]:
    ({ openid }) =>
    (context) =>
      jwksReply(context, openid),
  '/debug/api_priority_and_fairness/*':
    ({ fairness }) =>
    (context) =>
      dumpReply(context, fairness) ?? notFoundReply(),
  '/debug/trace':
    ({ debugTrace, changes }) =>
    async (context) => {
      const { user, info } = context;
      if (await isAdministrator(changes.authorizer, user)) return debugTrace(context);
      const attributes = { user, verb: info.verb, resource: undefined, path: info.path };
      throw authorizationError(attributes, {
        reason: "only administrators can trace other users' requests",
      });
    },
  '/inspect/v1/keys':
    ({ store, keyRoot, changes }) =>
    (context) =>
      inspectReply(context, { store, apiStore: changes.deps.store, keyRoot }, changes.authorizer),
  '/inspect/v1/changes':
    ({ changes }) =>
    (context) =>
      objectHistoryReply(context, changes),
  '/inspect/v1/moment':
    ({ changes: { deps, timeline } }) =>
    (context) =>
      revisionAtTimeReply(context, { store: deps.store, timeline }),
  '/metrics': ({ metrics }) => createMetricsHandler(metrics),
  '/openapi/v2': ({ openapiV2 }) => openapiV2,
  '/openapi/v3/*':
    ({ openapiV3 }) =>
    async (context) =>
      (await openapiV3(context)) ?? notFoundReply(),
};

/** Paths that the core routes serve. */
const corePaths = ['/api', '/apis', '/healthz', '/livez', '/readyz', '/version'];

/**
 * Serves the path index, like kube-apiserver. It is not included in 404 responses, which users
 * without access to the index could read.
 */
function pathList(context: RequestContext, { apiPaths }: NonResourceDeps): Reply {
  const [, ...named] = Object.keys(routeTable).map((path) => path.replace(wildcardSuffix, ''));
  const paths = new Set([...corePaths, ...apiPaths(), ...named]);
  return jsonReply(context, { paths: [...paths].sort() });
}
