// The Express router for the non-resource endpoints that clients do not need at startup: the path
// index, metrics, z-pages, OpenAPI, OIDC discovery, debugging, and the store's inspection and
// operation. It loads on first use.
import express, { type Request, type Response } from 'express';
import type { RequestContext, Reply } from '../request-context.ts';
import { authorizationError } from '../../auth/authorization/authorizer.ts';
import { isAdministrator } from '../../auth/authorization/impersonation.ts';
import {
  objectHistoryReply,
  type ObjectHistoryDeps,
  revisionAtTimeReply,
} from './object-history.ts';
import { snapshotPath } from '../filters/request-info.ts';
import { dumpReply } from '../flow-control/debug-dump.ts';
import type { FlowController } from '../flow-control/controller.ts';
import { inspectReply } from './inspect.ts';
import { keyRoutes } from './key-routes.ts';
import { storeRoutes, type StoreRoute, type StoreRouteDeps } from './store-routes.ts';
import type { MetricsDeps } from '../metrics/endpoint.ts';
import { jsonReply } from '../response/json-body.ts';
import { notFoundReply } from '../response/util.ts';
import {
  oidcConfigurationReply,
  jwksPath,
  jwksReply,
  type OidcDiscoveryDeps,
} from './oidc-discovery.ts';
import { ApiError, badRequest } from '../../apimachinery/api-error.ts';
import { methodNotAllowedError } from './resource-routes.ts';
import type { KeyValueStore, MemberApi } from '../../../store/index.ts';
import { loadOnDemand } from '../../../runtime/process/file-descriptors.ts';
import type { Release } from '../../releases/release.ts';
import type { CheckResultsByKey } from './healthz.ts';

const loadSlis = loadOnDemand(() => import('../metrics/slis.ts'));
const loadZPages = loadOnDemand(() => import('./z-pages.ts'));

export type NonResourceHandler = (context: RequestContext) => Promise<Reply>;
type RouteHandler = (context: RequestContext) => Reply | Promise<Reply>;

export interface NonResourceDeps extends StoreRouteDeps {
  readonly openapiV2: (context: RequestContext) => Reply | Promise<Reply>;
  readonly openapiV3: (context: RequestContext) => Reply | undefined | Promise<Reply | undefined>;
  readonly openid: OidcDiscoveryDeps;
  readonly metrics: MetricsDeps;
  readonly release: Release;
  readonly checkResults: CheckResultsByKey;
  /** Returns the value of each flag, without its secrets. */
  readonly publicFlags: () => Promise<Readonly<Record<string, string>>>;
  /** Records the next few seconds and returns the trace as a file. */
  readonly debugTrace: (context: RequestContext) => Promise<Reply>;
  /** Returns a new single-use link, or undefined if the server has no console. */
  readonly consoleLink: () => Promise<string> | undefined;
  readonly changes: ObjectHistoryDeps;
  readonly flowControl: FlowController;
  readonly store: KeyValueStore;
  /** Undefined unless the store is embedded. */
  readonly member: MemberApi | undefined;
  /** The storage prefix of the API's keys. */
  readonly keyRoot: string;
  /** Returns the paths of all groups and group versions, for the index at `/`. */
  readonly apiPaths: () => readonly string[];
}

/**
 * The router gets stand-ins for the request and the response, because Express supports only
 * HTTP/1.1 objects. A route therefore returns a Reply like any other handler, and works over HTTP/2.
 */
export function createNonResourceRoutes(deps: NonResourceDeps): NonResourceHandler {
  const router = express.Router({ caseSensitive: true });
  for (const [path, route] of Object.entries(createRouteTable(deps)))
    router.route(path).get(toExpressHandler(route)).all(toExpressHandler(rejectMethod));
  const administratorRoutes = [...storeRoutes, ...keyRoutes];
  for (const [method, path, route] of administratorRoutes)
    router[method](path, toExpressHandler(guardStoreRoute(route, deps)));
  for (const [, path] of administratorRoutes) router.all(path, toExpressHandler(rejectMethod));
  router.use(toExpressHandler(notFoundReply));
  return async (context) => {
    // The router must match exactly the path that was authorized, which is already decoded.
    const url = context.info.path.split('/').map(encodeURIComponent).join('/');
    const handler = await new Promise<RouteHandler>((onMatch) => {
      // Safe because the router reads only `method` and `url`, and its handlers only `locals`.
      /* oxlint-disable typescript/no-unsafe-class-instance-assignment */
      router(
        { method: context.method, url } as Request,
        { locals: { onMatch } } as MatchResponse,
        () => {
          onMatch(notFoundReply);
        },
      );
      /* oxlint-enable typescript/no-unsafe-class-instance-assignment */
    });
    return handler(context);
  };
}

