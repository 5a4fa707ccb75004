// Tests the admission plugins that are disabled by default, and per-plugin configuration.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { JsonObject, KubeObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { testCluster } from '../../../../../cluster/testing/index.ts';
import { start } from '../../../../support/servers/cluster-in-process.ts';

type FullObject = KubeObject & JsonObject;

const dir = mkdtempSync(join(tmpdir(), 'frontdesk-'));
const configFile = join(dir, 'admission.yaml');
writeFileSync(
  configFile,
  `
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
  - name: EventRateLimit
    configuration:
      apiVersion: eventratelimit.admission.k8s.io/v1alpha1
      kind: Configuration
      limits: [{ type: Namespace, qps: 1, burst: 2 }]
  - name: ResourceQuota
    configuration:
      apiVersion: apiserver.config.k8s.io/v1
      kind: ResourceQuotaConfiguration
      limitedResources:
        - resource: pods
          matchContains: [requests.example.com/fpga]
          matchScopes: [{ scopeName: PriorityClass, operator: In, values: [system-node-critical] }]
  - name: PodSecurity
    configuration:
      apiVersion: pod-security.admission.config.k8s.io/v1
      kind: PodSecurityConfiguration
      defaults: { enforce: baseline }
      exemptions: { namespaces: [free] }
`,
);

const cluster = testCluster(
  {
    admissionControlConfigFile: configFile,
    defaultNotReadyTolerationSeconds: 5,
    enableAdmissionPlugins: [
      'AlwaysPullImages',
      'DenyServiceExternalIPs',
      'EventRateLimit',
      'ExtendedResourceToleration',
      'LimitPodHardAntiAffinityTopology',
      'NamespaceAutoProvision',
      'OwnerReferencesPermissionEnforcement',
      'PodNodeSelector',
      'PodTolerationRestriction',
    ],
  },
  { afterAll, beforeAll, beforeEach },
);
afterAll(() => {
  rmSync(dir, { recursive: true });
});

const make = (object: object) => cluster.client().create(object as FullObject);
const pod = (name: string, namespace: string, spec: object = {}, container: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace },
  spec: { containers: [{ name: 'c', image: 'i:1', ...container }], ...spec },
});
const namespace = (name: string, annotations: object) => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, annotations },
});
const isCounted = ({ status }: { status?: { used?: object } }): boolean =>
  status?.used !== undefined;
const scheduler = 'scheduler.alpha.kubernetes.io';

describe('a Pod', () => {
  it('gets an auto-provisioned namespace, pull policy Always and extended resource tolerations', async () => {
    const resources = { limits: { 'example.com/gpu': '1' } };
    const { spec } = await make(pod('a', 'new', {}, { resources }));
    expect(spec).toMatchObject({ containers: [{ imagePullPolicy: 'Always' }] });
    const toleration = { key: 'example.com/gpu', operator: 'Exists', effect: 'NoSchedule' };
    const short = expect.objectContaining({ tolerationSeconds: 5 });
    expect(spec).toMatchObject({ tolerations: expect.arrayContaining([toleration, short]) });
  });

  it('gets the node selector and default tolerations of its namespace', async () => {
    const dedicated = { key: 'dedicated', operator: 'Exists' };
    const allowed = [dedicated, { operator: 'Exists', key: 'node.kubernetes.io/not-ready' }];
    const annotations = {
      [`${scheduler}/node-selector`]: 'zone=a',
      [`${scheduler}/defaultTolerations`]: JSON.stringify([dedicated]),
      [`${scheduler}/tolerationsWhitelist`]: JSON.stringify([
        ...allowed,
        { operator: 'Exists', key: 'node.kubernetes.io/unreachable' },
      ]),
    };
    await make(namespace('team', annotations));
    const created = await make(pod('a', 'team'));
    expect(created['spec']).toMatchObject({ nodeSelector: { zone: 'a' } });
    expect(created['spec']).toMatchObject({ tolerations: expect.arrayContaining([dedicated]) });
    await expect(make(pod('b', 'team', { nodeSelector: { zone: 'b' } }))).rejects.toMatchObject({
      code: 403,
      message:
        'pods "b" is forbidden: pod node label selector conflicts with its namespace node label selector',
    });
    const other = [{ key: 'gpu', operator: 'Exists' }];
    await expect(make(pod('b', 'team', { tolerations: other }))).rejects.toThrow(
      'conflict with its namespace whitelist',
    );
  });

  it('may use required anti-affinity only with the hostname topology key', async () => {
    const term = { topologyKey: 'zone', labelSelector: { matchLabels: { a: 'b' } } };
    const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term] };
    await expect(make(pod('a', 'default', { affinity: { podAntiAffinity } }))).rejects.toThrow(
      'has TopologyKey zone but only key kubernetes.io/hostname is allowed',
    );
  });

  it('must meet the configured PodSecurity default unless its namespace is exempt or labeled', async () => {
    const spec = { hostNetwork: true };
    await expect(make(pod('a', 'default', spec))).rejects.toThrow('PodSecurity "baseline:latest"');
    expect(await make(pod('a', 'free', spec))).toBeDefined();
    const label = 'pod-security.kubernetes.io/enforce';
    const labels = { [label]: 'privileged' };
    await make({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'open', labels } });
    expect(await make(pod('a', 'open', spec))).toBeDefined();
  });
});

