// Chooses the address and the path for a request to a kubelet, a Pod or a Service. The addresses
// come from objects that users write, so kube-apiserver's restrictions apply, and simulated
// addresses are never chosen. It is loaded on first use.
import { lookup } from 'node:dns/promises';
import { BlockList, isIP } from 'node:net';
import { badRequest, internalError, notFound } from '../../apimachinery/api-error.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { getInt, getObjects, getString } from '../../apimachinery/field-accessors.ts';
import { readyEndpoints } from '../../webhook-client/service-resolver.ts';
import { readBoolean } from '../query-options.ts';
import type { ProxyDeps, RestDeps } from '../rest-deps.ts';
import type { ProxyTarget, RestRequest } from '../rest-request.ts';

export interface TargetQuery {
  readonly deps: RestDeps;
  readonly proxy: ProxyDeps;
  readonly request: RestRequest;
  /** The Node, Pod or Service. */
  readonly object: KubeObject;
  /** PodExecOptions or a similar object, after admission. */
  readonly options: KubeObject;
  /** From the name of a proxy request. They are empty if it has none. */
  readonly scheme: string;
  readonly port: string;
}

type Address = Pick<ProxyTarget, 'host' | 'port' | 'transport' | 'serverName'>;

/** Returns undefined if there is nothing to connect to. */
export async function findTarget(query: TargetQuery): Promise<ProxyTarget | undefined> {
  const { request, options } = query;
  if (request.subresource !== 'proxy') return kubeletTarget(query);
  const { plural } = request.resource;
  const find = plural === 'nodes' ? nodeAddress : plural === 'pods' ? podAddress : serviceAddress;
  const address = await find(query);
  if (address === undefined) return undefined;
  if (!isGlobalUnicast(address.host)) throw badRequest('address not allowed');
  const path = getString(options, 'path');
  return { ...address, type: 'proxy', path, search: request.search ?? '' };
}

/** Reads a core/v1 object from the cache, and confirms a miss with a consistent read. */
async function readCore(
  deps: RestDeps,
  plural: string,
  namespace: string | undefined,
  name: string,
): Promise<KubeObject | undefined> {
  const resource = deps.resources.find('', 'v1', plural);
  if (resource === undefined) return undefined;
  const storage = deps.storage.for(resource);
  const entry =
    storage.peek(namespace, name) ?? (await storage.get(namespace, name, { type: 'fresh' }));
  return entry?.read();
}

const isSimulated = async ({ services }: ProxyDeps, host: string): Promise<boolean> =>
  (await services.simulated?.includes(host)) === true;

/** A kubelet always reports its port, so a Node without one was written by hand. */
async function kubeletAddress(proxy: ProxyDeps, node: KubeObject): Promise<Address | undefined> {
  const port = getInt(node, 'status', 'daemonEndpoints', 'kubeletEndpoint', 'Port');
  if (port === 0) return undefined;
  const addresses = getObjects(node, 'status', 'addresses');
  const [preferred] = proxy.kubeletAddressTypes.flatMap((type) =>
    addresses.filter((each) => each['type'] === type),
  );
  const serverName = getString(preferred, 'address');
  if (serverName === '')
    throw internalError(
      `no preferred addresses found; known addresses: ${JSON.stringify(addresses)}`,
    );
  if (await isSimulated(proxy, serverName)) return undefined;
  // The name is resolved only once, so that the checked address is the one that is dialed.
  const { address: host } = await lookup(serverName, { order: 'ipv4first' }).catch(() => {
    throw internalError(
      `error dialing backend: dial tcp: lookup ${serverName}: no such host (see --kubelet-preferred-address-types)`,
    );
  });
  if (await isSimulated(proxy, host)) return undefined;
  return { host, port, serverName, transport: 'kubelet' };
}

async function kubeletTarget(query: TargetQuery): Promise<ProxyTarget | undefined> {
  const { deps, proxy, request, object: pod, options } = query;
  const nodeName = getString(pod, 'spec', 'nodeName');
  const node = await readCore(deps, 'nodes', undefined, nodeName);
  if (node === undefined) throw notFound({ group: '', plural: 'nodes' }, nodeName);
  const address = await kubeletAddress(proxy, node);
  if (address === undefined) return undefined;
  const podPath = `${request.namespace ?? ''}/${request.name ?? ''}`;
  const container =
    getString(options, 'container') || getString(getObjects(pod, 'spec', 'containers')[0], 'name');
  if (request.subresource === 'log')
    return {
      ...address,
      type: 'log',
      path: `/containerLogs/${podPath}/${container}`,
      search: logQuery(request.query),
      skipsVerification: readBoolean(request.query, 'insecureSkipTLSVerifyBackend'),
    };
  const path =
    request.subresource === 'portforward'
      ? `/portForward/${podPath}`
      : `/${request.subresource ?? ''}/${podPath}/${container}`;
  return { ...address, type: 'stream', path, search: streamQuery(options) };
}

