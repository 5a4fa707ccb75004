// Tests the admission plugins that kube-apiserver enables by default.
import type { JsonObject, KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { testCluster } from '../../../../cluster/testing/index.ts';
import { defaultPlugins } from '../../../../apiserver/admission/plugins/default-plugins.ts';
import { lookupsOf, runAdmission } from './admit.ts';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

const make = (apiVersion: string, kind: string, name: string, rest: object = {}) =>
  cluster
    .client()
    .create<KubeObject & JsonObject>({ apiVersion, kind, metadata: { name }, ...rest });
const pod = (name: string, spec: object = {}) =>
  make('v1', 'Pod', name, { spec: { containers: [{ name: 'c', image: 'i:1' }], ...spec } });
const priorityClass = (name: string, value: number, rest: object = {}) =>
  make('scheduling.k8s.io/v1', 'PriorityClass', name, { value, ...rest });
const createPvc = (name: string, spec: object = {}) =>
  make('v1', 'PersistentVolumeClaim', name, {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
  });

describe('a Pod', () => {
  it('gets its priority from its PriorityClass, the global default, or zero', async () => {
    expect((await pod('plain'))['spec']).toMatchObject({
      priority: 0,
      preemptionPolicy: 'PreemptLowerPriority',
    });
    await priorityClass('high', 1_000, { preemptionPolicy: 'Never' });
    expect((await pod('high', { priorityClassName: 'high' }))['spec']).toMatchObject({
      priority: 1_000,
      preemptionPolicy: 'Never',
    });
    await expect(pod('unknown', { priorityClassName: 'none' })).rejects.toThrow(
      'pods "unknown" is forbidden: no PriorityClass with name none was found',
    );
    await expect(pod('own', { priority: 5 })).rejects.toThrow(
      '(5) must not be provided in pod spec',
    );
    const two = ['a', 'b'].map((name) => priorityClass(name, 7, { globalDefault: true }));
    const created = await Promise.allSettled(two);
    expect(created.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
    expect((await pod('usual'))['spec']).toMatchObject({ priority: 7 });
  });

  it('keeps its priority when an update omits it', async () => {
    await priorityClass('high', 1_000, { preemptionPolicy: 'Never' });
    const stored = await pod('web', { priorityClassName: 'high' });
    // Safe because a Pod has a spec.
    const spec: JsonObject = { ...(stored['spec'] as JsonObject) };
    delete spec['priority'];
    delete spec['preemptionPolicy'];
    const replaced = await cluster.client().update({ ...stored, spec });
    expect(replaced['spec']).toEqual(stored['spec']);
  });

  it('gets 300-second not-ready and unreachable tolerations unless it sets its own', async () => {
    const taint = (key: string) => `node.kubernetes.io/${key}`;
    const own = { key: taint('unreachable'), operator: 'Exists', tolerationSeconds: 5 };
    const { spec } = await pod('a', { tolerations: [{ ...own, effect: 'NoExecute' }] });
    expect(spec).toMatchObject({
      tolerations: [own, { key: taint('not-ready'), effect: 'NoExecute', tolerationSeconds: 300 }],
    });
  });
});

describe('a Pod on a node', () => {
  const allocatable = { cpu: '2', memory: '1Gi' };
  const zone = { 'topology.kubernetes.io/zone': 'a' };
  const client = () => cluster.client();
  const makeNode = () =>
    client().create({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: 'n', labels: { ...zone, own: '1' } },
      status: { allocatable },
    });

  it('gets the topology labels of the node', async () => {
    await makeNode();
    expect((await pod('given', { nodeName: 'n' })).metadata.labels).toEqual(zone);
    const bound = await pod('bound');
    const target = { apiVersion: 'v1', kind: 'Node', name: 'n' };
    const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name: 'bound' }, target };
    await client().subresource(bound, 'binding').create(binding);
    expect((await client().get(bound)).metadata.labels).toEqual(zone);
  });

  it('cannot be resized beyond the allocatable resources of the node', async () => {
    await makeNode();
    const resources = { requests: { cpu: '1' } };
    const containers = [{ name: 'c', image: 'i:1', resources }];
    const created = await pod('a', { nodeName: 'n', containers });
    const resize = (cpu: string) =>
      client()
        .subresource(created, 'resize')
        .patch(
          { spec: { containers: [{ name: 'c', resources: { requests: { cpu } } }] } },
          { type: 'strategic' },
        );
    expect(await resize('1500m')).toBeDefined();
    await expect(resize('3')).rejects.toMatchObject({
      code: 403,
      message:
        'pods "a" is forbidden: node didn\'t have enough allocatable resources: cpu, requested: 3000, allocatable: 2000',
    });
  });

  it('cannot be resized if the node has not declared the required features', async () => {
    const node = await makeNode();
    const resources = { requests: { cpu: '1' } };
    const created = await pod('a', {
      nodeName: 'n',
      resources,
      initContainers: [{ name: 'i', image: 'i:1', resources }],
    });
    const resize = (spec: object) =>
      client().subresource(created, 'resize').patch({ spec }, { type: 'strategic' });
    const larger = { resources: { requests: { cpu: '1500m' } } };
    const init = { initContainers: [{ name: 'i', ...larger }] };
    const known = 'InPlacePodVerticalScalingInitContainers';
    const forbidden = (features: string) => ({
      code: 403,
      message: `pods "a" is forbidden: pod update requires features ${features} which are not available on node "n"`,
    });
    await expect(resize({ ...larger, ...init })).rejects.toMatchObject(
      forbidden(`InPlacePodLevelResourcesVerticalScaling, ${known}`),
    );
    await client()
      .subresource(node, 'status')
      .patch({ status: { declaredFeatures: [known] } });
    await expect(resize(larger)).rejects.toMatchObject(
      forbidden('InPlacePodLevelResourcesVerticalScaling'),
    );
  });
});

