// Like kube-apiserver, the server drops fields of disabled feature gates unless the existing object
// already uses them.
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { defaultRelease, Release } from '../../../apiserver/releases/release.ts';
import {
  dropDisabledFields,
  remedy,
  keepsDisabledFields,
  findRejectedValues,
  findUnknownFields,
} from '../../../apiserver/rest/release-rules.ts';
import { kubernetesTypes, loadBuiltInTypes } from '../../../apiserver/schema/type-registry.ts';
import { testCluster } from '../../../cluster/testing/index.ts';
import { pod } from '../../support/objects/objects.ts';
import { objectOf } from '../kinds/support.ts';
import { openRest } from './open-rest.ts';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });
const sources = [{ clusterTrustBundle: { name: 'a', path: 'b' } }, { configMap: { name: 'c' } }];
const container: JsonObject = {
  name: 'a',
  image: 'i:1',
  lifecycle: { stopSignal: 'SIGUSR1' },
};
const spec: JsonObject = {
  containers: [container, { ...container, name: 'b', lifecycle: {} }],
  volumes: [{ name: 'v', projected: { sources } }],
  schedulingGroup: { podGroupName: 'g' },
};

const slice = (device: JsonObject): JsonObject => ({
  driver: 'd.example',
  nodeName: 'n',
  pool: { name: 'p', generation: 1, resourceSliceCount: 1 },
  devices: [{ name: 'd', ...device }],
});

it('drops disabled fields from a Pod and a Pod template', async () => {
  const template = { metadata: { labels: { a: 'b' } }, spec };
  const selector = { matchLabels: { a: 'b' } };
  const pod = objectOf('Pod', 'p', { spec });
  const set: KubeObject = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 's' },
    spec: {
      selector,
      template,
      serviceName: 'x',
      updateStrategy: { rollingUpdate: { maxUnavailable: 2, partition: 1 } },
    },
  };
  // Safe because the assertions below check the shape.
  const created = (await cluster.client().create(set)) as JsonObject;
  expect(created).toHaveProperty('spec.updateStrategy.rollingUpdate', { partition: 1 });
  const ofSet = (created['spec'] as JsonObject)['template'];
  for (const { spec: left } of [await cluster.client().create(pod), ofSet] as JsonObject[]) {
    expect(left).not.toHaveProperty('schedulingGroup');
    expect(left).not.toHaveProperty('containers.0.lifecycle');
    expect(left).toHaveProperty('containers.1.lifecycle', {});
    expect(left).toHaveProperty('volumes.0.projected.sources.0', {});
  }
});

it.each([
  ['an empty namespace', undefined, ''],
  ['another namespace (with dataSource set)', { kind: 'PersistentVolumeClaim', name: 'x' }, 'n'],
])(
  'a PVC whose dataSourceRef has %s can still be updated',
  async (_what, dataSource, namespace) => {
    const client = cluster.client();
    const claim = objectOf('PersistentVolumeClaim', 'c', {
      spec: {
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1' } },
        ...(dataSource && { dataSource }),
        dataSourceRef: { kind: 'PersistentVolumeClaim', name: 'x', namespace },
      },
    });
    const created = await client.create(claim);
    expect(created).toHaveProperty('spec.dataSource', {
      apiGroup: null,
      kind: 'PersistentVolumeClaim',
      name: 'x',
    });
    expect(created).toHaveProperty('spec.dataSourceRef.name', 'x');
    created.metadata.labels = { a: 'b' };
    expect((await client.update(created))['spec']).toEqual(created['spec']);
  },
);

it.each<[string, string, JsonObject, JsonObject]>([
  ['coordination.k8s.io/v1', 'Lease', { strategy: 'x', preferredHolder: 'y' }, {}],
  [
    'storage.k8s.io/v1',
    'CSIDriver',
    { preventPodSchedulingIfMissing: true, requiresRepublish: true },
    { requiresRepublish: true },
  ],
  [
    'resource.k8s.io/v1',
    'ResourceSlice',
    slice({
      nodeAllocatableResourceMappings: { cpu: {} },
      attributes: { a: { int: 1, ints: [1] } },
    }),
    slice({ attributes: { a: { int: 1 } } }),
  ],
])('%s: drops disabled fields from a %s', async (apiVersion, kind, inputSpec, left) => {
  const created = await cluster
    .client()
    .create(objectOf(kind, 'a.b', { apiVersion, spec: inputSpec }));
  expect(created['spec']).toMatchObject(left);
  for (const field of Object.keys(inputSpec))
    if (!Object.hasOwn(left, field)) expect(created['spec']).not.toHaveProperty(field);
  expect(JSON.stringify(created)).not.toMatch(/Mappings|"ints"/);
});

it('drops disabled fields from Pod status and ephemeral containers', async () => {
  const client = cluster.client();
  const created = await client.create(objectOf('Pod', 'p', { spec }));
  const added = { ephemeralContainers: [{ ...container, name: 'e' }] };
  const debugged = await client
    .subresource(created, 'ephemeralcontainers')
    .patch({ spec: added }, { type: 'strategic' });
  expect(debugged).toHaveProperty('spec.ephemeralContainers.0.name', 'e');
  expect(debugged).not.toHaveProperty('spec.ephemeralContainers.0.lifecycle');
  const volumeMounts = [{ name: 'v', mountPath: '/v', volumeStatus: { image: { imageRef: 'x' } } }];
  const status = { containerStatuses: [{ name: 'a', volumeMounts }] };
  const patched = await client.subresource(created, 'status').patch({ status });
  expect(patched).toHaveProperty('status.containerStatuses.0.volumeMounts.0', {
    name: 'v',
    mountPath: '/v',
  });
});

