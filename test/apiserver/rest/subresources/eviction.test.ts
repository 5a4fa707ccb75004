// Tests the eviction subresource, which checks PodDisruptionBudgets before it deletes a Pod.
import type { JsonObject, KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { pod as podManifest } from '../../../support/objects/objects.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';
import { openRest } from '../open-rest.ts';

const pods = { resource: 'pods' };
const merge = 'application/merge-patch+json';

let fixture: RestFixture;
beforeEach(async () => {
  fixture = await new RestFixture().open();
});
afterEach(() => fixture.close());

const pod = (name: string, spec: object = {}): Promise<KubeObject> =>
  fixture.create({ ...pods, body: podManifest(name, spec, { labels: { app: 'web' } }) });

describe('eviction', () => {
  const budgets = { resource: 'poddisruptionbudgets', group: 'policy' };
  const eviction = { ...pods, name: 'p', subresource: 'eviction' };
  const running = (name: string): Promise<unknown> =>
    fixture.request('patch', {
      ...pods,
      name,
      subresource: 'status',
      body: { status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } },
      contentType: merge,
    });

  it('deletes a pod that no budget covers', async () => {
    await pod('p');
    expect(
      (await fixture.request('create', { ...eviction, body: { metadata: { name: 'p' } } })).code,
    ).toBe(201);
    expect((await fixture.list(pods)).names).toEqual([]);
  });

  it('fails without a reason if two budgets cover the Pod', async () => {
    await pod('p');
    await running('p');
    for (const name of ['a', 'b'])
      await fixture.create({ ...budgets, body: { metadata: { name }, spec: { selector: {} } } });
    const error = await fixture.refusal('create', {
      ...eviction,
      body: { metadata: { name: 'p' } },
    });
    expect([error.code, error.reason, error.details, error.message]).toEqual([
      500,
      '',
      undefined,
      'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.',
    ]);
  });

  it.each([undefined, 10, 0])(
    'shows watchers the DisruptionTarget of a terminating Pod, with the grace period %s',
    async (gracePeriodSeconds) => {
      await pod('p', { nodeName: 'n' });
      await fixture.request('delete', { ...pods, name: 'p' });
      const watch = await fixture.watch(pods);
      const body = { metadata: { name: 'p' }, deleteOptions: { gracePeriodSeconds } };
      await fixture.request('create', { ...eviction, body });
      await fixture.settle();
      expect(watch.events.at(-1).object).toMatchObject({
        metadata: { deletionGracePeriodSeconds: gracePeriodSeconds ?? 30 },
        status: { conditions: [{ type: 'DisruptionTarget', status: 'True' }] },
      });
    },
  );

  it('adds no finalizer to a Pod whose graceful deletion is pending', async () => {
    await pod('p', { nodeName: 'n' });
    await fixture.request('delete', { ...pods, name: 'p' });
    const body = { metadata: { name: 'p' }, deleteOptions: { propagationPolicy: 'Orphan' } };
    await fixture.request('create', { ...eviction, body });
    expect((await fixture.get({ ...pods, name: 'p' })).metadata.finalizers).toBeUndefined();
  });

  it('accepts policy/v1beta1', async () => {
    await pod('p');
    const body = { apiVersion: 'policy/v1beta1', kind: 'Eviction', metadata: { name: 'p' } };
    expect((await fixture.request('create', { ...eviction, body })).code).toBe(201);
    const other = await fixture.refusal('create', {
      ...eviction,
      body: { ...body, apiVersion: 'policy/v2' },
    });
    expect(other.code).toBe(400);
  });

  it('adds the DisruptionTarget condition to a scheduled Pod', async () => {
    await pod('p');
    const target = { target: { kind: 'Node', name: 'n' } };
    const binding = { metadata: { name: 'p' }, ...target };
    await fixture.request('create', { ...pods, name: 'p', subresource: 'binding', body: binding });
    await fixture.request('create', { ...eviction, body: { metadata: { name: 'p' } } });
    const { metadata, status } = await fixture.get({ ...pods, name: 'p' });
    expect(metadata.deletionGracePeriodSeconds).toBe(30);
    // Safe because this is a Pod status.
    const { conditions } = status as { conditions: JsonObject[] };
    expect(conditions.at(-1)).toMatchObject({
      type: 'DisruptionTarget',
      status: 'True',
      reason: 'EvictionByEvictionAPI',
    });
  });

  it('is rejected if no disruptions are allowed, and otherwise decrements disruptionsAllowed', async () => {
    await pod('p');
    await running('p');
    const spec = { minAvailable: 1, selector: { matchLabels: { app: 'web' } } };
    await fixture.create({ ...budgets, body: { metadata: { name: 'b' }, spec } });
    const error = await fixture.refusal('create', {
      ...eviction,
      body: { metadata: { name: 'p' } },
    });
    expect([error.code, error.message, error.details?.causes?.[0]?.reason]).toEqual([
      429,
      "Cannot evict pod as it would violate the pod's disruption budget.",
      'DisruptionBudget',
    ]);
    const status = {
      disruptionsAllowed: 1,
      currentHealthy: 2,
      desiredHealthy: 1,
      expectedPods: 2,
      observedGeneration: 1,
    };
    await fixture.request('patch', {
      ...budgets,
      name: 'b',
      subresource: 'status',
      body: { status },
      contentType: merge,
    });
    await fixture.request('create', { ...eviction, body: { metadata: { name: 'p' } } });
    const budget = await fixture.get({ ...budgets, name: 'b' });
    expect(budget['status']).toMatchObject({
      disruptionsAllowed: 0,
      disruptedPods: { p: '2026-01-01T00:00:00Z' },
    });
  });
});

