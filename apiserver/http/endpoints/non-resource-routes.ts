// Routes for the non-resource endpoints that are not needed at startup: the path index, metrics,
// OpenAPI and store inspection. Their modules load shortly after startup, or on the first request
// if that comes earlier.
import type { Call, Reply } from '../request-context.js';
import { refusal } from '../../auth/authorization/authorizer.js';
import { isAdministrator } from '../../auth/authorization/impersonation.js';
import { changesReply, type ChangesParts } from './object-history.js';
import { dumpReply } from '../flow-control/debug-dump.js';
import type { Fairness } from '../flow-control/controller.js';
import { inspectReply } from './inspect.js';
import { momentReply } from './revision-at-time.js';
import { metricsPrinter, type MetricsParts } from '../metrics/endpoint.js';
import { jsonReply } from '../response/json-body.js';
import { noSuchPage } from '../response/text-reply.js';
import { configurationReply, jwksPath, jwksReply, type OpenIdParts } from './oidc-discovery.js';
import { noSuchMethod } from './resource-routes.js';
import type { KeyValueStore } from '../../../store/index.js';

export type AppHandler = (call: Call) => Promise<Reply>;
type RouteHandler = (call: Call) => Reply | Promise<Reply>;

export interface AppParts {
  readonly openapiV2: (call: Call) => Reply | Promise<Reply>;
  readonly openapiV3: (call: Call) => Reply | undefined | Promise<Reply | undefined>;
  readonly openid: OpenIdParts;
  readonly metrics: MetricsParts;
  /** Records the next few seconds and returns the trace as a file. */
  readonly debugTrace: (call: Call) => Promise<Reply>;
  readonly changes: ChangesParts;
  readonly fairness: Fairness;
  readonly store: KeyValueStore;
  /** The storage prefix of the API's keys. */
  readonly keyRoot: string;
  /** Returns the paths of all groups and group versions, for the index at `/`. */
  readonly apiPaths: () => readonly string[];
}

export function createApp(parts: AppParts): AppHandler {
  const routes = Object.entries(pages).map(([path, open]) => ({ path, handler: open(parts) }));
  return async (call) => {
    const path = withoutEnd(call.info.path);
    const route = routes.find((candidate) => isAt(path, candidate.path));
    if (route === undefined) return noSuchPage();
    if (call.info.verb !== 'get' && call.info.verb !== 'head') throw noSuchMethod();
    return route.handler(call);
  };
}

const below = '/*';

/** Ignores a trailing slash. */
const withoutEnd = (path: string): string =>
  path.length > 1 && path.endsWith('/') ? path.slice(0, -1) : path;

function isAt(path: string, route: string): boolean {
  if (!route.endsWith(below)) return path === route;
  const top = route.slice(0, -below.length);
  return path === top || path.startsWith(`${top}/`);
}

/** The route table, which also feeds the path index. */
const pages: Readonly<Record<string, (parts: AppParts) => RouteHandler>> = {
  '/': (parts) => (call) => pathList(call, parts),
  '/.well-known/openid-configuration':
    ({ openid }) =>
    (call) =>
      configurationReply(call, openid),
  [jwksPath]:
    ({ openid }) =>
    (call) =>
      jwksReply(call, openid),
  '/debug/api_priority_and_fairness/*':
    ({ fairness }) =>
    (call) =>
      dumpReply(call, fairness) ?? noSuchPage(),
  '/debug/trace':
    ({ debugTrace, changes }) =>
    async (call) => {
      const { user, info } = call;
      if (await isAdministrator(changes.authorizer, user)) return debugTrace(call);
      const asked = { user, verb: info.verb, resource: undefined, path: info.path };
      throw refusal(asked, { reason: "only administrators can trace other users' requests" });
    },
  '/inspect/v1/keys':
    ({ store, keyRoot, changes }) =>
    (call) =>
      inspectReply(call, { store, apiStore: changes.deps.store, keyRoot }, changes.authorizer),
  '/inspect/v1/changes':
    ({ changes }) =>
    (call) =>
      changesReply(call, changes),
  '/inspect/v1/moment':
    ({ changes: { deps, timeline } }) =>
    (call) =>
      momentReply(call, { store: deps.store, timeline }),
  '/metrics': ({ metrics }) => metricsPrinter(metrics),
  '/openapi/v2': ({ openapiV2 }) => openapiV2,
  '/openapi/v3/*':
    ({ openapiV3 }) =>
    async (call) =>
      (await openapiV3(call)) ?? noSuchPage(),
};

/** Paths that the core routes serve. */
const answeredBefore = ['/api', '/apis', '/healthz', '/livez', '/readyz', '/version'];

/**
 * Serves the path index, like kube-apiserver. It is not included in 404 responses, which users
 * without access to the index could read.
 */
function pathList(call: Call, { apiPaths }: AppParts): Reply {
  const [, ...named] = Object.keys(pages).map((path) => path.replace(below, ''));
  const paths = new Set([...answeredBefore, ...apiPaths(), ...named]);
  return jsonReply(call, { paths: [...paths].sort() });
}