it('drops configSource from a Node', async () => {
  const configMap = { name: 'a', namespace: 'b', kubeletConfigKey: 'c' };
  const created = await cluster
    .client()
    .create(objectOf('Node', 'n', { spec: { configSource: { configMap } } }));
  expect(created).not.toHaveProperty('spec.configSource');
});

it('keeps disabled fields that the old object already has', () => {
  const deps = { release: defaultRelease, types: kubernetesTypes };
  const next = objectOf('Pod', 'p', { spec: structuredClone(spec) });
  dropDisabledFields(deps, 'io.k8s.api.core.v1.Pod', next, objectOf('Pod', 'p', { spec }));
  expect(next['spec']).toEqual(spec);
});

it.each([
  [{ replacement: 'b' }, 34, 'does not exist in this form; write b'],
  [{ removed: 34 }, 34, 'was removed in Kubernetes 1.34'],
  [{ since: 35 }, 34, 'requires Kubernetes 1.35'],
  [{ gate: 'EnvFiles' }, 33, 'requires Kubernetes 1.35'],
  [{ gate: 'EnvFiles' }, 34, 'requires the feature gate EnvFiles'],
  [{ gate: 'CSIVolumeHealth' }, 34, 'requires the feature gate CSIVolumeHealth'],
])('the feature %j in 1.%i %s', (feature, minor, text) => {
  expect(remedy(feature, new Release({ minor }))).toBe(text);
});

it.each([
  [32, 'Pod', { subresource: 'status' }, true],
  [33, 'Pod', { subresource: 'status' }, false],
  [32, 'Node', { subresource: 'status' }, false],
  [32, 'Pod', {}, false],
  [32, 'Pod', { subresource: 'status', value: {} }, false],
])('in 1.%i, a write of a %s with %j keeps disabled fields: %s', (minor, kind, request, isKept) => {
  expect(
    keepsDisabledFields({ deps: { release: new Release({ minor }) }, resource: { kind }, request }),
  ).toBe(isKept);
});

describe('an older release', () => {
  const gates = { RelaxedDNSSearchValidation: false };
  const depsOf = (minor) => ({ release: new Release({ minor, gates }), types: loadBuiltInTypes() });
  const relaxed = { dnsConfig: { searches: ['_a'] } };

  it.each([
    [33, 'Deployment', 1],
    [33, 'ReplicaSet', 0],
    [33, 'StatefulSet', 0],
    [34, 'StatefulSet', 1],
  ])('1.%i rejects in the template of an owned %s %i values', (minor, kind, count) => {
    const metadata = { ownerReferences: [{ kind: 'Deployment', controller: true }] };
    const errors = findRejectedValues(depsOf(minor), `io.k8s.api.apps.v1.${kind}`, {
      kind,
      metadata,
      spec: { template: { spec: relaxed } },
    });
    const message =
      'Invalid value: "_a": this value requires the feature gate RelaxedDNSSearchValidation';
    expect(errors.map((it) => it.message)).toEqual(Array(count).fill(message));
  });

  it("keeps kube-apiserver's message, with the remedy as a hint", () => {
    expect(
      findRejectedValues(depsOf(34), 'io.k8s.api.autoscaling.v2.HorizontalPodAutoscaler', {
        spec: { minReplicas: 0 },
      }),
    ).toMatchObject([
      {
        message: 'Invalid value: 0: must be greater than or equal to 1',
        hint: 'this value requires the feature gate HPAScaleToZero',
      },
    ]);
  });

  it('drops an unknown field that is added after decoding', () => {
    const template = { spec: { hostnameOverride: 'a' } };
    const args = [depsOf(33), 'io.k8s.api.apps.v1.StatefulSet', { spec: { template } }];
    expect([...findUnknownFields(...args).values()]).toEqual([['hostnameOverride']]);
    dropDisabledFields(...args);
    expect([template.spec, findUnknownFields(...args)]).toEqual([{}, undefined]);
  });

  it('lets an update keep the features that the stored object uses, and add no other', async () => {
    const rest = await openRest();
    const withSpec = (fields) => ({
      metadata: { name: 'a' },
      template: { spec: pod('a', { hostnameOverride: 'a', ...fields }).spec },
    });
    await rest.send('create podtemplates', withSpec());
    rest.deps.release = depsOf(33).release;
    const { template } = await rest.send(
      'update podtemplates/a',
      withSpec({ schedulingGroup: {} }),
    );
    expect([template.spec.hostnameOverride, rest.warnings]).toEqual([
      'a',
      ['unknown field "template.spec.schedulingGroup"'],
    ]);
    expect(await rest.outcome('update podtemplates/a', withSpec(relaxed))).toMatch(/^422/);
    expect(await rest.outcome('update podtemplates/a', withSpec(), { namespace: 'other' })).toMatch(
      /^404/,
    );
  });
});
