// Tests the built-in controllers together: system objects, namespace deletion, garbage collection.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { bootstrap } from '../../../apiserver/bootstrap/bootstrap.js';
import { ownControllers, startControllers } from '../../../apiserver/controllers/registry.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { Desk, type Ask } from '../../support/rest-fixture.js';

const maps = { resource: 'configmaps' };

let desk: Desk;
beforeEach(async () => {
  desk = new Desk();
  await desk.deps.caches.start(desk.signal);
  await bootstrap(desk.deps);
  await startControllers({ rest: desk.deps, signal: desk.signal });
});
afterEach(() => desk.close());

/** Waits until the object is deleted, without advancing the clock. */
async function untilGone(ask: Ask): Promise<void> {
  await until(async () => !(await desk.list(ask)).names.includes(ask.name ?? ''));
}

async function until(condition: () => Promise<boolean>): Promise<void> {
  for (let turn = 0; turn < 500; turn++) {
    if (await condition()) return;
    await new Promise((resolve) => setImmediate(resolve));
  }
  throw new Error('timed out waiting for the condition');
}

async function quiet(): Promise<void> {
  for (let turn = 0; turn < 50; turn++) await new Promise((resolve) => setImmediate(resolve));
}

const ownedBy = (owner: KubeObject, more: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  name: owner.metadata.name,
  uid: owner.metadata.uid,
  ...more,
});

const make = (name: string, ...owners: object[]): Promise<KubeObject> =>
  desk.create({ ...maps, body: { metadata: { name, ownerReferences: owners } } });

describe('system objects', () => {
  const standing = [
    { resource: 'services', name: 'kubernetes' },
    { resource: 'endpoints', name: 'kubernetes' },
    { resource: 'namespaces', name: 'kube-node-lease' },
  ];

  it('are recreated after deletion', async () => {
    const address = { serviceIp: '10.0.0.1', ip: '192.0.2.1', port: 6443 };
    await startControllers({ rest: desk.deps, signal: desk.signal, address }, ownControllers);
    for (const ask of standing) {
      await desk.ask('delete', ask);
      await untilGone(ask);
      desk.clock.advance(60_000);
      await until(async () => (await desk.list(ask)).names.includes(ask.name));
    }
    const { revision } = await desk.store.status();
    desk.clock.advance(60_000);
    await quiet();
    expect((await desk.store.status()).revision).toBe(revision);
  });
});

describe('namespace deletion', () => {
  const deleteNamespace = (name: string): Promise<unknown> =>
    desk.ask('delete', { resource: 'namespaces', name });
  const createNamespace = (name: string): Promise<KubeObject> =>
    desk.create({
      resource: 'namespaces',
      body: { metadata: { name }, spec: { finalizers: ['kubernetes'] } },
    });

  it('removes all content', async () => {
    await createNamespace('work');
    for (const name of ['a', 'b']) {
      await desk.create({ ...maps, namespace: 'work', body: { metadata: { name } } });
    }
    await deleteNamespace('work');
    await untilGone({ resource: 'namespaces', name: 'work' });
    expect((await desk.list({ ...maps, namespace: 'work' })).names).toEqual([]);
  });

  it('rejects new content, deletes Pods first and waits for finalizers', async () => {
    await createNamespace('work');
    const held = { finalizers: ['example.com/hold'] };
    const inWork = { namespace: 'work' };
    await desk.create({
      resource: 'pods',
      ...inWork,
      body: {
        metadata: { name: 'p', ...held },
        spec: { containers: [{ name: 'c', image: 'i' }] },
      },
    });
    await desk.create({ ...maps, ...inWork, body: { metadata: { name: 'a' } } });
    await deleteNamespace('work');
    const status = async (): Promise<string> =>
      JSON.stringify((await desk.get({ resource: 'namespaces', name: 'work' }))['status']);
    await until(async () => (await status()).includes('SomeFinalizersRemain'));
    expect(await status()).toContain('pods. has 1 resource instances');
    const { metadata } = await desk.get({ resource: 'namespaces', name: 'work' });
    const owner = { manager: 'namespace-controller', subresource: 'status' };
    expect(metadata.managedFields).toContainEqual(expect.objectContaining(owner));
    expect((await desk.list({ ...maps, ...inWork })).items[0]!.metadata.deletionTimestamp).toBe(
      undefined,
    );
    const refused = await desk.refusal('create', {
      ...maps,
      ...inWork,
      body: { metadata: { name: 'b' } },
    });
    expect([refused.code, refused.details?.causes?.[0]?.reason]).toEqual([
      403,
      'NamespaceTerminating',
    ]);
    expect(refused.message).toContain('because it is being terminated');
    await desk.ask('patch', {
      resource: 'pods',
      ...inWork,
      name: 'p',
      body: { metadata: { finalizers: null } },
      contentType: 'application/merge-patch+json',
    });
    await untilGone({ resource: 'namespaces', name: 'work' });
  });

  it('is forbidden for an immortal namespace', async () => {
    const error = await desk.refusal('delete', { resource: 'namespaces', name: 'default' });
    expect([error.code, error.message]).toEqual([
      403,
      'namespaces "default" is forbidden: this namespace may not be deleted',
    ]);
  });
});