it('ResourceQuota admits limitedResources only under a quota that covers them', async () => {
  const devices = { resources: { limits: { 'example.com/fpga': '1' } } };
  const critical = { priorityClassName: 'system-node-critical' };
  await expect(make(pod('a', 'kube-system', {}, devices))).rejects.toThrow(
    'insufficient quota to consume: requests.example.com/fpga',
  );
  await expect(make(pod('a', 'kube-system', critical))).rejects.toThrow(
    'insufficient quota to match these scopes: [{PriorityClass In [system-node-critical]}]',
  );
  await make({
    apiVersion: 'v1',
    kind: 'ResourceQuota',
    metadata: { name: 'rare', namespace: 'kube-system' },
    spec: { hard: { 'requests.example.com/fpga': '1' } },
  });
  await cluster.until(
    { apiVersion: 'v1', kind: 'ResourceQuota', namespace: 'kube-system', name: 'rare' },
    isCounted,
  );
  expect(await make(pod('a', 'kube-system', {}, devices))).toBeDefined();
});

it('DenyServiceExternalIPs rejects a Service with external IPs', async () => {
  const service = (externalIPs: string[]) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'a', namespace: 'default' },
    spec: { ports: [{ port: 80 }], externalIPs },
  });
  await expect(make(service(['192.0.2.1']))).rejects.toThrow(
    'services "a" is forbidden: Use of external IPs is denied by admission control',
  );
  expect(await make(service([]))).toBeDefined();
});

it('EventRateLimit rejects Events beyond the configured burst', async () => {
  const event = (name: string) => ({
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { name, namespace: 'default' },
    involvedObject: { kind: 'Pod', namespace: 'default', name: 'a' },
  });
  await make(event('a'));
  await make(event('b'));
  await expect(make(event('c'))).rejects.toMatchObject({
    code: 429,
    message: 'Too many requests: limit reached on type Namespace for key default',
  });
});

