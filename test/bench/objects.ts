// The objects that the cases write, and the requests that create them.
import type { Request } from './client.ts';
import { retry, type Server } from './server.ts';

export const paths = {
  pods: '/api/v1/namespaces/default/pods',
  configMaps: '/api/v1/namespaces/default/configmaps',
  deployments: '/apis/apps/v1/namespaces/default/deployments',
  statefulSets: '/apis/apps/v1/namespaces/default/statefulsets',
  services: '/api/v1/namespaces/default/services',
};

const pad = 'x'.repeat(1200);
const labels = { app: 'load' };

const podSpec = {
  containers: [
    {
      name: 'main',
      image: 'registry.example/app:1.2.3',
      ports: [{ containerPort: 8080 }],
      env: [{ name: 'A', value: 'b' }],
      resources: { requests: { cpu: '100m', memory: '64Mi' } },
    },
  ],
};

export const post = (path: string, body: object): Request => ({ method: 'POST', path, body });

export const createPod = (index: number): Request =>
  post(paths.pods, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `pod-${index}`, labels, annotations: { pad } },
    spec: podSpec,
  });

export const createConfigMap = (index: number): Request =>
  post(paths.configMaps, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `config-${index}`, labels },
    data: { pad },
  });

const buildWorkloadSpec = (name: string, replicas: number): object => ({
  replicas,
  selector: { matchLabels: { app: name } },
  template: { metadata: { labels: { app: name } }, spec: podSpec },
});

export const buildDeployment = (name: string, replicas: number): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: buildWorkloadSpec(name, replicas),
});

export const buildStatefulSet = (name: string, replicas: number): object => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name },
  spec: { ...buildWorkloadSpec(name, replicas), serviceName: name },
});

const group = 'bench.example';
const pluralOf = (kind: string): string => `${kind.toLowerCase()}s`;
export const pathOf = (kind: string): string =>
  `/apis/${group}/v1/namespaces/default/${pluralOf(kind)}`;

/** Creates a CRD with the given schema for `spec`, and waits until it is established. */
export async function installCrd({ client }: Server, kind: string, spec: object): Promise<void> {
  const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
  const name = `${pluralOf(kind)}.${group}`;
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } };
  await client.send(
    post(path, {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name },
      spec: {
        group,
        scope: 'Namespaced',
        names: { plural: pluralOf(kind), kind },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    }),
  );
  await retry(() => client.getText(pathOf(kind)));
}

export const createCustomResource = (kind: string, name: string, spec: object): Request =>
  post(pathOf(kind), { apiVersion: `${group}/v1`, kind, metadata: { name, labels }, spec });

export const widgetSchema = {
  type: 'object',
  properties: {
    replicas: { type: 'integer' },
    strategy: { type: 'string', maxLength: 20 },
    pad: { type: 'string' },
    ports: {
      type: 'array',
      maxItems: 20,
      items: {
        type: 'object',
        properties: { name: { type: 'string', maxLength: 63 }, port: { type: 'integer' } },
      },
    },
  },
};

const widgetSpec = {
  replicas: 3,
  strategy: 'Rolling',
  pad,
  ports: Array.from({ length: 5 }, (_, i) => ({ name: `port-${i}`, port: 8000 + i })),
};

export const createWidget = (index: number): Request =>
  createCustomResource('Widget', `widget-${index}`, widgetSpec);
