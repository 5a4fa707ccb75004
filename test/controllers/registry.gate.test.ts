// Tests the built-in controllers together: system objects, namespace deletion, garbage collection.
import { bootstrap } from '../../apiserver/bootstrap/bootstrap.ts';
import { coreControllers, startControllers } from '../../controllers/registry.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { RestFixture, type TestRequest } from '../support/servers/rest-fixture.ts';
import { createControllerApi } from '../../cluster/server/create-controller-api.ts';

const maps = { resource: 'configmaps' };

let fixture: RestFixture;
beforeEach(async () => {
  fixture = new RestFixture();
  await fixture.deps.caches.start(fixture.signal);
  await bootstrap(fixture.deps);
  await startControllers({ api: createControllerApi(fixture.deps), signal: fixture.signal });
});
afterEach(() => fixture.close());

/** Waits until the object is deleted, without advancing the clock. */
async function untilGone(target: TestRequest): Promise<void> {
  await until(async () => !(await fixture.list(target)).names.includes(target.name ?? ''));
}

async function until(condition: () => Promise<boolean>): Promise<void> {
  for (let iteration = 0; iteration < 500; iteration++) {
    if (await condition()) return;
    await new Promise((resolve) => setImmediate(resolve));
  }
  throw new Error('timed out waiting for the condition');
}

async function settle(): Promise<void> {
  for (let iteration = 0; iteration < 50; iteration++)
    await new Promise((resolve) => setImmediate(resolve));
}

const ownedBy = (owner: KubeObject, more: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  name: owner.metadata.name,
  uid: owner.metadata.uid,
  ...more,
});

const createConfigMap = (name: string, ...owners: object[]): Promise<KubeObject> =>
  fixture.create({ ...maps, body: { metadata: { name, ownerReferences: owners } } });

describe('system objects', () => {
  const systemObjects = [
    { resource: 'services', name: 'kubernetes' },
    { resource: 'endpoints', name: 'kubernetes' },
    { resource: 'namespaces', name: 'kube-node-lease' },
  ];

  it('are recreated after deletion', async () => {
    const address = { serviceIp: '10.0.0.1', ip: '192.0.2.1', port: 6443 };
    await startControllers(
      { api: createControllerApi(fixture.deps), signal: fixture.signal, address },
      coreControllers,
    );
    for (const target of systemObjects) {
      await fixture.request('delete', target);
      await untilGone(target);
      fixture.clock.advance(60_000);
      await until(async () => (await fixture.list(target)).names.includes(target.name));
    }
    const { revision } = await fixture.store.status();
    fixture.clock.advance(60_000);
    await settle();
    expect((await fixture.store.status()).revision).toBe(revision);
  });
});

