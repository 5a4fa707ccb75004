// Creates the client and the Service resolver that admission and conversion webhooks share.
import { lookupIn } from '../admission/listers.js';
import type { Config } from '../flags/config.js';
import type { Catalog } from '../kinds/resource-registry.js';
import { children, text } from '../kinds/validation/field-accessors.js';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.js';
import type { WatchCaches } from '../storage/cache/watch-cache-manager.js';
import { laterTurn } from '../../runtime/scheduler/yield.js';
import { WebhookClient } from '../webhook-client/webhook-client.js';
import type { ServiceLookup } from '../webhook-client/service-resolver.js';
import type { Ground } from './server-context.js';

export interface CallingWebhooks {
  readonly client: WebhookClient;
  readonly services: ServiceLookup;
}

const services = { group: '', version: 'v1', plural: 'services' };
const endpoints = { group: '', version: 'v1', plural: 'endpoints' };

export function callingWebhooks(
  config: Config,
  { lifetime }: Pick<Ground, 'lifetime'>,
  catalog: Catalog,
  caches: WatchCaches,
): CallingWebhooks {
  const client = new WebhookClient(laterTurn);
  lifetime.signal.addEventListener('abort', () => {
    client.close();
  });
  return { client, services: serviceLookup(config, catalog, caches) };
}

const serviceLookup = (config: Config, catalog: Catalog, caches: WatchCaches): ServiceLookup => ({
  given: config.webhookServiceUrls,
  service: async (path) => (await lookupIn(catalog, caches)(services, path))?.read(),
  endpointSlices: async (namespace, service) => {
    const slices = catalog.find('discovery.k8s.io', 'v1', 'endpointslices');
    if (slices === undefined) return [];
    const cache = caches.for(slices);
    await cache.ready({ type: 'any' });
    const found = cache
      .all(namespace)
      .filter(({ labels }) => labels['kubernetes.io/service-name'] === service);
    if (found.length > 0) return found.map((entry) => entry.read());
    const written = await lookupIn(catalog, caches)(endpoints, `${namespace}/${service}`);
    return written === undefined ? [] : mirrored(written.read());
  },
});

/** Converts manually created Endpoints to EndpointSlices, as the mirroring controller would. */
const mirrored = (written: KubeObject): readonly JsonObject[] =>
  children(written, 'subsets').map((subset) => ({
    ports: [...children(subset, 'ports')],
    endpoints: children(subset, 'addresses').map((address) => ({
      addresses: [text(address, 'ip')],
    })),
  }));
