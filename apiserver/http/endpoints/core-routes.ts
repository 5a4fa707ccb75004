// Routes non-resource requests. Health, version and discovery are served here, because clients
// request them immediately. The other routes are loaded on first use.
import type { RequestContext, Reply } from '../request-context.ts';
import type { NonResourceDeps } from './non-resource-routes.ts';
import { healthReply, isHealthPath, type CheckResultsByKey, type HealthChecks } from './healthz.ts';
import { jsonReply } from '../response/json-body.ts';
import { notFoundReply } from '../response/util.ts';
import { methodNotAllowedError } from './resource-routes.ts';
import { versionInfo } from './version.ts';
import { loadOnDemand } from '../../../runtime/process/file-descriptors.ts';
import type { Release } from '../../releases/release.ts';

/** Returns undefined if the path does not exist. */
export type DiscoveryHandler = (context: RequestContext) => Reply | undefined;

export interface CoreRoutesDeps {
  readonly health: HealthChecks;
  readonly discovery: DiscoveryHandler;
  readonly release: Release;
  readonly app: Omit<NonResourceDeps, 'release' | 'checkResults'>;
}

export class CoreRoutes {
  readonly #deps: CoreRoutesDeps;
  readonly #checkResults: CheckResultsByKey = new Map();
  readonly #loadNonResourceRoutes = loadOnDemand(async () =>
    (await import('./non-resource-routes.ts')).createNonResourceRoutes({
      ...this.#deps.app,
      release: this.#deps.release,
      checkResults: this.#checkResults,
    }),
  );

  constructor(deps: CoreRoutesDeps) {
    this.#deps = deps;
  }

  async handle(context: RequestContext): Promise<Reply> {
    const { path, verb } = context.info;
    const isRead = verb === 'get' || verb === 'head';
    if (isHealthPath(path))
      return (await healthReply(context, this.#deps.health, this.#checkResults)) ?? notFoundReply();
    if (path === '/version' || path === '/version/') {
      if (!isRead) throw methodNotAllowedError();
      return jsonReply(context, versionInfo(this.#deps.release));
    }
    if (path === '/api' || path === '/apis' || /^\/apis?\//.test(path)) {
      if (!isRead) throw methodNotAllowedError();
      return this.#deps.discovery(context) ?? notFoundReply();
    }
    const handleNonResource = await this.#loadNonResourceRoutes();
    return handleNonResource(context);
  }
}