it('blockOwnerDeletion requires permission to set finalizers on the owner', async () => {
  const admin = cluster.client();
  const group = 'rbac.authorization.k8s.io';
  const rules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['*'] }];
  const metadata = { name: 'maps' };
  await make({ apiVersion: `${group}/v1`, kind: 'ClusterRole', metadata, rules });
  await make({
    apiVersion: `${group}/v1`,
    kind: 'ClusterRoleBinding',
    metadata,
    roleRef: { apiGroup: group, kind: 'ClusterRole', name: 'maps' },
    subjects: [{ kind: 'User', apiGroup: group, name: 'anna' }],
  });
  const owner = await make({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'owner' } });
  const reference = { apiVersion: 'v1', kind: 'Secret', name: 'owner', uid: owner.metadata.uid };
  const map = (name: string, blockOwnerDeletion: boolean) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, ownerReferences: [{ ...reference, blockOwnerDeletion }] },
  });
  const anna = cluster.client('anna');
  expect(await anna.create(map('a', false))).toBeDefined();
  await expect(anna.create(map('b', true))).rejects.toMatchObject({
    code: 403,
    message: expect.stringContaining(
      "cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on",
    ),
  });
  expect(await admin.create(map('b', true))).toBeDefined();
  // A user who may set finalizers on every resource can reference an unknown kind.
  const unknown = { ...reference, kind: 'Sekret', blockOwnerDeletion: true };
  const held = { ...map('c', true), metadata: { name: 'c', ownerReferences: [unknown] } };
  expect(await admin.create(held)).toBeDefined();
});

it('changing ownerReferences requires permission to delete the object', async () => {
  const group = 'rbac.authorization.k8s.io';
  const metadata = { name: 'writer' };
  await make({
    apiVersion: `${group}/v1`,
    kind: 'ClusterRole',
    metadata,
    rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get', 'patch', 'create'] }],
  });
  await make({
    apiVersion: `${group}/v1`,
    kind: 'ClusterRoleBinding',
    metadata,
    roleRef: { apiGroup: group, kind: 'ClusterRole', name: 'writer' },
    subjects: [{ kind: 'User', apiGroup: group, name: 'berta' }],
  });
  const owner = await make({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'owner' } });
  const reference = { apiVersion: 'v1', kind: 'Secret', name: 'owner', uid: owner.metadata.uid };
  const berta = cluster.client('berta');
  const map = (name: string, ownerReferences: object[]) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, ownerReferences },
  });
  const created = await berta.create(map('a', [reference]));
  expect(await berta.patch(created, { metadata: { labels: { a: 'b' } } })).toBeDefined();
  await expect(berta.patch(created, { metadata: { ownerReferences: null } })).rejects.toMatchObject(
    {
      code: 403,
      message:
        'configmaps "a" is forbidden: cannot set an ownerRef on a resource you can\'t delete: , <nil>',
    },
  );
  const unknown = { ...reference, kind: 'Sekret', blockOwnerDeletion: true };
  await expect(berta.create(map('b', [unknown]))).rejects.toThrow(
    'cannot find RESTMapping for APIVersion v1 Kind Sekret: no matches for kind "Sekret" in version "v1"',
  );
});

it('startup fails if the file configures a plugin that takes no configuration', async () => {
  const file = join(dir, 'wrong.yaml');
  const kinds = 'apiVersion: apiserver.config.k8s.io/v1\nkind: AdmissionConfiguration\n';
  writeFileSync(file, `${kinds}plugins: [{ name: LimitRanger, configuration: {} }]`);
  await expect(start({ admissionControlConfigFile: file })).rejects.toThrow(
    'a configuration of "LimitRanger" is not implemented',
  );
});

it('cluster-scoped ABAC permission on finalizers does not cover a namespaced owner', async () => {
  const authorizationPolicyFile = join(dir, 'policies.jsonl');
  const policies = [
    { namespace: '', resource: 'secrets' },
    { namespace: 'default', resource: 'configmaps' },
  ].map((more) => ({
    apiVersion: 'abac.authorization.kubernetes.io/v1beta1',
    kind: 'Policy',
    spec: { user: 'anna', apiGroup: '*', ...more },
  }));
  writeFileSync(authorizationPolicyFile, policies.map((each) => JSON.stringify(each)).join('\n'));
  const other = await start({
    authorizationMode: ['ABAC'],
    authorizationPolicyFile,
    enableAdmissionPlugins: ['OwnerReferencesPermissionEnforcement'],
  });
  const reference = { apiVersion: 'v1', kind: 'Secret', name: 'owner', uid: 'u' };
  const ownerReferences = [{ ...reference, blockOwnerDeletion: true }];
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', ownerReferences } };
  await expect(other.client('anna').create(map)).rejects.toMatchObject({ code: 403 });
});
