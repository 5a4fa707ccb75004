// Routes non-resource requests. Health, version and discovery are served here, because clients
// request them immediately. The other routes are loaded shortly after startup, or on first use.
import type { Call, Reply } from '../request-context.js';
import type { AppParts, AppHandler } from './non-resource-routes.js';
import { healthReply, isHealthPath, type HealthChecks } from './healthz.js';
import { jsonReply } from '../response/json-body.js';
import { noSuchPage } from '../response/text-reply.js';
import { noSuchMethod } from './resource-routes.js';
import { versionInfo } from './version.js';

/** Returns undefined if the path does not exist. */
export type DiscoveryHandler = (call: Call) => Reply | undefined;

export interface PathParts {
  readonly health: HealthChecks;
  readonly discovery: DiscoveryHandler;
  readonly app: AppParts;
}

export const loadApp = () => import('./non-resource-routes.js');

export class PathRoutes {
  readonly #parts: PathParts;
  #app: Promise<AppHandler> | undefined;

  constructor(parts: PathParts) {
    this.#parts = parts;
  }

  async handle(call: Call): Promise<Reply> {
    const { path, verb } = call.info;
    const reads = verb === 'get' || verb === 'head';
    if (isHealthPath(path)) return (await healthReply(call, this.#parts.health)) ?? noSuchPage();
    if (path === '/version' || path === '/version/') {
      if (!reads) throw noSuchMethod();
      return jsonReply(call, versionInfo());
    }
    if (path === '/api' || path === '/apis' || /^\/apis?\//.test(path)) {
      if (!reads) throw noSuchMethod();
      return this.#parts.discovery(call) ?? noSuchPage();
    }
    this.#app ??= loadApp().then(({ createApp }) => createApp(this.#parts.app));
    const app = await this.#app;
    return app(call);
  }
}
