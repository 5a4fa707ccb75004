// Resolves a webhook's clientConfig to an endpoint: its URL, a configured override for its Service,
// or a ready endpoint of that Service.
import { posix } from 'node:path';
import {
  child,
  children,
  integer,
  optionalInteger,
  text,
  texts,
} from '../kinds/validation/field-accessors.js';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.js';
import type { WebhookCredentials } from './kubeconfig-endpoint.js';
import type { WebhookPlace } from './webhook-client.js';

export interface ServiceLookup {
  /** Maps a Service's `namespace/name` to the URL that overrides it. */
  readonly given: Readonly<Record<string, string>>;
  readonly service: (path: string) => Promise<KubeObject | undefined>;
  readonly endpointSlices: (namespace: string, service: string) => Promise<readonly JsonObject[]>;
  /** Returns the credentials to present to the webhook at `host:port`, if any. */
  readonly shownTo?: ((target: string) => WebhookCredentials | undefined) | undefined;
}

const httpsPort = 443;

const partsOf = (url: string): { readonly host: string; readonly port: number } => {
  const { hostname, port } = new URL(url);
  return { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? httpsPort : Number(port) };
};

/**
 * Normalizes a path as Go's path.Join does. It drops a trailing slash, which matters to some
 * webhooks.
 */
const asJoined = (path: string): string => posix.resolve('/', path);

/** Resolves `client`, which is a clientConfig. Throws if its Service cannot be resolved. */
export async function placeOf(
  client: JsonObject,
  timeoutMs: number,
  lookup: ServiceLookup,
): Promise<WebhookPlace> {
  const place = await findPlace(client, timeoutMs, lookup);
  if (lookup.shownTo === undefined) return place;
  const { hostname, port } = new URL(place.url);
  return { ...place, ...lookup.shownTo(`${hostname}:${port || httpsPort}`) };
}

async function findPlace(
  client: JsonObject,
  timeoutMs: number,
  lookup: ServiceLookup,
): Promise<WebhookPlace> {
  const bundle = text(client, 'caBundle');
  const authorities = bundle === '' ? undefined : Buffer.from(bundle, 'base64').toString();
  const query = `timeout=${timeoutMs / 1000}s`;
  const service = child(client, 'service');
  if (service === undefined) {
    const { origin, pathname } = new URL(text(client, 'url'));
    const url = `${origin}${asJoined(pathname)}?${query}`;
    const address = partsOf(url);
    return { url, address, names: [address.host], authorities, isTrusted: false };
  }
  const [namespace, name] = [text(service, 'namespace'), text(service, 'name')];
  const port = optionalInteger(service, 'port') ?? httpsPort;
  const dnsName = `${name}.${namespace}.svc`;
  const url = `https://${dnsName}:${port}${asJoined(text(service, 'path'))}?${query}`;
  const given = lookup.given[`${namespace}/${name}`];
  if (given !== undefined) {
    const address = partsOf(given);
    return {
      url,
      address,
      names: [dnsName, address.host],
      authorities,
      isTrusted: authorities === undefined,
    };
  }
  const address = await endpointOf({ namespace, name, port }, lookup).catch((error: unknown) => {
    throw new Error(`Post ${JSON.stringify(url)}: ${error instanceof Error ? error.message : ''}`);
  });
  return { url, address, names: [dnsName], authorities, isTrusted: false };
}

interface Wanted {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
}

async function endpointOf(
  { namespace, name, port }: Wanted,
  lookup: ServiceLookup,
): Promise<WebhookPlace['address']> {
  const service = await lookup.service(`${namespace}/${name}`);
  if (service === undefined) throw new Error(`service ${JSON.stringify(name)} not found`);
  // The certificate must still be valid for the Service's own name, as in kube-apiserver.
  if (text(service, 'spec', 'type') === 'ExternalName')
    return { host: text(service, 'spec', 'externalName'), port };
  const declared = children(service, 'spec', 'ports').find(
    (each) => integer(each, 'port') === port,
  );
  if (declared === undefined)
    throw new Error(`no service port ${port} found for service ${JSON.stringify(name)}`);
  const portName = text(declared, 'name');
  for (const slice of await lookup.endpointSlices(namespace, name)) {
    const found = children(slice, 'ports').find((each) => text(each, 'name') === portName);
    const ready = children(slice, 'endpoints').find(
      (each) => child(each, 'conditions')?.['ready'] !== false,
    );
    const host = texts(ready, 'addresses')[0];
    if (found !== undefined && host !== undefined) return { host, port: integer(found, 'port') };
  }
  throw new Error(`no endpoints available for service ${JSON.stringify(name)}`);
}