describe('namespace deletion', () => {
  const deleteNamespace = (name: string): Promise<unknown> =>
    fixture.request('delete', { resource: 'namespaces', name });
  const createNamespace = (name: string): Promise<KubeObject> =>
    fixture.create({
      resource: 'namespaces',
      body: { metadata: { name }, spec: { finalizers: ['kubernetes'] } },
    });

  it('removes all content', async () => {
    await createNamespace('work');
    for (const name of ['a', 'b']) {
      await fixture.create({ ...maps, namespace: 'work', body: { metadata: { name } } });
    }
    await deleteNamespace('work');
    await untilGone({ resource: 'namespaces', name: 'work' });
    expect((await fixture.list({ ...maps, namespace: 'work' })).names).toEqual([]);
  });

  it('rejects new content, deletes Pods first and waits for finalizers', async () => {
    await createNamespace('work');
    const held = { finalizers: ['example.com/hold'] };
    const inWork = { namespace: 'work' };
    await fixture.create({
      resource: 'pods',
      ...inWork,
      body: {
        metadata: { name: 'p', ...held },
        spec: { containers: [{ name: 'c', image: 'i' }] },
      },
    });
    await fixture.create({ ...maps, ...inWork, body: { metadata: { name: 'a' } } });
    await deleteNamespace('work');
    const status = async (): Promise<string> =>
      JSON.stringify((await fixture.get({ resource: 'namespaces', name: 'work' }))['status']);
    await until(async () => (await status()).includes('SomeFinalizersRemain'));
    expect(await status()).toContain('pods. has 1 resource instances');
    const { metadata } = await fixture.get({ resource: 'namespaces', name: 'work' });
    const owner = { manager: 'namespace-controller', subresource: 'status' };
    expect(metadata.managedFields).toContainEqual(expect.objectContaining(owner));
    expect((await fixture.list({ ...maps, ...inWork })).items[0]!.metadata.deletionTimestamp).toBe(
      undefined,
    );
    const rejection = await fixture.refusal('create', {
      ...maps,
      ...inWork,
      body: { metadata: { name: 'b' } },
    });
    expect([rejection.code, rejection.details?.causes?.[0]?.reason]).toEqual([
      403,
      'NamespaceTerminating',
    ]);
    expect(rejection.message).toContain('because it is being terminated');
    await fixture.request('patch', {
      resource: 'pods',
      ...inWork,
      name: 'p',
      body: { metadata: { finalizers: null } },
      contentType: 'application/merge-patch+json',
    });
    await untilGone({ resource: 'namespaces', name: 'work' });
  });

  it('is forbidden for an immortal namespace', async () => {
    const error = await fixture.refusal('delete', { resource: 'namespaces', name: 'default' });
    expect([error.code, error.message]).toEqual([
      403,
      'namespaces "default" is forbidden: this namespace may not be deleted',
    ]);
  });
});

describe('the garbage collector', () => {
  it('deletes dependents transitively when their only owner is deleted', async () => {
    const owner = await createConfigMap('owner');
    const child = await createConfigMap('child', ownedBy(owner));
    await createConfigMap('grandchild', ownedBy(child));
    await fixture.request('delete', { ...maps, name: 'owner' });
    await untilGone({ ...maps, name: 'grandchild' });
    expect((await fixture.list(maps)).names).toEqual([]);
  });

  it('deletes a dependent whose owner UID never existed', async () => {
    const owner = await createConfigMap('owner');
    await createConfigMap('child', { ...ownedBy(owner), uid: 'no-such-uid' });
    await untilGone({ ...maps, name: 'child' });
    expect((await fixture.list(maps)).names).toEqual(['owner']);
  });

  it('only removes the ownerReference if another owner remains', async () => {
    const [one, two] = [await createConfigMap('one'), await createConfigMap('two')];
    await createConfigMap('child', ownedBy(one), ownedBy(two));
    await fixture.request('delete', { ...maps, name: 'one' });
    const owners = async () =>
      (await fixture.get({ ...maps, name: 'child' })).metadata.ownerReferences;
    await until(async () => (await owners())?.length !== 2);
    expect(await owners()).toEqual([ownedBy(two)]);
  });

  it('keeps dependents after an Orphan deletion', async () => {
    const owner = await createConfigMap('owner');
    await createConfigMap('child', ownedBy(owner));
    await settle();
    const body = { propagationPolicy: 'Orphan' };
    await fixture.request('delete', { ...maps, name: 'owner', body });
    await untilGone({ ...maps, name: 'owner' });
    await settle();
    const child = await fixture.get({ ...maps, name: 'child' });
    expect(child.metadata.ownerReferences).toBe(undefined);
  });

  it('orphans the dependents of a Job unless propagationPolicy is set', async () => {
    const jobs = { resource: 'jobs', group: 'batch' };
    const spec = { restartPolicy: 'Never', containers: [{ name: 'c', image: 'i' }] };
    for (const [name, body, isLeft] of [
      ['silent', undefined, true],
      ['tidy', { propagationPolicy: 'Background' }, false],
    ] as const) {
      const owner = await fixture.create({
        ...jobs,
        body: { metadata: { name }, spec: { template: { spec } } },
      });
      const reference = { ...ownedBy(owner), apiVersion: 'batch/v1', kind: 'Job' };
      await createConfigMap(`of-${name}`, reference);
      await settle();
      await fixture.request('delete', { ...jobs, name, body });
      await untilGone({ ...jobs, name });
      await settle();
      expect((await fixture.list(maps)).names.includes(`of-${name}`)).toBe(isLeft);
    }
  });

  it('deletes dependents before their owner in a Foreground deletion', async () => {
    const owner = await createConfigMap('owner');
    const reference = ownedBy(owner, { blockOwnerDeletion: true });
    await fixture.create({
      ...maps,
      body: {
        metadata: {
          name: 'child',
          ownerReferences: [reference],
          finalizers: ['example.com/hold'],
        },
      },
    });
    await fixture.request('delete', {
      ...maps,
      name: 'owner',
      body: { propagationPolicy: 'Foreground' },
    });
    await until(
      async () =>
        (await fixture.get({ ...maps, name: 'child' })).metadata.deletionTimestamp !== undefined,
    );
    await settle();
    expect((await fixture.list(maps)).names).toContain('owner');
    await fixture.request('patch', {
      ...maps,
      name: 'child',
      body: { metadata: { finalizers: null } },
      contentType: 'application/merge-patch+json',
    });
    await untilGone({ ...maps, name: 'owner' });
  });

  it('resolves an ownership cycle', async () => {
    const [one, two, three] = [
      await createConfigMap('one'),
      await createConfigMap('two'),
      await createConfigMap('three'),
    ];
    const owners: [string, KubeObject][] = [
      ['one', three],
      ['two', one],
      ['three', two],
    ];
    for (const [name, owner] of owners) {
      await fixture.request('patch', {
        ...maps,
        name,
        body: { metadata: { ownerReferences: [ownedBy(owner, { blockOwnerDeletion: true })] } },
        contentType: 'application/merge-patch+json',
      });
    }
    await settle();
    expect((await fixture.list(maps)).names).toEqual(['one', 'three', 'two']);
    const body = { propagationPolicy: 'Foreground' };
    await fixture.request('delete', { ...maps, name: 'one', body });
    await until(async () => (await fixture.list(maps)).names.length === 0);
  });
});

