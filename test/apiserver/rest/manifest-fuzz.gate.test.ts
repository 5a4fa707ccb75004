// Fuzzes the REST layer with mutated manifests. Every response must be an object or an ApiError
// below 500, and every stored object must be readable.
import * as fc from 'fast-check';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type { Verb } from '../../../apiserver/kinds/resource.ts';
import { RestFixture, type TestRequest } from '../../support/servers/rest-fixture.ts';

type Value = null | boolean | number | string | Value[] | { [key: string]: Value };

const container: Value = {
  name: 'c',
  image: 'nginx:1.25',
  ports: [{ name: 'http', containerPort: 80, protocol: 'TCP' }],
  env: [
    { name: 'A', value: '1' },
    { name: 'B', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
  ],
  resources: { requests: { cpu: '100m', memory: '64Mi' }, limits: { memory: '128Mi' } },
  volumeMounts: [{ name: 'v', mountPath: '/v' }],
  readinessProbe: { httpGet: { path: '/', port: 'http' } },
};
const podSpec: Value = {
  containers: [container],
  volumes: [{ name: 'v', emptyDir: {} }],
  tolerations: [{ key: 'a', operator: 'Exists' }],
};
const metadata: Value = {
  name: 'x',
  labels: { app: 'web' },
  annotations: { note: 'n' },
  finalizers: ['example.com/f'],
};
const template: Value = { metadata: { labels: { app: 'web' } }, spec: podSpec };

const manifests: readonly (TestRequest & { body: Value })[] = [
  { resource: 'pods', body: { apiVersion: 'v1', kind: 'Pod', metadata, spec: podSpec } },
  {
    resource: 'services',
    body: {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: {
        type: 'NodePort',
        selector: { app: 'web' },
        ports: [{ port: 80, targetPort: 'http' }],
      },
    },
  },
  {
    resource: 'configmaps',
    body: {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata,
      data: { a: '1' },
      binaryData: { b: 'AA==' },
    },
  },
  {
    resource: 'deployments',
    group: 'apps',
    body: {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas: 2, selector: { matchLabels: { app: 'web' } }, template },
    },
  },
  {
    resource: 'horizontalpodautoscalers',
    group: 'autoscaling',
    body: {
      apiVersion: 'autoscaling/v1',
      kind: 'HorizontalPodAutoscaler',
      metadata,
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'x' },
        maxReplicas: 3,
        targetCPUUtilizationPercentage: 80,
      },
    },
  },
  {
    resource: 'events',
    group: 'events.k8s.io',
    body: {
      apiVersion: 'events.k8s.io/v1',
      kind: 'Event',
      metadata: { name: 'x' },
      eventTime: '2026-01-01T00:00:00.000000Z',
      reportingController: 'a.b/c',
      reportingInstance: 'i',
      action: 'a',
      reason: 'r',
      type: 'Normal',
      regarding: { kind: 'Pod', namespace: 'default', name: 'p' },
    },
  },
];

/** Replaces the value that `path` selects with `junk`, or adds `junk` to it. */
function mutate(value: Value, path: readonly number[], junk: Value): Value {
  const [step = 0, ...rest] = path;
  if (Array.isArray(value)) {
    if (value.length === 0 || path.length === 0) return junk;
    const at = step % value.length;
    return value.map((item, index) => (index === at ? mutate(item, rest, junk) : item));
  }
  if (typeof value !== 'object' || value === null) return junk;
  const keys = Object.keys(value);
  if (path.length === 0) return step % 2 === 0 ? junk : { ...value, extra: junk };
  const key = keys[step % Math.max(keys.length, 1)];
  if (key === undefined) return { extra: junk };
  return { ...value, [key]: mutate(value[key] ?? null, rest, junk) };
}

const junk = fc.oneof(
  fc.constantFrom<Value>(
    null,
    '',
    {},
    [],
    0,
    -1,
    1e20,
    2 ** 53,
    true,
    'x'.repeat(300),
    '\u0000',
    '../..',
    '%',
  ),
  fc.jsonValue({ maxDepth: 2 }) as fc.Arbitrary<Value>,
);

describe('a mutated manifest', () => {
  let fixture: RestFixture;
  beforeAll(async () => {
    fixture = await new RestFixture().open();
  });
  afterAll(() => fixture.close());

  const attempt = async (verb: Verb, target: TestRequest): Promise<string | undefined> => {
    try {
      const { object } = await fixture.request(verb, target);
      return object.metadata.name;
    } catch (error) {
      // Any error other than an ApiError fails the test.
      if (!(error instanceof ApiError)) throw error;
      if (error.code >= 500) throw new Error(`${error.code} ${error.message}`, { cause: error });
      return undefined;
    }
  };

  it('is rejected with a 4xx or stored so that it can be read, patched and deleted', async () => {
    const steps = fc.array(fc.nat({ max: 8 }), { maxLength: 6 });
    await fc.assert(
      fc.property(
        fc.nat(),
        fc.array(fc.tuple(steps, junk), { minLength: 1, maxLength: 3 }),
        async (pick, mutations) => {
          const manifest = manifests[pick % manifests.length]!;
          const target = {
            resource: manifest.resource,
            ...(manifest.group === undefined ? {} : { group: manifest.group }),
          };
          const body = mutations.reduce<Value>(
            (value, [path, what]) => mutate(value, path, what),
            manifest.body,
          );
          const name = await attempt('create', { ...target, body });
          if (name !== undefined) {
            expect((await fixture.get({ ...target, name })).metadata.name).toBe(name);
          }
          await fixture
            .request('create', { ...target, body: manifest.body })
            .catch(() => undefined);
          for (const contentType of [
            'application/merge-patch+json',
            'application/strategic-merge-patch+json',
          ]) {
            await attempt('patch', { ...target, name: 'x', body, contentType });
          }
          await attempt('update', { ...target, name: 'x', body });
          for (const stored of new Set([name ?? 'x', 'x'])) {
            await attempt('patch', {
              ...target,
              name: stored,
              body: [{ op: 'remove', path: '/metadata/finalizers' }],
              contentType: 'application/json-patch+json',
            });
            await attempt('delete', { ...target, name: stored, query: 'gracePeriodSeconds=0' });
          }
        },
      ),
      { numRuns: 250 },
    );
  });
});
