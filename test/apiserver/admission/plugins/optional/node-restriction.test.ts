// Tests the NodeRestriction admission plugin, which limits what a kubelet may write.
import type { JsonObject, KubeObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { testCluster } from '../../../../../cluster/testing/index.ts';
import { start } from '../../../../support/servers/cluster-in-process.ts';

type FullObject = KubeObject & JsonObject;

const cluster = testCluster(
  { enableAdmissionPlugins: ['NodeRestriction'], authorizationMode: ['AlwaysAllow'] },
  { afterAll, beforeAll, beforeEach },
);

const kubelet = (name: string) => cluster.client(`system:node:${name}`, ['system:nodes']);
const node = (name: string, labels: Record<string, string> = {}) => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels },
});
const container = { name: 'c', image: 'i:1' };
const pod = (name: string, nodeName: string, metadata: object = {}, spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', ...metadata },
  spec: { nodeName, containers: [container], ...spec },
});
const forbidden = (message: string) => ({ code: 403, message: expect.stringContaining(message) });

describe('a node', () => {
  it('can create only its own Node and cannot set restricted labels or change taints', async () => {
    const a = kubelet('a');
    await expect(a.create(node('b'))).rejects.toMatchObject(
      forbidden('nodes "b" is forbidden: node "a" is not allowed to modify node "b"'),
    );
    const label = 'node-restriction.kubernetes.io/vault';
    await expect(a.create(node('a', { [label]: 'yes' }))).rejects.toMatchObject(
      forbidden(`node "a" is not allowed to set the following labels: ${label}`),
    );
    const created = await a.create(
      node('a', { 'kubernetes.io/os': 'linux', 'node.kubernetes.io/size': '1', mine: '1' }),
    );
    await expect(a.patch(created, { spec: { taints: null } })).rejects.toMatchObject(
      forbidden('node "a" is not allowed to modify taints'),
    );
    await expect(
      a.patch(created, { metadata: { labels: { 'x.k8s.io/y': '1' } } }),
    ).rejects.toMatchObject(forbidden('is not allowed to modify labels: x.k8s.io/y'));
  });

  it('can create only mirror Pods that it owns and that reference no other objects', async () => {
    const a = kubelet('a');
    const { metadata } = await a.create(node('a'));
    const annotations = { 'kubernetes.io/config.mirror': 'x' };
    const owner = { apiVersion: 'v1', kind: 'Node', name: 'a', uid: metadata.uid };
    const ownerReferences = [{ ...owner, controller: true }];
    const mirror = { annotations, ownerReferences };
    const driver = { volumes: [{ name: 'v', csi: { driver: 'x' } }] };
    const wrong: [object, string][] = [
      [pod('p', 'a'), 'can only create mirror pods'],
      [pod('p', 'b', mirror), 'can only create pods with spec.nodeName set to itself'],
      [pod('p', 'a', { annotations }), 'with an owner reference set to itself'],
      [pod('p', 'a', { annotations, ownerReferences: [owner] }), 'with a controller owner'],
      [pod('p', 'a', mirror, driver), 'can not create pods that reference csidrivers'],
    ];
    for (const [object, message] of wrong)
      await expect(a.create(object as FullObject)).rejects.toMatchObject(forbidden(message));
    expect(await a.create(pod('p', 'a', mirror))).toBeDefined();
  });

  it('can update the status of and delete only its own Pods', async () => {
    const own = await cluster.client().create(pod('own', 'a'));
    const other = await cluster.client().create(pod('other', 'b'));
    const a = kubelet('a');
    const status = { status: { phase: 'Running' } };
    await a.subresource(own, 'status').patch(status);
    await expect(a.subresource(other, 'status').patch(status)).rejects.toMatchObject(
      forbidden('node "a" can only update pod status for pods with spec.nodeName set to itself'),
    );
    await expect(a.patch(own, { metadata: { labels: { a: 'b' } } })).rejects.toMatchObject(
      forbidden('unexpected operation "UPDATE", node "a" can only create and delete mirror pods'),
    );
    await expect(a.delete(other)).rejects.toMatchObject(
      forbidden('node "a" can only delete pods with spec.nodeName set to itself'),
    );
    await a.delete(own, { gracePeriodSeconds: 0 });
  });

  it('can create only its own Lease in kube-node-lease', async () => {
    const lease = (name: string, namespace: string) => ({
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name, namespace },
    });
    const a = kubelet('a');
    expect(await a.create(lease('a', 'kube-node-lease'))).toBeDefined();
    await expect(a.create(lease('b', 'kube-node-lease'))).rejects.toMatchObject(
      forbidden('can only access node lease with the same name as the requesting node'),
    );
    await expect(a.create(lease('a', 'default'))).rejects.toMatchObject(
      forbidden('can only access leases in the "kube-node-lease" system namespace'),
    );
  });
});