it('assigns the default StorageClass to a PVC and the default IngressClass to an Ingress', async () => {
  const marked = (prefix: string) => ({
    annotations: { [`${prefix}.kubernetes.io/is-default-class`]: 'true' },
  });
  await cluster.client().create({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    provisioner: 'example.com/x',
    metadata: { name: 'fast', ...marked('storageclass') },
  });
  await cluster.client().create({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IngressClass',
    metadata: { name: 'edge', ...marked('ingressclass') },
    spec: { controller: 'example.com/x' },
  });
  expect((await createPvc('a'))['spec']).toMatchObject({ storageClassName: 'fast' });
  expect((await createPvc('b', { storageClassName: '' }))['spec']).toMatchObject({
    storageClassName: '',
  });
  const defaultBackend = { service: { name: 'a', port: { number: 80 } } };
  const ingress = await make('networking.k8s.io/v1', 'Ingress', 'a', { spec: { defaultBackend } });
  expect(ingress['spec']).toMatchObject({ ingressClassName: 'edge' });
});

it('honors the beta annotation for the default StorageClass', async () => {
  await cluster.client().create({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    provisioner: 'example.com/x',
    metadata: {
      name: 'old',
      annotations: { 'storageclass.beta.kubernetes.io/is-default-class': 'true' },
    },
  });
  expect((await createPvc('a'))['spec']).toMatchObject({ storageClassName: 'old' });
});

it('merges the scheduling constraints of a RuntimeClass into a Pod without duplicates', async () => {
  const tolerations = [{ key: 'gpu', operator: 'Exists' }];
  const scheduling = { nodeSelector: { gpu: 'yes' }, tolerations };
  await make('node.k8s.io/v1', 'RuntimeClass', 'gpu', { handler: 'h', overhead: {}, scheduling });
  const created = async (name: string, rest: object = {}) =>
    (await pod(name, { runtimeClassName: 'gpu', ...rest }))['spec'];
  expect(await created('a')).toMatchObject({ nodeSelector: { gpu: 'yes' } });
  expect(await created('b')).toHaveProperty('tolerations', expect.arrayContaining(tolerations));
  const all = [{ operator: 'Exists' }];
  expect(await created('c', { tolerations: all })).toHaveProperty('tolerations', all);
  await expect(created('d', { overhead: { cpu: '1' } })).rejects.toThrow(
    "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead",
  );
});

it('keeps only the names in the secrets of a ServiceAccount', async () => {
  const secrets = [{ name: 'a', kind: 'Secret', uid: 'x' }];
  const created = await make('v1', 'ServiceAccount', 'builder', { secrets });
  expect(created['secrets']).toEqual([{ name: 'a' }]);
});

it('removes a deleted PVC only after no scheduled Pod uses it', async () => {
  const created = await createPvc('data');
  expect(created.metadata.finalizers).toEqual(['kubernetes.io/pvc-protection']);
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  const user = await pod('user', { nodeName: 'n', volumes });
  const client = cluster.client();
  const left = await client.delete(created);
  expect(left?.metadata.deletionTimestamp).toBeDefined();
  await client.delete(await createPvc('free'));
  await cluster.untilGone({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', name: 'free' });
  expect(await client.get(created)).toBeDefined();
  await client.delete(user, { gracePeriodSeconds: 0 });
  await cluster.untilGone(created);
});

it('adds the not-ready taint to a new Node', async () => {
  const node = await make('v1', 'Node', 'n');
  const taints = [{ key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' }];
  expect(node['spec']).toEqual({ taints });
});

describe('the default plugins', () => {
  const open = () => defaultPlugins(lookupsOf({ 'namespaces/shop': {} }));

  it("have the names that kube-apiserver's flags use", () => {
    const names = `CertificateApproval CertificateSigning CertificateSubjectRestriction
      ClusterTrustBundleAttest DefaultIngressClass DefaultStorageClass DefaultTolerationSeconds
      LimitRanger MutatingAdmissionPolicy MutatingAdmissionWebhook NamespaceLifecycle
      NodeDeclaredFeatureValidator PersistentVolumeClaimResize PodResizeValidator PodSecurity
      PodTopologyLabels Priority ResourceQuota RuntimeClass ServiceAccount
      StorageObjectInUseProtection TaintNodesByCondition ValidatingAdmissionPolicy
      ValidatingAdmissionWebhook`;
    expect(
      defaultPlugins({}, {})
        .map(({ name }) => name)
        .sort(),
    ).toEqual(names.split(/\s+/));
  });

  it.each([
    'pods',
    'nodes',
    'namespaces',
    'persistentvolumeclaims',
    'priorityclasses.scheduling.k8s.io',
    'deployments.apps',
  ])('admit the deletion of %s without reading an input', async (resource) => {
    expect((await runAdmission(open(), `DELETE ${resource}`, { oldObject: {} })).inputs).toEqual(
      [],
    );
  });
});
