import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  tolerateInheritedErrors,
  validateAgainstNormalizedOld,
} from '../../../apiserver/rest/legacy-object-validation.ts';
import { RestFixture, type TestRequest } from '../../support/servers/rest-fixture.ts';
import { runToCompletion } from '../patch/script.ts';
import { openRest } from './open-rest.ts';
import { storeAsIs } from './store-as-is.ts';

// Tests updates to objects stored by the first release, which kept empty strings and lacked some
// defaults.
describe('legacy object validation', () => {
  let fixture: RestFixture;
  beforeAll(async () => {
    fixture = await new RestFixture().open();
  });
  afterAll(() => fixture.close());

  const name = 'old';
  const pod = {
    containers: [
      {
        name: 'c',
        image: 'i',
        imagePullPolicy: 'Always',
        resources: {},
        workingDir: '',
        env: [{ name: 'A', value: '' }],
        ports: [{ containerPort: 1, hostPort: 0 }],
        volumeMounts: [{ name: 'v', mountPath: '/v', readOnly: false }],
      },
    ],
    volumes: [{ name: 'v', emptyDir: { medium: '' } }],
    restartPolicy: 'Always',
    hostname: '',
  };
  const claim = { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'a' } }] } };
  const volume = {
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce'],
    volumeMode: 'Filesystem',
    csi: { driver: 'a.b', volumeHandle: 'h', fsType: '' },
  };

  it.each<[string, TestRequest, JsonObject, JsonObject]>([
    ['a Pod', { resource: 'pods' }, pod, { hostname: 'other' }],
    [
      'a ResourceClaim',
      { group: 'resource.k8s.io', resource: 'resourceclaims' },
      claim,
      { devices: { requests: [{ name: 'other', exactly: { deviceClassName: 'a' } }] } },
    ],
    ['a PersistentVolume', { resource: 'persistentvolumes' }, volume, { csi: { fsType: 'ext4' } }],
  ])(
    '%s can have its finalizer removed while its spec stays immutable',
    async (_what, target, spec, other) => {
      await storeAsIs(fixture, target, { metadata: { finalizers: ['example.com/a'] }, spec }, name);
      const patch = { ...target, name, contentType: 'application/merge-patch+json' };
      expect((await fixture.refusal('patch', { ...patch, body: { spec: other } })).code).toBe(422);
      const body = { metadata: { finalizers: null } };
      const { object } = await fixture.request('patch', { ...patch, body });
      expect(object.metadata.finalizers).toBeUndefined();
    },
  );

  it('an invalid terminating object can have its finalizer removed', async () => {
    const target = { group: 'policy', resource: 'poddisruptionbudgets' };
    const spec = { minAvailable: 1, unhealthyPodEvictionPolicy: 'Odd' };
    await storeAsIs(fixture, target, { metadata: { finalizers: ['example.com/a'] }, spec }, name);
    const patch = { ...target, name, contentType: 'application/merge-patch+json' };
    const body = { metadata: { finalizers: null } };
    await fixture.request('delete', { ...target, name });
    const worse = { ...body, spec: { unhealthyPodEvictionPolicy: 'Other' } };
    expect((await fixture.refusal('patch', { ...patch, body: worse })).code).toBe(422);
    await fixture.request('patch', { ...patch, body });
    expect((await fixture.refusal('get', { ...target, name })).code).toBe(404);
  });

  it('a terminating object cannot gain another error of the same type', async () => {
    const target = { group: 'rbac.authorization.k8s.io', resource: 'rolebindings' };
    const user = { apiGroup: target.group, kind: 'User', name: '' };
    const roleRef = { apiGroup: target.group, kind: 'Role', name: 'r' };
    const metadata = { finalizers: ['example.com/a'] };
    await storeAsIs(fixture, target, { metadata, roleRef, subjects: [user] }, name);
    await fixture.request('delete', { ...target, name });
    const patch = { ...target, name, contentType: 'application/merge-patch+json' };
    const more = { subjects: [user, { kind: 'ServiceAccount', name: '', namespace: 'default' }] };
    expect((await fixture.refusal('patch', { ...patch, body: more })).code).toBe(422);
    await fixture.request('patch', { ...patch, body: { metadata: { finalizers: null } } });
  });

  it('a terminating object that is invalid and lacks a default can have its finalizer removed', async () => {
    const target = { resource: 'pods', name: 'both' };
    const metadata = { finalizers: ['example.com/a'] };
    await storeAsIs(fixture, target, { metadata, spec: { ...pod, dnsPolicy: 'Odd' } }, target.name);
    await fixture.request('delete', target);
    const patch = { ...target, contentType: 'application/merge-patch+json' };
    await fixture.request('patch', { ...patch, body: { metadata: { finalizers: null } } });
    expect((await fixture.refusal('get', target)).code).toBe(404);
  });

  it.each([
    ['resize', { containers: [{ name: 'other', image: 'other' }] }],
    ['ephemeralcontainers', { ephemeralContainers: [{ name: 'debug', image: 'i' }] }],
  ])('/%s validation also applies to a terminating Pod', async (name, spec) => {
    const target = { resource: 'pods', name };
    const metadata = { name, annotations: { 'kubernetes.io/config.mirror': 'x' } };
    const bound = { nodeName: 'n', containers: [{ name: 'c', image: 'i' }] };
    await fixture.request('create', { resource: 'pods', body: { metadata, spec: bound } });
    await fixture.request('delete', target);
    const patch = { ...target, subresource: name, contentType: 'application/merge-patch+json' };
    const { message } = await fixture.refusal('patch', { ...patch, body: { spec } });
    expect(message).toContain('Forbidden: static pods');
  });

  it('a terminating object can have a finalizer removed that precedes an invalid one', async () => {
    const target = { resource: 'secrets', name };
    await storeAsIs(fixture, target, { metadata: { finalizers: ['example.com/a', 'bare'] } }, name);
    await fixture.request('delete', target);
    const patch = { ...target, contentType: 'application/merge-patch+json' };
    await fixture.request('patch', { ...patch, body: { metadata: { finalizers: ['bare'] } } });
    expect((await fixture.get(target)).metadata.finalizers).toEqual(['bare']);
  });

  it('a new error is detected even if existing errors exceed the reporting limit', async () => {
    const target = { group: 'rbac.authorization.k8s.io', resource: 'rolebindings', name: 'many' };
    const subjects = Array.from({ length: 1_001 }, () => ({
      apiGroup: target.group,
      kind: 'User',
      name: '',
    }));
    const roleRef = { apiGroup: target.group, kind: 'Role', name: 'r' };
    const metadata = { finalizers: ['example.com/a'] };
    await storeAsIs(fixture, target, { metadata, roleRef, subjects }, target.name);
    await fixture.request('delete', target);
    const body = { subjects: [...subjects, { kind: 'Other', name: 'x' }] };
    const patch = { ...target, contentType: 'application/merge-patch+json', body };
    expect((await fixture.refusal('patch', patch)).code).toBe(422);
  });
});