it('a node can request tokens only for audiences that its Pods use or that RBAC grants', async () => {
  const created = await start({ enableAdmissionPlugins: ['NodeRestriction'] });
  const admin = created.client();
  // Safe because every object has a kind and a name.
  const make = (object: object) => admin.create(object as FullObject);
  const rbac = 'rbac.authorization.k8s.io';
  await make({
    apiVersion: `${rbac}/v1`,
    kind: 'ClusterRole',
    metadata: { name: 'kubelet' },
    rules: [
      { apiGroups: [''], resources: ['serviceaccounts/token'], verbs: ['create'] },
      {
        apiGroups: [''],
        resources: ['granted'],
        verbs: ['request-serviceaccounts-token-audience'],
      },
    ],
  });
  await make({
    apiVersion: `${rbac}/v1`,
    kind: 'ClusterRoleBinding',
    metadata: { name: 'kubelet' },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'kubelet' },
    subjects: [{ kind: 'Group', apiGroup: rbac, name: 'system:nodes' }],
  });
  const storage = { accessModes: ['ReadWriteOnce'], storageClassName: 's' };
  const size = { storage: '1Gi' };
  for (const driver of ['vault', 'ebs.csi.aws.com'])
    await make({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'CSIDriver',
      metadata: { name: driver },
      spec: { tokenRequests: [{ audience: `for ${driver}` }] },
    });
  await make({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'disk' },
    spec: { ...storage, capacity: size, csi: { driver: 'vault', volumeHandle: 'h' } },
  });
  for (const [name, volumeName] of Object.entries({ bound: 'disk', 'own-v': 'disk', free: '' }))
    await make({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name },
      spec: { ...storage, volumeName, resources: { requests: size } },
    });

  const volumeClaimTemplate = { spec: { ...storage, resources: { requests: size } } };
  const claim = (claimName: string) => ({ persistentVolumeClaim: { claimName } });
  const projected = (audience: string) => ({
    projected: { sources: [{ serviceAccountToken: { path: 't', audience } }] },
  });
  const audienceError = (audience: string): string =>
    `audience "${audience}" not found in pod spec volume, system:node:a is not authorized`;
  const cases: readonly [string, object, string, string?][] = [
    ['plain', { emptyDir: {} }, 'x', audienceError('x')],
    ['plain', { emptyDir: {} }, 'granted'],
    ['token', projected('x'), 'x'],
    ['token', projected('x'), 'y', audienceError('y')],
    ['driver', { csi: { driver: 'vault' } }, 'for vault'],
    ['driver', { csi: { driver: 'vault' } }, 'x', audienceError('x')],
    ['claimed', claim('bound'), 'for vault'],
    ['own', { ephemeral: { volumeClaimTemplate } }, 'for vault'],
    ['older', { awsElasticBlockStore: { volumeID: 'v' } }, 'for ebs.csi.aws.com'],
    ['lost', claim('none'), 'granted', '"granted": persistentvolumeclaim "none" not found'],
    ['waiting', claim('free'), 'x', '"x": persistentvolume "" not found'],
    ['new', { csi: { driver: 'n' } }, 'x', '"x": csidriver.storage.k8s.io "n" not found'],
  ];
  const pods = new Map<string, KubeObject>();
  const account = {
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    name: 'default',
    namespace: 'default',
  };
  const tokenClient = created
    .client('system:node:a', ['system:nodes'])
    .subresource(account, 'token');
  for (const [name, volume, audience, why] of cases) {
    const volumes = [{ name: 'v', ...volume }];
    const spec = { volumes, automountServiceAccountToken: false };
    const running = pods.get(name) ?? (await make(pod(name, 'a', {}, spec)));
    pods.set(name, running);
    const { uid } = running.metadata;
    const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name, uid };
    const tokenRequest = {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      spec: { audiences: [audience], boundObjectRef },
    };
    const response = tokenClient.create(tokenRequest);
    if (why === undefined) expect(await response).toHaveProperty('status.token');
    else await expect(response).rejects.toMatchObject(forbidden(why));
  }
});
