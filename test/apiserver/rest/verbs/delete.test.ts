// Tests the deletion of a Pod: the two writes for an unscheduled one, and a shortened grace period.
import { WriteYielder } from '../../../../apiserver/rest/write-yielder.ts';
import { createControllerApi } from '../../../../cluster/server/create-controller-api.ts';
import { optionalControllers, startControllers } from '../../../../controllers/registry.ts';
import { StoreError } from '../../../../store/index.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import type { LocalStore } from '../../../support/stores/local-store.ts';
import { pod as podManifest, crd, configMap } from '../../../support/objects/objects.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';
import { until } from '../../../support/until.ts';
import { openRest } from '../open-rest.ts';

describe('the deletion of an unscheduled Pod', () => {
  const namespace = { resource: 'namespaces', name: 'team' };
  const pods = { resource: 'pods', namespace: 'team' };
  const pod = { ...pods, name: 'web' };
  let fixture: RestFixture;
  afterEach(() => fixture.close());

  async function createPod(): Promise<void> {
    fixture = await new RestFixture().open();
    await fixture.create({ resource: 'namespaces', body: { metadata: { name: 'team' } } });
    const account = { metadata: { name: 'default' } };
    await fixture.create({ resource: 'serviceaccounts', namespace: 'team', body: account });
    const spec = { containers: [{ name: 'web', image: 'nginx' }] };
    await fixture.create({ ...pods, body: { metadata: { name: 'web' }, spec } });
  }

  it('sends MODIFIED with the deletionTimestamp, and then DELETED', async () => {
    await createPod();
    const watch = await fixture.watch(pods);
    const { object } = await fixture.request('delete', pod);
    await fixture.settle();
    expect(watch.lines).toEqual(['ADDED web', 'MODIFIED web', 'DELETED web']);
    expect(object.metadata.deletionTimestamp).toBe('2026-01-01T00:00:00Z');
    expect(watch.events[1]?.object.metadata.deletionTimestamp).toBe('2026-01-01T00:00:00Z');
  });

  it('succeeds during a NOSPACE alarm', async () => {
    await createPod();
    const store = fixture.store as LocalStore;
    store.command({ type: 'alarm', action: 'activate', alarm: 'nospace', member: 1n });
    expect((await fixture.request('delete', pod)).code).toBe(200);
    expect((await fixture.list(pods)).names).toEqual([]);
  });

  it('is finished by the deletion of its namespace if its second write has failed', async () => {
    await createPod();
    const txn = fixture.store.txn.bind(fixture.store);
    jest
      .spyOn(fixture.store, 'txn')
      .mockImplementationOnce(txn)
      .mockRejectedValueOnce(new StoreError('no-leader'));
    expect((await fixture.refusal('delete', pod)).code).toBe(503);
    expect((await fixture.get(pod)).metadata.deletionGracePeriodSeconds).toBe(0);

    await startControllers(
      { api: createControllerApi(fixture.deps), signal: fixture.signal },
      optionalControllers.filter(({ name }) => name === 'namespace'),
    );
    await fixture.request('delete', namespace);
    await until(async () => (await fixture.list(pods)).names.length === 0);
    expect((await fixture.refusal('get', pod)).code).toBe(404);
  });
});

describe('a second deletion after 20 of 30 seconds', () => {
  let fixture: RestFixture;
  afterEach(() => fixture.close());

  it.each([
    [25, 25, '2026-01-01T00:00:25Z'],
    [5, 1, '2026-01-01T00:00:20Z'],
    [0, 0, '2026-01-01T00:00:20Z'],
  ])(
    'with a grace period of %i s stores %i s, ending at %s',
    async (gracePeriodSeconds, stored, deletionTimestamp) => {
      fixture = await new RestFixture().open();
      const pod = { resource: 'pods', name: 'web' };
      const body = podManifest('web', { nodeName: 'a' }, { finalizers: ['example.com/a'] });
      await fixture.create({ resource: 'pods', body });
      await fixture.request('delete', pod);
      await fixture.clock.advance(20_000);
      const { object } = await fixture.request('delete', { ...pod, body: { gracePeriodSeconds } });
      expect(object.metadata).toMatchObject({
        deletionGracePeriodSeconds: stored,
        deletionTimestamp,
      });
    },
  );
});

it.each([
  [5, 20, 20, 20],
  [20, 20, 20, 20],
  [25, 20, 25, 1],
  [5, 0, 5, 0],
  [40, 30, 30, 30],
])(
  '%i s into a grace period of 30 s, one of %i s ends at %i s and counts as %i s',
  async (elapsed, requested, deadline, period) => {
    const rest = await openRest();
    await rest.send('create pods', podManifest('a', { nodeName: 'n' }, { finalizers: ['a/a'] }));
    await rest.send('delete pods/a');
    rest.fixture.clock.advance(elapsed * 1000);
    const { metadata } = await rest.send(`delete pods/a?gracePeriodSeconds=${requested}`);
    expect([Date.parse(metadata.deletionTimestamp), metadata.deletionGracePeriodSeconds]).toEqual([
      Date.UTC(2026, 0, 1, 0, 0, deadline),
      period,
    ]);
  },
);

