// Serves metrics.k8s.io from the behaviors of Pods. A request reads the Pods or Nodes through the
// usual verbs, so selectors and paging work, and a server that does not lead can answer too.
import { getOrCompute } from '../runtime/collections/collections.ts';
import { encodeUtf8, decodeUtf8 } from '../runtime/text/utf8.ts';
import { notFound } from '../apiserver/apimachinery/api-error.ts';
import { parseTrustedJson, stringifyJson } from '../apiserver/apimachinery/json/json.ts';
import type { JsonObject } from '../apiserver/apimachinery/kube-object.ts';
import { formatQuantity } from '../apiserver/apimachinery/quantity.ts';
import type { SchemaNode } from '../apiserver/apimachinery/schema-node.ts';
import { formatTime } from '../apiserver/apimachinery/time.ts';
import type { Node, Observed, Pod } from '../apiserver/kinds/objects.ts';
import type { Resource } from '../apiserver/kinds/resource.ts';
import {
  withRequestChanges,
  type RestReply,
  type RestRequest,
} from '../apiserver/rest/rest-request.ts';
import { yieldBeforeItem } from '../runtime/scheduler/yield.ts';
import type { ContainerUsage } from './kubelet/usage.ts';
import { isKubeletRunning } from './nodes.ts';
import type { SimulationSettings } from './settings.ts';
import { anyVersion, type ControllerApi } from '../controllers/framework/controller-api.ts';

const group = 'metrics.k8s.io';

const stringSchema: SchemaNode = { type: 'string' };
const usageSchema: SchemaNode = { type: 'object', additionalProperties: stringSchema };
const containerSchema: SchemaNode = {
  type: 'object',
  properties: { name: stringSchema, usage: usageSchema },
};

const kinds = [
  { plural: 'nodes', kind: 'NodeMetrics', fields: { usage: usageSchema } },
  {
    plural: 'pods',
    kind: 'PodMetrics',
    fields: { containers: { type: 'array', items: containerSchema } satisfies SchemaNode },
  },
];

function coreResource({ resources }: Pick<ControllerApi, 'resources'>, plural: string): Resource {
  const resource = resources.find('', 'v1', plural);
  if (resource === undefined) throw new Error(`${plural} are not served`);
  return resource;
}

type MetricsApiDeps = Pick<ControllerApi, 'release' | 'resources' | 'types'>;

/** Adds the group to discovery and OpenAPI. Like custom resources, it has no protobuf encoding. */
export function registerMetricsApi(api: MetricsApiDeps): void {
  // Kubernetes 1.37 promotes the group without changes.
  if (api.release.minor >= 37) registerVersion(api, 'v1');
  registerVersion(api, 'v1beta1');
}

function registerVersion(api: MetricsApiDeps, version: string): void {
  const apiVersion = `${group}/${version}`;
  for (const { plural, kind, fields } of kinds) {
    const schema = `io.k8s.metrics.pkg.apis.metrics.${version}.${kind}`;
    api.types.put(schema, {
      type: 'object',
      description: `The simulated CPU and memory use of one of the cluster's ${plural}.`,
      properties: { timestamp: stringSchema, window: stringSchema, ...fields },
      'x-kubernetes-group-version-kind': [{ group, version, kind }],
    });
    const path = `${group}/${plural}`;
    api.resources.put([
      {
        group,
        version,
        plural,
        singular: '',
        kind,
        listKind: `${kind}List`,
        shortNames: [],
        categories: [],
        scope: coreResource(api, plural).scope,
        verbs: ['get', 'list'],
        schema,
        storage: { path, kubernetesPath: path, apiVersion, kind },
        subresources: {},
        columns: [],
        selectableFields: {},
        strategy: {},
        hasGeneration: false,
        isCustom: true,
        virtual: true,
      },
    ]);
  }
}

function formatUsage(containers: readonly ContainerUsage[]): JsonObject {
  const total = (field: 'cpuMillis' | 'memoryBytes'): bigint =>
    BigInt(Math.ceil(containers.reduce((sum, container) => sum + container[field], 0)));
  return {
    cpu: formatQuantity({ nano: total('cpuMillis') * 1_000_000n, format: 'DecimalSI' }),
    memory: formatQuantity({ nano: total('memoryBytes') * 1_000_000_000n, format: 'BinarySI' }),
  };
}

// Safe because the bytes are a stored object, whose kind the caller knows.
const parse = (bytes: Uint8Array): Pod & Node => parseTrustedJson(decodeUtf8(bytes)) as Pod & Node;

type Measure = (object: Pod & Node) => JsonObject | undefined;

/** Returns a function from a Pod or a Node to its metrics. A stopped Node reports none. */
async function createMeasure(
  api: ControllerApi,
  plural: string,
  podUsage: SimulationSettings['podUsage'],
): Promise<Measure> {
  const others = await api
    .lister(coreResource(api, plural === 'pods' ? 'nodes' : 'pods'))
    .list(undefined, anyVersion);
  if (plural === 'pods') {
    const nodes = others.map(({ bytes }) => parse(bytes));
    const running = new Set(nodes.filter(isKubeletRunning).map(({ metadata }) => metadata.name));
    return (pod: Pod) => {
      const usage = running.has(pod.spec.nodeName ?? '') ? podUsage(pod) : [];
      const containers = usage.map((each) => ({ name: each.name, usage: formatUsage([each]) }));
      return containers.length > 0 ? { containers } : undefined;
    };
  }
  const usageByNode = new Map<string | undefined, ContainerUsage[]>();
  for (const { bytes } of others) {
    await yieldBeforeItem(bytes.length);
    const pod: Pod = parse(bytes);
    getOrCompute(usageByNode, pod.spec.nodeName, () => []).push(...podUsage(pod));
  }
  return (node: Node) =>
    isKubeletRunning(node)
      ? { usage: formatUsage(usageByNode.get(node.metadata.name) ?? []) }
      : undefined;
}

/** Serves a get or a list that has already been authorized. */
export type ReadObjects = (request: RestRequest) => Promise<RestReply>;

export async function readMetrics(
  api: ControllerApi,
  request: RestRequest,
  read: ReadObjects,
  podUsage: SimulationSettings['podUsage'],
): Promise<RestReply> {
  const { kind, plural, version } = request.resource;
  const apiVersion = `${group}/${version}`;
  const source = withRequestChanges(request, { resource: coreResource(api, plural) });
  const reply = await read(source);
  const measure = await createMeasure(api, plural, podUsage);
  const timestamp = formatTime(api.objectTimeMs());
  const toEntry = (bytes: Uint8Array): { bytes: Uint8Array } | undefined => {
    const object = parse(bytes);
    const metrics = measure(object);
    if (metrics === undefined) return undefined;
    const { name, namespace, labels }: Observed['metadata'] = object.metadata;
    const metadata = { name, namespace, creationTimestamp: timestamp, labels };
    const json = { kind, apiVersion, metadata, timestamp, window: '15s', ...metrics };
    return { bytes: encodeUtf8(stringifyJson(json)) };
  };
  if (reply.type === 'list') {
    const entries = [];
    for (const { bytes } of reply.page.entries) {
      await yieldBeforeItem(bytes.length);
      entries.push(toEntry(bytes) ?? []);
    }
    return { type: 'list', page: { ...reply.page, entries: entries.flat() } };
  }
  const entry = reply.type === 'object' ? toEntry(reply.entry.bytes) : undefined;
  if (entry === undefined) throw notFound(request.resource, request.name ?? '');
  return { type: 'object', code: 200, entry };
}
