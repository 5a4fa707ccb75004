import { controllerReference } from '../../../apiserver/kinds/objects.ts';
import { normalEvent, warningEvent } from '../../../controllers/framework/reconcile/reconciler.ts';
import { SimulatedClock } from '../../../controllers/framework/reconcile/simulated-clock.ts';
import { create, update, updateStatus } from '../../../controllers/framework/reconcile/writes.ts';
import { simulatedControllers } from '../../../simulation/registry.ts';
import {
  contextOf,
  eventsOf,
  observed,
  pod,
  simulatedCluster,
} from '../../support/servers/reconcile.ts';

const replicator = {
  kind: 'ReplicaSet',
  identity: 'replicaset-controller',
  owns: ['Pod'],
  reconcile: (set, { cluster }) => {
    const replicas = cluster.ownedBy('Pod', set).length;
    const metadata = { generateName: 'web-', ownerReferences: [controllerReference(set)] };
    const write = create(pod(undefined, {}, metadata), {
      onSuccess: ({ metadata }) => normalEvent(set, 'Created', metadata.name),
      onFailure: ({ code }) => warningEvent(set, 'Failed', String(code)),
    });
    return {
      writes: Array.from({ length: set.spec.replicas - replicas }, () => write),
      andThen: (error) => {
        const annotations = { outcome: error?.reason ?? 'Created' };
        const annotated = { ...set, metadata: { ...set.metadata, annotations } };
        return { writes: [update(annotated), updateStatus(annotated, { replicas })] };
      },
    };
  },
};

describe('Runner', () => {
  simulatedControllers.push({ name: 'replicator', reconcilers: [replicator] });
  afterAll(() => void simulatedControllers.pop());
  const cluster = simulatedCluster({
    controllers: ['replicator', 'serviceaccount-controller', 'resourcequota-controller'],
  });
  const list = async (kind) => (await cluster.client().list({ apiVersion: 'v1', kind })).items;
  const labels = { app: 'web' };
  const replicaSet = (replicas) => ({
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name: 'web' },
    spec: {
      replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: pod().spec },
    },
  });

  it('creates no duplicates, and combines and limits similar Events', async () => {
    const set = await cluster.client().create(replicaSet(40));
    await cluster.until(set, ({ status }) => status.replicas === 40);
    expect((await eventsOf(cluster, set)).at(-1)).toMatch(
      /^Created: \(combined from similar events\): web-/,
    );
    expect(await list('Pod')).toHaveLength(40);
    expect((await list('Event')).map(({ count }) => count)).toEqual([...Array(9).fill(1), 16]);
  });

  it('stops at the first rejected batch, passes on the error, and retries later', async () => {
    const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'none' } };
    await cluster.client().create({ ...quota, spec: { hard: { pods: '0' } } });
    await cluster.until(quota, ({ status }) => status.hard);
    const set = await cluster.client().create(replicaSet(20));
    await cluster.until(set, ({ metadata }) => metadata.annotations.outcome === 'Forbidden');
    expect(await eventsOf(cluster, set)).toEqual(['Failed: 403']);
    expect((await list('Event'))[0].count).toBeLessThan(20);
    await cluster.client().delete(quota);
    await cluster.advanceTime(30_000);
    expect(await list('Pod')).toHaveLength(20);
  });
});

describe('ObjectCache', () => {
  const names = (objects) => objects.map(({ metadata }) => metadata.name).sort();
  const labeled = (name, labels, namespace = 'default') => pod(name, {}, { labels, namespace });

  it('keeps its label index up to date', () => {
    const { cluster } = contextOf([labeled('a', { x: '1' }), labeled('b', { x: '1' }, 'other')]);
    const select = (x) => names(cluster.select('Pod', 'default', { matchLabels: { x } }));
    expect(select('1')).toEqual(['a']);
    cluster.set('Pod', 'default/a', observed(labeled('a', { x: '2' })));
    expect([select('1'), select('2')]).toEqual([[], ['a']]);
    cluster.set('Pod', 'default/a', undefined);
    expect(select('2')).toEqual([]);
  });

  it('finds the objects that select a Pod', () => {
    const selecting = (apiVersion, kind) => (name, selector) => ({
      apiVersion,
      kind,
      metadata: { name },
      spec: { selector },
    });
    const service = selecting('v1', 'Service');
    const budget = selecting('policy/v1', 'PodDisruptionBudget');
    const { cluster } = contextOf([
      service('match', { x: '1' }),
      service('partial', { x: '1', y: '1' }),
      service('external', undefined),
      budget('all', {}),
      budget('absent', { matchExpressions: [{ key: 'x', operator: 'DoesNotExist' }] }),
    ]);
    const target = observed(labeled('a', { x: '1' }));
    expect(names(cluster.selecting('Service', target))).toEqual(['match']);
    expect(names(cluster.selecting('PodDisruptionBudget', target))).toEqual(['all']);
  });
});

it('SimulatedClock runs due timers in order, except canceled ones', () => {
  const clock = new SimulatedClock({ now: () => 0, monotonic: () => 0, after: () => () => {} });
  const fired = [];
  const [, , cancel] = [30, 10, 20, 20, 40].map((ms, at) => clock.after(ms, () => fired.push(at)));
  cancel();
  clock.advance(30);
  expect([fired, clock.nextTimer.atMs]).toEqual([[1, 3, 0], 40]);
});
