// Preloads the lazy modules behind /metrics and OpenAPI while file descriptors are still available.
// Node.js caches a failed import, so the endpoint would return 500 until a restart. Only a
// standalone server preloads; a library cluster imports them on demand.
import { sleep, type Clock } from '../../../store/index.js';
import { loadNonResourceRoutes } from '../../http/endpoints/core-routes.js';
import { loadOpenApiModules } from './openapi-documents.js';

/** By this time, startup and the first requests have finished. */
const delayMs = 2_000;

const defaultLoaders = [
  loadNonResourceRoutes,
  () => import('../../http/metrics/endpoint.js'),
  loadOpenApiModules,
];

/** Runs the loaders sequentially. Resolves when all have finished or the signal aborts. */
export async function preloadModules(
  clock: Clock,
  signal: AbortSignal,
  loaders: readonly (() => Promise<unknown>)[] = defaultLoaders,
): Promise<void> {
  await sleep(clock, delayMs, signal);
  for (const load of loaders) {
    if (signal.aborted) return;
    // A request for the endpoint reports the error.
    await load().catch(() => undefined);
  }
}