it.each([
  [['Foreground'], []],
  [['Orphan'], ['orphan']],
  [['Background', 'Foreground'], ['foregroundDeletion']],
])('deleting a CRD with the policies %j adds the finalizers %j', async (policies, finalizers) => {
  const rest = await openRest();
  let { metadata } = await rest.send('create customresourcedefinitions', crd('widgets', 'Widget'));
  for (const propagationPolicy of policies)
    ({ metadata } = await rest.send(`delete customresourcedefinitions/${metadata.name}`, {
      propagationPolicy,
    }));
  expect([metadata.finalizers.sort(), metadata.generation]).toEqual([
    ['customresourcecleanup.apiextensions.k8s.io', ...finalizers],
    1,
  ]);
});

it.each([[false], [true]])(
  'a Pod can be removed between the two writes of its deletion (recreated: %s)',
  async (isRecreated) => {
    const rest = await openRest();
    const { uid } = (await rest.send('create pods', podManifest('a'))).metadata;
    const storage = rest.storage('pods');
    jest.spyOn(storage, 'delete').mockImplementationOnce(async (...args) => {
      const marked = await storage.delete(...args);
      await rest.send('delete pods/a');
      if (isRecreated) await rest.send('create pods', podManifest('a'));
      return marked;
    });
    expect((await rest.send('delete pods/a')).metadata.uid).toBe(uid);
    expect((await rest.send('list pods')).items).toHaveLength(Number(isRecreated));
  },
);

it.each(['uid', 'resourceVersion'])(
  'a deletion needs the %s of its precondition',
  async (field) => {
    const rest = await openRest();
    const { metadata } = await rest.send('create configmaps', configMap('a'));
    const remove = (value) =>
      rest.outcome('delete configmaps/a', { preconditions: { [field]: value } });
    expect([await remove('1'), await remove(metadata[field])]).toEqual([
      expect.stringMatching(/^409/),
      'ok',
    ]);
  },
);

it.each([
  ['namespaces', { metadata: { name: 'a' } }, '', []],
  ['configmaps', configMap('a', {}, { finalizers: ['a/a'] }), '', [undefined]],
  ['pods', podManifest('a', { nodeName: 'n' }), '?propagationPolicy=Orphan', []],
  ['pods', podManifest('a', {}, { finalizers: ['a/a'] }), '?gracePeriodSeconds=5', [5]],
])(
  'a repeated deletion of %s writes nothing (%#)',
  async (plural, body, query, admittedPeriods) => {
    const rest = await openRest();
    await rest.send(`create ${plural}`, body);
    const marked = await rest.send(`delete ${plural}/a`);
    rest.fixture.clock.advance(1000);
    const seen = [];
    rest.hooks.validate = ({ options }) => void seen.push(options().gracePeriodSeconds);
    expect([await rest.send(`delete ${plural}/a${query}`), seen]).toEqual([
      marked,
      admittedPeriods,
    ]);
  },
);

it('a deleted Namespace keeps its conditions', async () => {
  const rest = await openRest();
  const conditions = [{ type: 'A', status: 'True' }];
  await rest.send('merge namespaces/default/status', { status: { conditions } });
  expect((await rest.send('delete namespaces/default')).status).toMatchObject({
    phase: 'Terminating',
    conditions,
  });
});

it('a denied deletion of a Pod is not tried again, and a dry run of an eviction changes no cached object', async () => {
  const rest = await openRest();
  const created = await rest.send('create pods', podManifest('a'));
  await rest.send('create pods/a/eviction?dryRun=All', { metadata: { name: 'a' } });
  rest.interrupt(() => Promise.reject(new Error('denied')));
  await expect(rest.send('delete pods/a')).rejects.toThrow('denied');
  expect(await rest.send('merge pods/a', {})).toEqual(created);
});

it.each([
  ['', 1],
  ['propagationPolicy=Orphan', 0],
  ['orphanDependents', 0],
])('a deletion of Jobs with %j has %i warnings about their Pods', async (query, count) => {
  const rest = await openRest();
  await rest.send(`deletecollection jobs?${query}`);
  expect(rest.warnings).toEqual(
    Array(count).fill(expect.stringContaining('child pods are preserved')),
  );
});

it.each([
  [1, 0],
  [70_000, 2],
])('a deletion of %i bytes yields %i times around its decision', async (size, count) => {
  const rest = await openRest();
  await rest.send('create configmaps', configMap('a', { a: 'x'.repeat(size) }));
  const next = jest.spyOn(WriteYielder.prototype, 'next');
  onTestFinished(() => next.mockRestore());
  await rest.send('delete configmaps/a');
  expect(next.mock.calls.length).toBe(count);
});