describe('concurrent evictions', () => {
  it('never exceed the budget and consume one disruption per evicted Pod', async () => {
    const budgets = { resource: 'poddisruptionbudgets', group: 'policy' };
    const names = Array.from({ length: 12 }, (_, index) => `p${index}`);
    for (const name of names) {
      await pod(name);
      const conditions = [{ type: 'Ready', status: 'True' }];
      const body = { status: { phase: 'Running', conditions } };
      await fixture.request('patch', {
        ...pods,
        name,
        subresource: 'status',
        body,
        contentType: merge,
      });
    }
    const spec = { minAvailable: 8, selector: { matchLabels: { app: 'web' } } };
    await fixture.create({ ...budgets, body: { metadata: { name: 'b' }, spec } });
    const status = {
      disruptionsAllowed: 4,
      currentHealthy: 12,
      desiredHealthy: 8,
      expectedPods: 12,
      observedGeneration: 1,
    };
    const body = { status: { ...status, observedGeneration: 1 } };
    const budget = { ...budgets, name: 'b' };
    await fixture.request('patch', { ...budget, subresource: 'status', body, contentType: merge });
    const results = await Promise.allSettled(
      names.flatMap((name) =>
        [1, 2].map(() =>
          fixture.request('create', {
            ...pods,
            name,
            subresource: 'eviction',
            body: { metadata: { name } },
          }),
        ),
      ),
    );
    const { names: left } = await fixture.list(pods);
    expect(left).toHaveLength(8);
    // The second eviction of a Pod also succeeds if it finds the Pod terminating.
    const evicted = names.filter((_, index) =>
      results.slice(2 * index, 2 * index + 2).some(({ status }) => status === 'fulfilled'),
    );
    expect(evicted).toEqual(names.filter((name) => !left.includes(name)));
    // Safe because the status was set above.
    const spent = (await fixture.get(budget))['status'] as { disruptedPods: object };
    expect(spent).toMatchObject({ disruptionsAllowed: 0 });
    expect(Object.keys(spent.disruptedPods).sort()).toEqual(
      names.filter((name) => !left.includes(name)).sort(),
    );
  });
});

describe('an eviction of a running Pod', () => {
  const metadata = { name: 'a' };
  async function setUp(budgetSpec) {
    const rest = await openRest();
    await rest.send('create pods', {
      metadata,
      spec: { nodeName: 'n', containers: [{ name: 'c', image: 'i' }] },
    });
    await rest.send('merge pods/a/status', { status: { phase: 'Running' } });
    await rest.send('create poddisruptionbudgets', { metadata, spec: budgetSpec });
    return rest;
  }
  const tighten = (rest) =>
    rest.send('merge poddisruptionbudgets/a', {
      spec: { selector: {}, unhealthyPodEvictionPolicy: null },
    });

  it.each([[{}], [{ selector: {}, unhealthyPodEvictionPolicy: 'AlwaysAllow' }]])(
    'is refused if the budget %j is tightened before the write',
    async (spec) => {
      const rest = await setUp(spec);
      const storage = rest.storage('poddisruptionbudgets');
      jest.spyOn(storage, 'snapshot').mockImplementationOnce(async (namespace) => {
        const snapshot = await storage.snapshot(namespace);
        await tighten(rest);
        return snapshot;
      });
      expect(await rest.outcome('create pods/a/eviction', { metadata })).toMatch(/^429/);
    },
  );

  it.each([
    [undefined, undefined],
    [1, 10],
  ])(
    'is refused by a budget whose observedGeneration is %s, with the Retry-After %s',
    async (observedGeneration, seconds) => {
      const rest = await setUp({});
      await tighten(rest);
      await rest.send('merge poddisruptionbudgets/a/status', {
        status: { observedGeneration, disruptionsAllowed: 1 },
      });
      const { code, details } = await rest
        .send('create pods/a/eviction', { metadata })
        .catch((error) => error);
      expect([code, details.retryAfterSeconds]).toEqual([429, seconds]);
    },
  );

  it('parses the selector of a budget once', async () => {
    const rest = await setUp({});
    const parse = jest.spyOn(
      (await rest.storage('poddisruptionbudgets').snapshot('default')).entries[0],
      'parse',
    );
    await rest.send('create pods/a/eviction?dryRun=All', { metadata });
    await rest.send('create pods/a/eviction', { metadata, deleteOptions: { dryRun: ['All'] } });
    expect([
      parse.mock.calls.length,
      (await rest.send('get pods/a')).metadata.deletionTimestamp,
    ]).toEqual([1, undefined]);
  });
});
