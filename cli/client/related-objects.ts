// Reads the objects that `describe` shows beside a Service, a Node or an Ingress.
import {
  getInt,
  getObject,
  getObjects,
  getString,
  getStrings,
} from '../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { ServerError, type ApiClient } from '../../client/api-client.ts';
import { readList } from './objects.ts';
import { readObject } from './writer.ts';

export interface RelatedTable {
  readonly heading: string;
  readonly columns: readonly string[];
  /** The rows, or why they could not be read. */
  readonly rows: readonly (readonly string[])[] | Error;
}

interface Relation extends Omit<RelatedTable, 'rows'> {
  readonly readRows: (client: ApiClient, object: KubeObject) => Promise<string[][]>;
}

const relationsByKind = new Map<string, Relation>([
  [
    'v1 Service',
    {
      heading: 'Endpoints',
      columns: ['ADDRESS', 'PORTS', 'READY', 'TARGET'],
      readRows: readEndpoints,
    },
  ],
  [
    'v1 Node',
    { heading: 'Non-terminated Pods', columns: ['NAMESPACE', 'NAME', 'PHASE'], readRows: readPods },
  ],
  [
    'networking.k8s.io/v1 Ingress',
    {
      heading: 'Backends',
      columns: ['HOST', 'PATH', 'BACKEND', 'ENDPOINTS'],
      readRows: readBackends,
    },
  ],
]);

export async function readRelated(client: ApiClient, object: KubeObject): Promise<RelatedTable[]> {
  const relation = relationsByKind.get(`${object.apiVersion} ${object.kind}`);
  if (relation === undefined) return [];
  const { heading, columns, readRows } = relation;
  const rows = await readRows(client, object).catch((error: unknown) => {
    if (error instanceof ServerError) return error;
    throw error;
  });
  return [{ heading, columns, rows }];
}

async function readEndpoints(client: ApiClient, service: KubeObject): Promise<string[][]> {
  return (await readSlices(client, service)).flatMap((slice) =>
    getObjects(slice, 'endpoints').map((endpoint) => endpointRow(endpoint, slice)),
  );
}

async function readSlices(client: ApiClient, service: KubeObject): Promise<readonly KubeObject[]> {
  const { name = '', namespace = '' } = service.metadata;
  const path = `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`;
  const labelSelector = `kubernetes.io/service-name=${name}`;
  return (await readList(client, path, { labelSelector })).items;
}

/** An endpoint without the condition counts as ready. */
const isReady = (endpoint: JsonObject): boolean =>
  getObject(endpoint, 'conditions')?.['ready'] !== false;

function endpointRow(endpoint: JsonObject, slice: KubeObject): string[] {
  const ports = getObjects(slice, 'ports').map(
    (port) => `${getInt(port, 'port')}/${getString(port, 'protocol')}`,
  );
  const name = getString(endpoint, 'targetRef', 'name');
  const target = name === '' ? '<none>' : `${getString(endpoint, 'targetRef', 'kind')}/${name}`;
  return [
    getStrings(endpoint, 'addresses').join(),
    ports.join() || '<none>',
    String(isReady(endpoint)),
    target,
  ];
}

async function readPods(client: ApiClient, node: KubeObject): Promise<string[][]> {
  const { name = '' } = node.metadata;
  const fieldSelector = `spec.nodeName=${name},status.phase!=Succeeded,status.phase!=Failed`;
  const { items } = await readList(client, '/api/v1/pods', { fieldSelector });
  return items.map((pod) => [
    pod.metadata.namespace ?? '',
    pod.metadata.name,
    getString(pod, 'status', 'phase'),
  ]);
}

async function readBackends(client: ApiClient, ingress: KubeObject): Promise<string[][]> {
  const { namespace = '' } = ingress.metadata;
  const defaultBackend = getObject(ingress, 'spec', 'defaultBackend');
  const routes = getObjects(ingress, 'spec', 'rules').flatMap((rule) =>
    getObjects(rule, 'http', 'paths').map((path) => ({
      host: getString(rule, 'host') || '*',
      path: getString(path, 'path') || '*',
      backend: getObject(path, 'backend') ?? {},
    })),
  );
  if (defaultBackend) routes.push({ host: '*', path: '<default>', backend: defaultBackend });
  const rows: string[][] = [];
  for (const { host, path, backend } of routes)
    rows.push([host, path, ...(await describeBackend(client, namespace, backend))]);
  return rows;
}

/** Returns the backend's name, and its ready endpoints or why it has none. */
async function describeBackend(
  client: ApiClient,
  namespace: string,
  backend: JsonObject,
): Promise<[string, string]> {
  const resource = getObject(backend, 'resource');
  if (resource) return [`${getString(resource, 'kind')}/${getString(resource, 'name')}`, ''];
  const name = getString(backend, 'service', 'name');
  const wanted =
    getString(backend, 'service', 'port', 'name') || getInt(backend, 'service', 'port', 'number');
  const label = `${name}:${wanted}`;
  try {
    const service = await readObject(client, `/api/v1/namespaces/${namespace}/services/${name}`);
    const externalName = getString(service, 'spec', 'externalName');
    if (externalName !== '') return [label, externalName];
    const port = getObjects(service, 'spec', 'ports').find(
      (it) => it['name'] === wanted || it['port'] === wanted,
    );
    if (port === undefined) return [label, `<error: the Service has no port ${wanted}>`];
    const addresses = (await readSlices(client, service)).flatMap((slice) =>
      readyAddressesOf(slice, getString(port, 'name')),
    );
    return [label, addresses.join() || '<none>'];
  } catch (error) {
    if (!(error instanceof ServerError)) throw error;
    return [label, `<error: ${error.status?.message ?? error.message}>`];
  }
}

function readyAddressesOf(slice: KubeObject, portName: string): string[] {
  const port = getObjects(slice, 'ports').find((it) => getString(it, 'name') === portName);
  if (port === undefined) return [];
  return getObjects(slice, 'endpoints')
    .filter(isReady)
    .flatMap((endpoint) => getStrings(endpoint, 'addresses'))
    .map(
      (address) => `${address.includes(':') ? `[${address}]` : address}:${getInt(port, 'port')}`,
    );
}