// Tests quantities that an earlier version stored differently: it kept precision below one
// thousandth and rounded `0.6Gi` to whole bytes.
describe('stored quantities', () => {
  let fixture: RestFixture;
  beforeAll(async () => {
    fixture = await new RestFixture().open();
  });
  afterAll(() => fixture.close());

  /** The stored form of `0.6Gi`. */
  const stored = '644245095';
  const merge = { contentType: 'application/merge-patch+json' };
  const label = { metadata: { labels: { changed: 'yes' } } };
  const podSpecWith = (requests: JsonObject): JsonObject => ({
    containers: [
      {
        name: 'c',
        image: 'i',
        imagePullPolicy: 'Always',
        resources: { requests },
        terminationMessagePath: '/dev/termination-log',
        terminationMessagePolicy: 'File',
      },
    ],
    restartPolicy: 'Always',
    dnsPolicy: 'ClusterFirst',
    schedulerName: 'default-scheduler',
    terminationGracePeriodSeconds: 30,
    securityContext: {},
    enableServiceLinks: true,
  });
  const claim = (storage: string): JsonObject => ({
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage } },
    volumeMode: 'Filesystem',
  });
  const set = (storage: string): JsonObject => ({
    serviceName: '',
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: { a: 'b' } },
    template: { metadata: { labels: { a: 'b' } }, spec: podSpecWith({}) },
    volumeClaimTemplates: [
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'v' },
        spec: claim(storage),
        status: { phase: 'Pending' },
      },
    ],
  });

  it.each<[string, TestRequest, (quantity: string) => JsonObject, JsonObject]>([
    [
      'a Pod',
      { resource: 'pods' },
      (memory) => {
        const cpu = memory === stored ? '333300u' : '0.3333';
        const spec = podSpecWith({ cpu, memory });
        // Another difference in the spec forces a field-by-field comparison.
        return { ...spec, overhead: { cpu }, activeDeadlineSeconds: memory === stored ? 9 : 8 };
      },
      {},
    ],
    [
      'a claim',
      { resource: 'persistentvolumeclaims' },
      (storage) => ({ ...claim(storage), volumeName: 'v', storageClassName: 'c' }),
      { phase: 'Bound', capacity: { storage: '1Gi' } },
    ],
    ['a StatefulSet', { group: 'apps', resource: 'statefulsets' }, set, {}],
  ])(
    '%s with a legacy quantity can be updated and patched with the original value',
    async (_what, target, specWith, status) => {
      const name = 'rounded';
      await storeAsIs(fixture, target, { spec: specWith(stored), status }, name);
      const patch = { ...target, ...merge, name };
      const changed = await fixture.request('patch', { ...patch, body: label });
      expect(changed.object.metadata.labels).toEqual({ changed: 'yes' });
      const less = { spec: specWith('0.5Gi') };
      expect((await fixture.refusal('patch', { ...patch, body: less })).code).toBe(422);
      const { object } = await fixture.request('patch', {
        ...patch,
        body: { spec: specWith('0.6Gi') },
      });
      expect(JSON.stringify(object['spec'])).toContain('"644245094400m"');
    },
  );

  it('does not compare a string field as a quantity', async () => {
    const target = { resource: 'configmaps', name: 'fixed' };
    const metadata = { name: target.name };
    await fixture.request('create', {
      ...target,
      body: { metadata, immutable: true, data: { a: '1000u' } },
    });
    const patch = { ...target, ...merge, body: { data: { a: '1m' } } };
    expect((await fixture.refusal('patch', patch)).code).toBe(422);
  });
});

