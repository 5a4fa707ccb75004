// Creates the client and the Service resolver that admission and conversion webhooks share.
import { createEntryGetter } from '../../apiserver/admission/listers.ts';
import type { Config } from '../flags/config.ts';
import type { ResourceRegistry } from '../../apiserver/kinds/resource-registry.ts';
import { getObjects, getString } from '../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { WatchCacheManager } from '../../apiserver/storage/cache/watch-cache-manager.ts';
import { yieldToEventLoop } from '../../runtime/scheduler/yield.ts';
import { WebhookClient } from '../../apiserver/webhook-client/webhook-client.ts';
import type { ServiceLookup } from '../../apiserver/webhook-client/service-resolver.ts';
import type { ServerContext } from './server-context.ts';
import { createSimulatedAddresses } from './simulated-addresses.ts';

export interface WebhookClients {
  readonly client: WebhookClient;
  readonly services: ServiceLookup;
}

const services = { group: '', version: 'v1', plural: 'services' };
const endpoints = { group: '', version: 'v1', plural: 'endpoints' };

export function createWebhookClients(
  config: Config,
  { lifetime, skipsWebhooks }: Pick<ServerContext, 'lifetime' | 'skipsWebhooks'>,
  resources: ResourceRegistry,
  caches: WatchCacheManager,
): WebhookClients {
  const client = new WebhookClient(yieldToEventLoop);
  lifetime.signal.addEventListener('abort', () => {
    client.close();
  });
  return {
    client,
    services: { ...serviceLookup(config, resources, caches), skipsAll: skipsWebhooks },
  };
}

const serviceLookup = (
  config: Config,
  resources: ResourceRegistry,
  caches: WatchCacheManager,
): ServiceLookup => ({
  overrides: config.webhookServiceUrls,
  simulated: createSimulatedAddresses(config.simulation, resources, caches),
  service: async (path) => (await createEntryGetter(resources, caches)(services, path))?.read(),
  endpointSlices: async (namespace, service) => {
    const slices = resources.find('discovery.k8s.io', 'v1', 'endpointslices');
    if (slices === undefined) return [];
    const cache = caches.for(slices);
    await cache.ready({ type: 'any' });
    const matchingSlices = cache
      .all(namespace)
      .filter(({ labels }) => labels['kubernetes.io/service-name'] === service);
    if (matchingSlices.length > 0) return matchingSlices.map((entry) => entry.read());
    const manualEndpoints = await createEntryGetter(resources, caches)(
      endpoints,
      `${namespace}/${service}`,
    );
    return manualEndpoints === undefined ? [] : mirrorEndpoints(manualEndpoints.read());
  },
});

/** Converts manually created Endpoints to EndpointSlices, as the mirroring controller would. */
const mirrorEndpoints = (manualEndpoints: KubeObject): readonly JsonObject[] =>
  getObjects(manualEndpoints, 'subsets').map((subset) => ({
    ports: [...getObjects(subset, 'ports')],
    endpoints: getObjects(subset, 'addresses').map((address) => ({
      addresses: [getString(address, 'ip')],
      targetRef: address['targetRef'] ?? null,
    })),
  }));
