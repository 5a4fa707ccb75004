// Builds the API over a store at a fixed revision, with the CRDs that existed at that revision.
import { setMaxListeners } from 'node:events';
import { serveCrds } from '../../controllers/crd/crd-serving.js';
import type { Config } from '../../flags/config.js';
import type { RestDeps } from '../../rest/rest-deps.js';
import type { KeyValueStore } from '../../../store/index.js';
import { createApi, type AccessControl } from '../create-api.js';
import type { ServerContext } from '../server-context.js';

export async function openHistoricalApi(
  config: Config,
  context: ServerContext,
  access: AccessControl,
  store: KeyValueStore,
  signal: AbortSignal,
): Promise<RestDeps> {
  // Every watched resource adds a listener.
  setMaxListeners(0, signal);
  // Configuration warnings were already logged at startup.
  const deps = createApi(config, { ...context, store, log: () => undefined }, access);
  await deps.caches.start(signal);
  await serveCrds(deps, signal);
  return deps;
}
