// The API over a store that stands still, as it was served then: with the custom resources of then.
import { setMaxListeners } from 'node:events';
import { serveDefinitions } from '../../controllers/crd/crd-serving.js';
import type { Config } from '../../flags/config.js';
import type { RestDeps } from '../../rest/rest-deps.js';
import type { KeyValueStore } from '../../../store/index.js';
import { createApi, type Access } from '../create-api.js';
import type { Ground } from '../server-context.js';

export async function openPastApi(
  config: Config,
  ground: Ground,
  access: Access,
  store: KeyValueStore,
  signal: AbortSignal,
): Promise<RestDeps> {
  // Every kind that is followed listens to it.
  setMaxListeners(0, signal);
  // What is to be said of the configuration was said at the start.
  const deps = createApi(config, { ...ground, store, log: () => undefined }, access);
  await deps.caches.start(signal);
  await serveDefinitions(deps, signal);
  return deps;
}