function logQuery(query: URLSearchParams): string {
  const result = new URLSearchParams();
  for (const name of ['follow', 'previous', 'timestamps'])
    if (readBoolean(query, name) === true) result.set(name, 'true');
  for (const name of ['limitBytes', 'sinceSeconds', 'sinceTime', 'tailLines']) {
    const value = query.get(name);
    if (value) result.set(name, value);
  }
  return result.toString();
}

/** The kubelet has its own names for the options. */
const streamParameters = { stdin: 'input', stdout: 'output', stderr: 'error', tty: 'tty' };

function streamQuery(options: KubeObject): string {
  const { command, ports } = options;
  const result = new URLSearchParams();
  for (const word of Array.isArray(command) ? command : [])
    if (typeof word === 'string') result.append('command', word);
  for (const [option, parameter] of Object.entries(streamParameters))
    if (options[option] === true) result.set(parameter, '1');
  if (Array.isArray(ports)) result.set('port', ports.map(Number).join(','));
  return result.toString();
}

const transportOf = (scheme: string): 'http' | 'https' => (scheme === 'https' ? 'https' : 'http');

function parsePort(text: string): number {
  if (/^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= 65_535) return Number(text);
  throw badRequest(`invalid port ${JSON.stringify(text)}`);
}

async function nodeAddress(query: TargetQuery): Promise<Address | undefined> {
  const { proxy, object, scheme, port } = query;
  const kubelet = await kubeletAddress(proxy, object);
  if (kubelet === undefined || port === '' || parsePort(port) === kubelet.port) return kubelet;
  return { host: kubelet.host, port: parsePort(port), transport: transportOf(scheme) };
}

const podIps = (pod: KubeObject | undefined): string[] => [
  getString(pod, 'status', 'podIP'),
  ...getObjects(pod, 'status', 'podIPs').map((each) => getString(each, 'ip')),
];

async function podAddress(query: TargetQuery): Promise<Address | undefined> {
  const { proxy, object: pod, scheme, port } = query;
  const host = podIps(pod).find((ip) => ip !== '') ?? '';
  if (await isSimulated(proxy, host)) return undefined;
  const [first] = getObjects(pod, 'spec', 'containers').flatMap((one) => getObjects(one, 'ports'));
  const fallback = getInt(first, 'containerPort') || (scheme === 'https' ? 443 : 80);
  return { host, port: port === '' ? fallback : parsePort(port), transport: transportOf(scheme) };
}

async function serviceAddress(query: TargetQuery): Promise<Address | undefined> {
  const { deps, proxy, object: service, scheme, port } = query;
  const { namespace = '', name = '' } = service.metadata;
  const numbered = getObjects(service, 'spec', 'ports').find(
    (each) => String(getInt(each, 'port')) === port,
  );
  const slices = await proxy.services.endpointSlices(namespace, name);
  const ready = [...readyEndpoints(slices, numbered ? getString(numbered, 'name') : port)];
  const start = Math.floor(deps.random() * ready.length);
  for (const { address, podName } of [...ready.slice(start), ...ready.slice(0, start)]) {
    // Anyone who may write Endpoints could otherwise reach any host through this server.
    const pod = await readCore(deps, 'pods', namespace, podName);
    if (podIps(pod).includes(address.host) && !(await isSimulated(proxy, address.host)))
      return { ...address, transport: transportOf(scheme) };
  }
  return undefined;
}

const notGlobalUnicast = new BlockList();
for (const range of ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/4'])
  notGlobalUnicast.addSubnet(range.split('/')[0] ?? '', Number(range.split('/')[1]));
notGlobalUnicast.addAddress('255.255.255.255');
notGlobalUnicast.addSubnet('::', 127, 'ipv6');
notGlobalUnicast.addSubnet('fe80::', 10, 'ipv6');
notGlobalUnicast.addSubnet('ff00::', 8, 'ipv6');

/** Private ranges count as global, as in Go. IPv4 rules also match IPv4-mapped addresses. */
export const isGlobalUnicast = (host: string): boolean =>
  isIP(host) !== 0 && !notGlobalUnicast.check(host, isIP(host) === 6 ? 'ipv6' : 'ipv4');
