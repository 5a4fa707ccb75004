// Implements ControllerApi. Controllers and simulated nodes reach the REST layer and the watch
// caches only through this file.
import { AdmissionChain } from '../../apiserver/admission/chain.ts';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import { apiServer, type UserInfo } from '../../apiserver/apimachinery/user-info.ts';
import { publishAddress } from '../../apiserver/bootstrap/kubernetes-service.ts';
import { seedMissing } from '../../apiserver/bootstrap/seed.ts';
import { createServiceAllocationRepair } from '../../apiserver/bootstrap/service-allocation-repair.ts';
import type {
  ClientOptions,
  ControllerApi,
  DirectStorage,
  Lister,
} from '../../controllers/framework/controller-api.ts';
import { parseCrd } from '../../apiserver/crd/crd.ts';
import { buildCrdResources } from '../../apiserver/crd/served-resources.ts';
import { ResourceRegistry } from '../../apiserver/kinds/resource-registry.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import { localClient } from '../../apiserver/rest/local-client.ts';
import type { ApiDeps } from '../../apiserver/api-deps.ts';
import { objectTimeMs, type SimulationHooks } from '../../apiserver/rest/rest-deps.ts';
import { get } from '../../apiserver/rest/verbs/get.ts';
import { list } from '../../apiserver/rest/verbs/list.ts';
import type { Simulation } from '../../simulation/simulation.ts';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import type { ReadVersion } from '../../apiserver/storage/cache/read-version.ts';
import { FencedStore } from '../../apiserver/storage/fence.ts';
import {
  startInformer,
  type Informer,
  type InformerHandlers,
} from '../../apiserver/storage/informer.ts';
import type { CacheListener } from '../../apiserver/storage/cache/watch-cache.ts';
import { absent, present, unknown, type Lookup } from '../../controllers/framework/lookup.ts';

export function createControllerApi(deps: ApiDeps): ControllerApi {
  const { clock, store, caches } = deps;
  return {
    clock,
    release: deps.release,
    resources: deps.resources,
    types: deps.types,
    authorizer: deps.authorizer,
    accountTokens: deps.accountTokens,
    trace: caches.trace,
    hasSimulatedNodes: deps.simulation !== undefined,
    storage: createDirectStorage(deps),
    client: (user, options) => createClient(deps, user, options),
    lister: (resource) => new CacheLister(deps, resource),
    watchResource: (find, handlers) => watchResource(deps, find, handlers),
    observeKeys: (observer) => caches.observe(observer),
    catchUp: async () => caches.dispatched(store.currentRevision ?? (await caches.storeRevision())),
    objectTimeMs: () => objectTimeMs(deps),
    fencedBy: (fence) =>
      createControllerApi({
        ...deps,
        store: new FencedStore(store, fence),
        storage: deps.storage.fencedBy(fence),
      }),
  };
}

/** Returns the functions through which the REST layer calls simulated nodes. */
export const createSimulationHooks = (
  simulation: Simulation,
  getDeps: () => ApiDeps,
): SimulationHooks => ({
  clock: simulation.clock,
  connectToPod: (request, pod) =>
    simulation.connectToPod(createControllerApi(getDeps()), request, pod),
  readMetrics: (request) =>
    simulation.readMetrics(createControllerApi(getDeps()), request, async (source) =>
      source.verb === 'get' ? get(getDeps(), source) : list(getDeps(), source),
    ),
});

const createClient = (
  deps: ApiDeps,
  user: UserInfo,
  { fieldManager, ...options }: ClientOptions,
): LocalClient => localClient(deps, user, { manager: fieldManager, ...options });

function watchResource(
  deps: ApiDeps,
  find: () => Resource | undefined,
  handlers: InformerHandlers,
): Informer {
  const cache = () => {
    const resource = find();
    return resource && deps.caches.for(resource);
  };
  return startInformer({ ...handlers, clock: deps.clock, cache });
}

const fresh: ReadVersion = { type: 'fresh' };

class CacheLister implements Lister {
  readonly #deps: ApiDeps;
  readonly #resource: Resource;

  constructor(deps: ApiDeps, resource: Resource) {
    this.#deps = deps;
    this.#resource = resource;
  }

  get #cache() {
    return this.#deps.caches.for(this.#resource);
  }

  get(key: string, version = fresh): Promise<StoredEntry | undefined> {
    return this.#cache.get(key, version);
  }

  async list(namespace?: string, version = fresh): Promise<StoredEntry[]> {
    const cache = this.#cache;
    await cache.ready(version);
    return cache.all(namespace);
  }

  getCached(key: string): Lookup<StoredEntry> {
    const cache = this.#cache;
    const entry = cache.at(key);
    if (entry !== undefined) return present(entry);
    return cache.isLoaded ? absent : unknown(`the list of ${this.#resource.plural} is incomplete`);
  }

  async sync(): Promise<number> {
    const cache = this.#cache;
    await cache.ready(fresh);
    return cache.revision;
  }

  watch(handlers: InformerHandlers): Informer {
    return watchResource(this.#deps, () => this.#resource, handlers);
  }

  follow(listener: CacheListener): ReturnType<Lister['follow']> {
    return this.#cache.follow(listener);
  }
}

function createDirectStorage(deps: ApiDeps): DirectStorage {
  const { resources, types, convertByWebhook } = deps;
  /** A built-in resource can shadow a custom resource, which is then not served. */
  const findServed = ({ group, version, plural }: Resource): Resource | undefined => {
    const resource = resources.find(group, version, plural);
    return resource?.isCustom === true ? resource : undefined;
  };
  return {
    store: deps.store,
    layout: deps.layout,
    serviceAllocationRepair: (services) => createServiceAllocationRepair(deps, services),
    seedMissing: (objects) => seedMissing(deps, objects),
    publishAddress: (address, servers) => publishAddress(deps, address, servers),
    withQuotaLock: (quotas, namespace, work) =>
      deps.storage.withLockHandle(async (lock) => {
        await lock.acquire(deps.layout.prefix(quotas, namespace));
        return work();
      }),
    storedResourceOf: (crd) => {
      const options = { types, convertByWebhook, definition: () => undefined };
      const { stored } = buildCrdResources(parseCrd(crd), options);
      if (stored === undefined) return undefined;
      const served = findServed(stored);
      // Evicts any cache of the temporary resource, so that it is never used for a served one.
      if (served === undefined) deps.caches.remove(stored);
      return served ?? stored;
    },
    clientWithoutAdmission: (stored, options) => {
      const withStored = findServed(stored) ? resources : new ResourceRegistry([stored]);
      const admission = new AdmissionChain([]);
      return createClient({ ...deps, resources: withStored, admission }, apiServer, options);
    },
  };
}
