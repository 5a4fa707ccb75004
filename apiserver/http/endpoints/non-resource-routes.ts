// Routes of everything that is neither a resource nor asked for at once: the list of paths, metrics, OpenAPI, the store's inspection.
// What they need is loaded a moment after the start (apiserver/server/serving/preload-modules.ts), or when somebody asks before.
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
  /** What happens in the next seconds, as a file. */
  readonly debugTrace: (call: Call) => Promise<Reply>;
  readonly changes: ChangesParts;
  readonly fairness: Fairness;
  readonly store: KeyValueStore;
  /** Path below which the API's keys are. */
  readonly keyRoot: string;
  /** Paths of groups and group versions, for the list at /. */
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

/** A slash at the end does no harm. */
const withoutEnd = (path: string): string =>
  path.length > 1 && path.endsWith('/') ? path.slice(0, -1) : path;

function isAt(path: string, route: string): boolean {
  if (!route.endsWith(below)) return path === route;
  const top = route.slice(0, -below.length);
  return path === top || path.startsWith(`${top}/`);
}

/** A page is a row here: the list of paths names it, too. */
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
      throw refusal(asked, { reason: 'only administrators see what others do' });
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

/** By core-routes.ts. */
const answeredBefore = ['/api', '/apis', '/healthz', '/livez', '/readyz', '/version'];

/** As kube-apiserver's index; whoever may not see that does not get it with a 404 either. */
function pathList(call: Call, { apiPaths }: AppParts): Reply {
  const [, ...named] = Object.keys(pages).map((path) => path.replace(below, ''));
  const paths = new Set([...answeredBefore, ...apiPaths(), ...named]);
  return jsonReply(call, { paths: [...paths].sort() });
}