type MatchResponse = Response<unknown, { onMatch: (handler: RouteHandler) => void }>;

const toExpressHandler =
  (handler: RouteHandler) =>
  (_: Request, { locals }: MatchResponse): void => {
    locals.onMatch(handler);
  };

function rejectMethod(): never {
  throw methodNotAllowedError();
}

async function requireAdministrator(
  { user, info }: RequestContext,
  { authorizer }: ObjectHistoryDeps,
  action: string,
): Promise<void> {
  if (await isAdministrator(authorizer, user)) return;
  const attributes = { user, verb: info.verb, resource: undefined, path: info.path };
  throw authorizationError(attributes, { reason: `only administrators can ${action}` });
}

const guardStoreRoute =
  (route: StoreRoute, deps: NonResourceDeps): RouteHandler =>
  async (context) => {
    // The authorization filter has checked a request for exactly this path as a snapshot.
    if (context.info.path !== snapshotPath)
      await requireAdministrator(context, deps.changes, 'operate the store');
    if (deps.member) return route(context, deps.member, deps);
    throw badRequest(
      'this server has no embedded store. With --etcd-servers, use etcdctl for members and snapshots, and --encryption-provider-config for keys',
    );
  };

/** The route table also feeds the path index. */
function createRouteTable(deps: NonResourceDeps): Readonly<Record<string, RouteHandler>> {
  const { openid, changes, store, keyRoot, release } = deps;
  // A separate import keeps an OpenAPI request from loading prom-client.
  const loadMetrics = loadOnDemand<RouteHandler>(async () =>
    (await import('../metrics/endpoint.ts')).createMetricsHandler(deps.metrics),
  );
  const routes: Record<string, RouteHandler> = {
    '/': (context) => jsonReply(context, { paths: listPaths(routes, deps) }),
    '/.well-known/openid-configuration': (context) => oidcConfigurationReply(context, openid),
    [jwksPath]: (context) => jwksReply(context, openid),
    '/debug/api_priority_and_fairness{/*rest}': (context) =>
      dumpReply(context, deps.flowControl) ?? notFoundReply(),
    '/debug/trace': async (context) => {
      await requireAdministrator(context, changes, "trace other users' requests");
      return deps.debugTrace(context);
    },
    '/debug/console-link': async (context) => {
      await requireAdministrator(context, changes, 'open the console');
      const url = await deps.consoleLink();
      if (url === undefined)
        throw new ApiError(404, 'NotFound', 'the server was started without --console');
      return jsonReply(context, { url });
    },
    '/inspect/v1/keys': (context) =>
      inspectReply(context, { store, apiStore: changes.deps.store, keyRoot }, changes.authorizer),
    '/inspect/v1/changes': (context) => objectHistoryReply(context, changes),
    '/inspect/v1/moment': (context) => revisionAtTimeReply(context, changes),
    '/metrics': async (context) => (await loadMetrics())(context),
    '/metrics/slis': async () => (await loadSlis()).slisReply(deps.checkResults),
    '/openapi/v2': deps.openapiV2,
    '/openapi/v3{/*rest}': async (context) => (await deps.openapiV3(context)) ?? notFoundReply(),
  };
  if (release.isEnabled('ComponentFlagz'))
    routes['/flagz'] = async (context) =>
      (await loadZPages()).flagzReply(context, await deps.publicFlags());
  if (release.isEnabled('ComponentStatusz'))
    routes['/statusz'] = async (context) =>
      (await loadZPages()).statuszReply(context, release, listPaths(routes, deps));
  return routes;
}

const corePaths = ['/api', '/apis', '/healthz', '/livez', '/readyz', '/version'];

/**
 * Returns the path index, like kube-apiserver. It is not included in 404 responses, which users
 * without access to the index could read.
 */
function listPaths(
  routes: Readonly<Record<string, RouteHandler>>,
  { apiPaths }: NonResourceDeps,
): string[] {
  // The first route is the index itself.
  const [, ...routePaths] = Object.keys(routes).map((path) => path.replace('{/*rest}', ''));
  return [...new Set([...corePaths, ...apiPaths(), ...routePaths])].sort();
}
