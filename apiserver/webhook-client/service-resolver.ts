// Resolves a webhook's clientConfig to an endpoint: its URL, a configured override for its Service,
// or a ready endpoint of that Service. It never returns a simulated address.
import { posix } from 'node:path';
import { hostAndPort } from '../../runtime/net/host-and-port.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import {
  getObject,
  getObjects,
  getInt,
  getOptionalInt,
  getString,
  getStrings,
} from '../apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.ts';
import type { WebhookCredentials } from './kubeconfig-endpoint.ts';
import type { WebhookEndpoint } from './webhook-client.ts';

export interface SimulatedAddresses {
  /** Whether a simulated webhook is skipped. Otherwise the call fails. */
  readonly skipsWebhooks: boolean;
  /** Whether the host is that of a simulated Pod, Node, Service or load balancer. */
  readonly includes: (host: string) => Promise<boolean>;
  /** Also true while the Service's selector matches no Pod, if all Nodes are simulated. */
  readonly selectsOnlySimulatedPods: (service: KubeObject) => Promise<boolean>;
}

/** The webhook would run in a simulated Pod, and the caller should proceed without it. */
export class SimulatedWebhookError extends Error {}

export interface ServiceLookup {
  readonly simulated?: SimulatedAddresses;
  /** Whether a webhook that could be called is skipped, like a simulated one. */
  readonly skipsAll?: boolean | undefined;
  /** Maps a Service's `namespace/name` to the URL that overrides it. */
  readonly overrides: Readonly<Record<string, string>>;
  readonly service: (path: string) => Promise<KubeObject | undefined>;
  readonly endpointSlices: (namespace: string, service: string) => Promise<readonly JsonObject[]>;
  /** Returns the credentials to present to the webhook at `host:port`, if any. */
  readonly credentialsFor?: ((target: string) => WebhookCredentials | undefined) | undefined;
}

const httpsPort = 443;

/**
 * Normalizes a path as Go's path.Join does. It drops a trailing slash, which matters to some
 * webhooks.
 */
const cleanPath = (path: string): string => posix.resolve('/', path);

/** Resolves a webhook's clientConfig. Throws if its Service cannot be resolved. */
export async function resolveWebhookEndpoint(
  clientConfig: JsonObject,
  timeoutMs: number,
  lookup: ServiceLookup,
): Promise<WebhookEndpoint> {
  const endpoint = await resolveClientConfig(clientConfig, timeoutMs, lookup);
  if (lookup.skipsAll === true) throw new SimulatedWebhookError('this cluster calls no webhooks');
  if (lookup.credentialsFor === undefined) return endpoint;
  const { hostname, port } = new URL(endpoint.url);
  return { ...endpoint, ...lookup.credentialsFor(`${hostname}:${port || httpsPort}`) };
}

async function resolveClientConfig(
  clientConfig: JsonObject,
  timeoutMs: number,
  lookup: ServiceLookup,
): Promise<WebhookEndpoint> {
  const bundle = getString(clientConfig, 'caBundle');
  const caBundle = bundle === '' ? undefined : Buffer.from(bundle, 'base64').toString();
  const query = `timeout=${timeoutMs / 1000}s`;
  const service = getObject(clientConfig, 'service');
  if (service === undefined) {
    const { origin, pathname } = new URL(getString(clientConfig, 'url'));
    const url = `${origin}${cleanPath(pathname)}?${query}`;
    const address = hostAndPort(url);
    await rejectSimulated(address, lookup).catch(withUrl(url));
    const names = [address.host];
    return { url, address, isExternal: true, names, caBundle, skipsVerification: false };
  }
  const [namespace, name] = [getString(service, 'namespace'), getString(service, 'name')];
  const port = getOptionalInt(service, 'port') ?? httpsPort;
  const dnsName = `${name}.${namespace}.svc`;
  const url = `https://${dnsName}:${port}${cleanPath(getString(service, 'path'))}?${query}`;
  const override = lookup.overrides[`${namespace}/${name}`];
  if (override !== undefined) {
    const address = hostAndPort(override);
    // An override is verified only if the webhook has a CA bundle.
    const skipsVerification = caBundle === undefined;
    return { url, address, names: [dnsName, address.host], caBundle, skipsVerification };
  }
  const address = await resolveService({ namespace, name, port }, lookup).catch(withUrl(url));
  return { url, address, names: [dnsName], caBundle, skipsVerification: false };
}

const withUrl =
  (url: string) =>
  (error: unknown): never => {
    if (error instanceof SimulatedWebhookError) throw error;
    throw new Error(`Post ${JSON.stringify(url)}: ${errorMessage(error)}`);
  };

type Address = WebhookEndpoint['address'];

function simulatedAddressError({ host, port }: Address, { simulated }: ServiceLookup): Error {
  return simulated?.skipsWebhooks === true
    ? new SimulatedWebhookError(`the address ${host} is simulated`)
    : new Error(`dial tcp ${host}:${port}: connect: connection refused (the address is simulated)`);
}

async function rejectSimulated(address: Address, lookup: ServiceLookup): Promise<Address> {
  if (await lookup.simulated?.includes(address.host)) throw simulatedAddressError(address, lookup);
  return address;
}

interface ServiceReference {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
}

async function resolveService(
  { namespace, name, port }: ServiceReference,
  lookup: ServiceLookup,
): Promise<Address> {
  const service = await lookup.service(`${namespace}/${name}`);
  if (service === undefined) throw new Error(`service ${JSON.stringify(name)} not found`);
  // The certificate must still be valid for the Service's own name, as in kube-apiserver.
  if (getString(service, 'spec', 'type') === 'ExternalName')
    return rejectSimulated({ host: getString(service, 'spec', 'externalName'), port }, lookup);
  const declaredPort = getObjects(service, 'spec', 'ports').find(
    (candidate) => getInt(candidate, 'port') === port,
  );
  if (declaredPort === undefined)
    throw new Error(`no service port ${port} found for service ${JSON.stringify(name)}`);
  const { simulated } = lookup;
  const slices = await lookup.endpointSlices(namespace, name);
  let firstSimulated: Address | undefined;
  for (const { address } of readyEndpoints(slices, getString(declaredPort, 'name'))) {
    if ((await simulated?.includes(address.host)) !== true) return address;
    firstSimulated ??= address;
  }
  // Endpoints appear shortly after their Pods, and the outcome must not depend on that delay.
  if (
    simulated?.skipsWebhooks === true &&
    (firstSimulated !== undefined || (await simulated.selectsOnlySimulatedPods(service)))
  )
    throw new SimulatedWebhookError(`the Pods of Service ${namespace}/${name} are simulated`);
  if (firstSimulated !== undefined) throw simulatedAddressError(firstSimulated, lookup);
  throw new Error(`no endpoints available for service ${JSON.stringify(name)}`);
}

/** `podName` is empty if the endpoint names no Pod. */
export function* readyEndpoints(
  slices: readonly JsonObject[],
  portName: string,
): Generator<{ readonly address: Address; readonly podName: string }> {
  for (const slice of slices) {
    const port = getObjects(slice, 'ports').find(
      (candidate) => getString(candidate, 'name') === portName,
    );
    if (port === undefined) continue;
    for (const endpoint of getObjects(slice, 'endpoints')) {
      const [host] = getStrings(endpoint, 'addresses');
      if (host !== undefined && getObject(endpoint, 'conditions')?.['ready'] !== false)
        yield {
          address: { host, port: getInt(port, 'port') },
          podName: getString(endpoint, 'targetRef', 'name'),
        };
    }
  }
}
