// Reads the objects that `describe` shows beside a Service or a Node.
import {
  getInt,
  getObject,
  getObjects,
  getString,
  getStrings,
} from '../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import { ServerError, type ApiClient } from '../../client/api-client.js';
import { readList } from './objects.js';

export interface RelatedTable {
  readonly heading: string;
  readonly columns: readonly string[];
  /** The rows, or why they could not be read. */
  readonly rows: readonly (readonly string[])[] | Error;
}

interface Relation extends Omit<RelatedTable, 'rows'> {
  readonly readRows: (client: ApiClient, object: KubeObject) => Promise<string[][]>;
}

const relationsOfCoreKinds = new Map<string, Relation>([
  [
    'Service',
    {
      heading: 'Endpoints',
      columns: ['ADDRESS', 'PORTS', 'READY', 'TARGET'],
      readRows: readEndpoints,
    },
  ],
  [
    'Node',
    { heading: 'Non-terminated Pods', columns: ['NAMESPACE', 'NAME', 'PHASE'], readRows: readPods },
  ],
]);

export async function readRelated(client: ApiClient, object: KubeObject): Promise<RelatedTable[]> {
  const relation = relationsOfCoreKinds.get(object.kind);
  if (relation === undefined || object.apiVersion !== 'v1') return [];
  const { heading, columns, readRows } = relation;
  const rows = await readRows(client, object).catch((error: unknown) => {
    if (error instanceof ServerError) return error;
    throw error;
  });
  return [{ heading, columns, rows }];
}

async function readEndpoints(client: ApiClient, service: KubeObject): Promise<string[][]> {
  const { name = '', namespace = '' } = service.metadata;
  const path = `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`;
  const labelSelector = `kubernetes.io/service-name=${name}`;
  const { items } = await readList(client, path, { labelSelector });
  return items.flatMap((slice) =>
    getObjects(slice, 'endpoints').map((endpoint) => endpointRow(endpoint, slice)),
  );
}

function endpointRow(endpoint: JsonObject, slice: KubeObject): string[] {
  const ports = getObjects(slice, 'ports').map(
    (port) => `${getInt(port, 'port')}/${getString(port, 'protocol')}`,
  );
  // An endpoint without the condition counts as ready.
  const isReady = getObject(endpoint, 'conditions')?.['ready'] !== false;
  const name = getString(endpoint, 'targetRef', 'name');
  const target = name === '' ? '<none>' : `${getString(endpoint, 'targetRef', 'kind')}/${name}`;
  return [
    getStrings(endpoint, 'addresses').join(),
    ports.join() || '<none>',
    String(isReady),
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