it('a Pod inherits only the formerly unchecked errors of its own controller', async () => {
  const rest = await openRest();
  const containers = [{ name: 'c', image: 'i' }];
  const invalid = { preemptionPolicy: 'x', runtimeClassName: '!' };
  const template = { spec: { containers, ...invalid, hostname: '!' } };
  await storeAsIs(
    rest.fixture,
    { group: 'apps', resource: 'replicasets' },
    { metadata: { uid: 'u' }, spec: { selector: {}, template } },
    'a',
  );
  const owner = {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    name: 'a',
    uid: 'u',
    controller: true,
  };
  const create = (spec, reference) =>
    rest.outcome('create pods?dryRun=All', {
      metadata: { name: 'a', ownerReferences: reference && [{ ...owner, ...reference }] },
      spec: { containers, ...invalid, ...spec },
    });
  expect(await create({}, {})).toBe('ok');
  for (const spec of [{ hostname: '!' }, { preemptionPolicy: 'y' }])
    expect(await create(spec, {})).toMatch(/^422/);
  for (const reference of [
    undefined,
    { controller: false },
    { uid: 'b' },
    { name: 'b' },
    { kind: 'Other' },
  ])
    expect(await create({}, reference)).toMatch(/^422/);
});

it('the controller is consulted for each field that 0.4.0 did not check, and not for a valid object', () => {
  const attempt = (...fields) => ({
    write: {},
    object: { metadata: {} },
    errors: fields.map((it) => ({ field: `spec.${it}` })),
  });
  const policies = [
    'fsGroupChange',
    'nodeAffinity',
    'nodeTaints',
    'podReplacement',
    'supplementalGroups',
  ].map((it) => `${it}Policy`);
  const fields = [
    'cachingMode',
    'completionMode',
    'kind',
    'mountPropagation',
    'os',
    'recursiveReadOnly',
    ...policies,
  ];
  expect(tolerateInheritedErrors(attempt(...fields))).toBeInstanceOf(Promise);
  expect(tolerateInheritedErrors(attempt())).toBeUndefined();
});

it('validateAgainstNormalizedOld validates again only if that can help, and takes the shorter result', async () => {
  const { deps } = await openRest();
  for (const [isCustom, data, results, expected] of [
    [false, {}, [[]], []],
    [true, {}, [['a']], ['a']],
    [false, 1, [['a']], ['a']],
    [false, {}, [['a'], ['b']], ['a']],
    [false, {}, [['a', 'b'], ['b']], ['b']],
  ]) {
    const resource = { ...deps.resources.find('', 'v1', 'configmaps'), isCustom };
    const steps = validateAgainstNormalizedOld(
      { deps, resource },
      { metadata: {}, data, unknown: 1 },
      () => results.shift(),
    );
    expect([runToCompletion(steps), results]).toEqual([expected, []]);
  }
});
