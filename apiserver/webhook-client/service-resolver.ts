// Resolves a webhook's clientConfig to an endpoint: its URL, a configured override for its Service,
// or a ready endpoint of that Service.
import { posix } from 'node:path';
import {
  getObject,
  getObjects,
  getInt,
  getOptionalInt,
  getString,
  getStrings,
} from '../kinds/validation/field-accessors.js';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.js';
import type { WebhookCredentials } from './kubeconfig-endpoint.js';
import type { WebhookEndpoint } from './webhook-client.js';

export interface ServiceLookup {
  /** Maps a Service's `namespace/name` to the URL that overrides it. */
  readonly overrides: Readonly<Record<string, string>>;
  readonly service: (path: string) => Promise<KubeObject | undefined>;
  readonly endpointSlices: (namespace: string, service: string) => Promise<readonly JsonObject[]>;
  /** Returns the credentials to present to the webhook at `host:port`, if any. */
  readonly credentialsFor?: ((target: string) => WebhookCredentials | undefined) | undefined;
}

const httpsPort = 443;

const hostAndPort = (url: string): { readonly host: string; readonly port: number } => {
  const { hostname, port } = new URL(url);
  return { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? httpsPort : Number(port) };
};

/**
 * Normalizes a path as Go's path.Join does. It drops a trailing slash, which matters to some
 * webhooks.
 */
const cleanPath = (path: string): string => posix.resolve('/', path);

/** Resolves `client`, which is a clientConfig. Throws if its Service cannot be resolved. */
export async function resolveWebhookEndpoint(
  client: JsonObject,
  timeoutMs: number,
  lookup: ServiceLookup,
): Promise<WebhookEndpoint> {
  const endpoint = await resolveClientConfig(client, timeoutMs, lookup);
  if (lookup.credentialsFor === undefined) return endpoint;
  const { hostname, port } = new URL(endpoint.url);
  return { ...endpoint, ...lookup.credentialsFor(`${hostname}:${port || httpsPort}`) };
}

async function resolveClientConfig(
  client: JsonObject,
  timeoutMs: number,
  lookup: ServiceLookup,
): Promise<WebhookEndpoint> {
  const bundle = getString(client, 'caBundle');
  const caBundle = bundle === '' ? undefined : Buffer.from(bundle, 'base64').toString();
  const query = `timeout=${timeoutMs / 1000}s`;
  const service = getObject(client, 'service');
  if (service === undefined) {
    const { origin, pathname } = new URL(getString(client, 'url'));
    const url = `${origin}${cleanPath(pathname)}?${query}`;
    const address = hostAndPort(url);
    return { url, address, names: [address.host], caBundle, skipsVerification: false };
  }
  const [namespace, name] = [getString(service, 'namespace'), getString(service, 'name')];
  const port = getOptionalInt(service, 'port') ?? httpsPort;
  const dnsName = `${name}.${namespace}.svc`;
  const url = `https://${dnsName}:${port}${cleanPath(getString(service, 'path'))}?${query}`;
  const override = lookup.overrides[`${namespace}/${name}`];
  if (override !== undefined) {
    const address = hostAndPort(override);
    return {
      url,
      address,
      names: [dnsName, address.host],
      caBundle,
      skipsVerification: caBundle === undefined,
    };
  }
  const address = await resolveService({ namespace, name, port }, lookup).catch(
    (error: unknown) => {
      throw new Error(
        `Post ${JSON.stringify(url)}: ${error instanceof Error ? error.message : ''}`,
      );
    },
  );
  return { url, address, names: [dnsName], caBundle, skipsVerification: false };
}

interface ServiceReference {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
}

async function resolveService(
  { namespace, name, port }: ServiceReference,
  lookup: ServiceLookup,
): Promise<WebhookEndpoint['address']> {
  const service = await lookup.service(`${namespace}/${name}`);
  if (service === undefined) throw new Error(`service ${JSON.stringify(name)} not found`);
  // The certificate must still be valid for the Service's own name, as in kube-apiserver.
  if (getString(service, 'spec', 'type') === 'ExternalName')
    return { host: getString(service, 'spec', 'externalName'), port };
  const declared = getObjects(service, 'spec', 'ports').find(
    (each) => getInt(each, 'port') === port,
  );
  if (declared === undefined)
    throw new Error(`no service port ${port} found for service ${JSON.stringify(name)}`);
  const portName = getString(declared, 'name');
  for (const slice of await lookup.endpointSlices(namespace, name)) {
    const found = getObjects(slice, 'ports').find((each) => getString(each, 'name') === portName);
    const ready = getObjects(slice, 'endpoints').find(
      (each) => getObject(each, 'conditions')?.['ready'] !== false,
    );
    const host = getStrings(ready, 'addresses')[0];
    if (found !== undefined && host !== undefined) return { host, port: getInt(found, 'port') };
  }
  throw new Error(`no endpoints available for service ${JSON.stringify(name)}`);
}