describe('the garbage collector', () => {
  it('deletes dependents transitively when their only owner is deleted', async () => {
    const owner = await make('owner');
    const child = await make('child', ownedBy(owner));
    await make('grandchild', ownedBy(child));
    await desk.ask('delete', { ...maps, name: 'owner' });
    await untilGone({ ...maps, name: 'grandchild' });
    expect((await desk.list(maps)).names).toEqual([]);
  });

  it('deletes a dependent whose owner UID never existed', async () => {
    const owner = await make('owner');
    await make('child', { ...ownedBy(owner), uid: 'no-such-uid' });
    await untilGone({ ...maps, name: 'child' });
  });

  it('only removes the ownerReference if another owner remains', async () => {
    const [one, two] = [await make('one'), await make('two')];
    await make('child', ownedBy(one), ownedBy(two));
    await desk.ask('delete', { ...maps, name: 'one' });
    await until(
      async () =>
        (await desk.get({ ...maps, name: 'child' })).metadata.ownerReferences?.length === 1,
    );
  });

  it('keeps dependents after an Orphan deletion', async () => {
    const owner = await make('owner');
    await make('child', ownedBy(owner));
    await quiet();
    const body = { propagationPolicy: 'Orphan' };
    await desk.ask('delete', { ...maps, name: 'owner', body });
    await untilGone({ ...maps, name: 'owner' });
    await quiet();
    const child = await desk.get({ ...maps, name: 'child' });
    expect(child.metadata.ownerReferences).toBe(undefined);
  });

  it('orphans the dependents of a Job unless propagationPolicy is set', async () => {
    const jobs = { resource: 'jobs', group: 'batch' };
    const spec = { restartPolicy: 'Never', containers: [{ name: 'c', image: 'i' }] };
    for (const [name, body, isLeft] of [
      ['silent', undefined, true],
      ['tidy', { propagationPolicy: 'Background' }, false],
    ] as const) {
      const owner = await desk.create({
        ...jobs,
        body: { metadata: { name }, spec: { template: { spec } } },
      });
      const reference = { ...ownedBy(owner), apiVersion: 'batch/v1', kind: 'Job' };
      await make(`of-${name}`, reference);
      await quiet();
      await desk.ask('delete', { ...jobs, name, body });
      await untilGone({ ...jobs, name });
      await quiet();
      expect((await desk.list(maps)).names.includes(`of-${name}`)).toBe(isLeft);
    }
  });

  it('deletes dependents before their owner in a Foreground deletion', async () => {
    const owner = await make('owner');
    const reference = ownedBy(owner, { blockOwnerDeletion: true });
    await desk.create({
      ...maps,
      body: {
        metadata: {
          name: 'child',
          ownerReferences: [reference],
          finalizers: ['example.com/hold'],
        },
      },
    });
    await desk.ask('delete', { ...maps, name: 'owner', body: { propagationPolicy: 'Foreground' } });
    await until(
      async () =>
        (await desk.get({ ...maps, name: 'child' })).metadata.deletionTimestamp !== undefined,
    );
    await quiet();
    expect((await desk.list(maps)).names).toContain('owner');
    await desk.ask('patch', {
      ...maps,
      name: 'child',
      body: { metadata: { finalizers: null } },
      contentType: 'application/merge-patch+json',
    });
    await untilGone({ ...maps, name: 'owner' });
  });

  it('resolves an ownership cycle', async () => {
    const [one, two, three] = [await make('one'), await make('two'), await make('three')];
    const owners: [string, KubeObject][] = [
      ['one', three],
      ['two', one],
      ['three', two],
    ];
    for (const [name, owner] of owners) {
      await desk.ask('patch', {
        ...maps,
        name,
        body: { metadata: { ownerReferences: [ownedBy(owner, { blockOwnerDeletion: true })] } },
        contentType: 'application/merge-patch+json',
      });
    }
    const body = { propagationPolicy: 'Foreground' };
    await desk.ask('delete', { ...maps, name: 'one', body });
    await until(async () => (await desk.list(maps)).names.length === 0);
  });
});

describe('a resource registered at run time', () => {
  it('is garbage collected, even after its descriptor is replaced', async () => {
    const { catalog } = desk.deps;
    const base = catalog.find('', 'v1', 'configmaps')!;
    const row = {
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
    catalog.put([row]);
    for (const replaced of [false, true]) {
      if (replaced) catalog.put([{ ...row }]);
      const owner = await make('owner');
      const ownerReferences = [ownedBy(owner)];
      await desk.create({ ...widgets, body: { metadata: { name: 'w', ownerReferences } } });
      await quiet();
      await desk.ask('delete', { ...maps, name: 'owner' });
      await untilGone({ ...widgets, name: 'w' });
    }
  });
});