describe('a resource registered at run time', () => {
  it('is garbage collected, even after its descriptor is replaced', async () => {
    const { resources } = fixture.deps;
    const base = resources.find('', 'v1', 'configmaps')!;
    const descriptor = {
      ...base,
      group: 'example.com',
      plural: 'widgets',
      kind: 'Widget',
      storage: {
        path: 'example.com/widgets',
        kubernetesPath: 'example.com/widgets',
        apiVersion: 'example.com/v1',
        kind: 'Widget',
      },
    };
    const widgets = { resource: 'widgets', group: 'example.com' };
    resources.put([descriptor]);
    for (const replaced of [false, true]) {
      if (replaced) resources.put([{ ...descriptor }]);
      const owner = await createConfigMap('owner');
      const ownerReferences = [ownedBy(owner)];
      await fixture.create({ ...widgets, body: { metadata: { name: 'w', ownerReferences } } });
      await settle();
      expect((await fixture.list(widgets)).names).toEqual(['w']);
      await fixture.request('delete', { ...maps, name: 'owner' });
      await untilGone({ ...widgets, name: 'w' });
    }
  });
});

it('the ClusterRole aggregation controller applies the rules, and removes them again', async () => {
  const roles = { group: 'rbac.authorization.k8s.io', resource: 'clusterroles' };
  const rules = [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }];
  const labels = { part: 'true' };
  const aggregationRule = { clusterRoleSelectors: [{ matchLabels: labels }] };
  await fixture.create({ ...roles, body: { metadata: { name: 'part', labels }, rules } });
  await fixture.create({ ...roles, body: { metadata: { name: 'whole' }, aggregationRule } });
  const whole = () => fixture.get({ ...roles, name: 'whole' });
  await until(async () => (await whole())['rules']?.length === 1);
  expect((await whole()).metadata.managedFields).toContainEqual(
    expect.objectContaining({
      manager: 'clusterrole-aggregation-controller',
      operation: 'Apply',
      fieldsV1: { 'f:rules': {} },
    }),
  );
  await fixture.request('delete', { ...roles, name: 'part' });
  await until(async () => !(await whole())['rules']?.length);
});
