import {
  connect,
  generationChanged,
  kinds,
  runController,
  setCondition,
} from '../../../client/index.ts';
import { startCluster } from '../../../cluster/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { until } from '../../support/until.ts';
import { websiteCrd, websites } from '../websites.ts';
import { ManualClock } from '../list-watch/manual-clock.ts';

const secrets = { apiVersion: 'v1', kind: 'Secret' };
const applyWebsite = (name, version = 1) =>
  client.apply({ ...websites, metadata: { name }, spec: { version } });
const referenceTo = ({ apiVersion, kind, metadata: { name, uid } }) => ({
  apiVersion,
  kind,
  name,
  uid,
});
const applySecret = (...owners) =>
  client.apply({
    ...secrets,
    metadata: { name: 'owned', ownerReferences: owners.map(referenceTo) },
  });

let cluster, client, clock, stop, calls, errors;
beforeAll(async () => {
  cluster = await startCluster({ crds: websiteCrd });
  client = await connect({ kubeconfig: cluster.kubeconfig });
});
afterAll(() => cluster.stop());
beforeEach(async () => {
  await cluster.reset();
  [clock, stop, calls, errors] = [new ManualClock(), new AbortController(), [], []];
});

function run(reconcile = () => undefined, options = {}) {
  onTestFinished(() => stop.abort());
  return runController(client, {
    for: websites,
    owns: [secrets],
    reconcile(object) {
      calls.push(`${object.metadata.name}${object.spec.version ?? ''}`);
      return reconcile(object);
    },
    onError: ({ message }) => errors.push(message),
    signal: stop.signal,
    clock,
    ...options,
  });
}

async function expectCalls(...expected) {
  await until(() => calls.length >= expected.length);
  expect(calls.splice(0)).toEqual(expected);
}

describe('runController', () => {
  it('reconciles the old and the new owners of an object that changes', async () => {
    const [a, b] = [await applyWebsite('a'), await applyWebsite('b')];
    void run();
    await expectCalls('a1', 'b1');
    await applySecret(a);
    await expectCalls('a1');
    const secret = await applySecret(b);
    await expectCalls('b1', 'a1');
    await client.delete(secret);
    await expectCalls('b1');
  });

  it('matches an owner by its group and kind, in any version', async () => {
    const [a, b, c] = [await applyWebsite('a'), await applyWebsite('b'), await applyWebsite('c')];
    void run();
    await expectCalls('a1', 'b1', 'c1');
    await applySecret(
      { ...a, kind: 'Blog' },
      { ...b, apiVersion: 'example.org/v1' },
      { ...c, apiVersion: 'example.com/v2' },
    );
    await expectCalls('c1');
    expect(errors).toEqual([]);
  });

  it.each([
    ['its reason', (cause) => cause, 0],
    [
      'an AbortError',
      (cause) => Object.assign(new Error('', { cause }), { name: 'AbortError' }),
      0,
    ],
    ['another error', (cause) => new Error('cleanup failed', { cause }), 2],
  ])(
    'after the signal, reports only real failures: calls that throw %s',
    async (_, toError, count) => {
      await applyWebsite('a');
      const failAtStop = () =>
        new Promise((_resolve, reject) => {
          stop.signal.addEventListener('abort', () => reject(toError(stop.signal.reason)));
        });
      const running = run(failAtStop, { onStarted: failAtStop });
      await expectCalls('a1');
      stop.abort();
      await running;
      expect(errors).toHaveLength(count);
    },
  );

  it('ignores a result without requeueAfterMs', async () => {
    await applyWebsite('a');
    void run((website) => ({ ...website, noRequeue: true }));
    await expectCalls('a1');
    expect([errors, clock.fireBackoffs()]).toEqual([[], []]);
  });

  it('finds a cluster-scoped owner', async () => {
    const namespaces = { apiVersion: 'v1', kind: 'Namespace' };
    void run(undefined, { for: { ...namespaces, fieldSelector: 'metadata.name=default' } });
    await expectCalls('default');
    await applySecret(await client.get({ ...namespaces, name: 'default' }));
    await expectCalls('default');
  });

  it('ignores the reference of a cluster-scoped object to a namespaced owner', async () => {
    const ownerReferences = [referenceTo(await applyWebsite('a'))];
    const filter = jest.fn(({ object }) => object.metadata.name === 'owned');
    void run(undefined, { owns: [{ ...kinds.ClusterRole, filter }] });
    await expectCalls('a1');
    await client.create({ ...kinds.ClusterRole, metadata: { name: 'owned', ownerReferences } });
    await until(() => filter.mock.results.some(({ value }) => value));
    expect(errors).toEqual([]);
  });

  it('reconciles an object once more, in its last state, after changes during a call', async () => {
    const finishers = [];
    void run(() => new Promise((resolve) => finishers.push(resolve)));
    await applyWebsite('a');
    await expectCalls('a1');
    await applyWebsite('a', 2);
    await applyWebsite('a', 3);
    await applyWebsite('b');
    await expectCalls('b1');
    finishers[0]();
    await expectCalls('a3');
  });

  it('reports a failure, and tries again with backoff and an unchanged object', async () => {
    await applyWebsite('a');
    void run((website) => {
      website.spec.version++;
      if (errors.length < 2) throw new Error('not yet');
    });
    expect([await clock.skipBackoff(), await clock.skipBackoff()]).toEqual([100, 200]);
    await expectCalls('a1', 'a1', 'a1');
    expect(errors).toEqual(Array(2).fill('cannot reconcile Website default/a: not yet'));
  });

  it('takes its backoff from the options', async () => {
    await applyWebsite('a');
    void run(() => Promise.reject(new Error('never')), {
      backoff: { initialDelayMs: 1000, maxDelayMs: 3000 },
    });
    for (const delayMs of [1000, 2000, 3000, 3000]) expect(await clock.skipBackoff()).toBe(delayMs);
  });

  it('honors the last requeueAfterMs, until the object is deleted', async () => {
    await applyWebsite('a');
    void run(({ spec }) => ({ requeueAfterMs: spec.version * 1000 }));
    await expectCalls('a1');
    const website = await applyWebsite('a', 2);
    await expectCalls('a2');
    expect(clock.fireBackoffs()).toEqual([2000]);
    await expectCalls('a2');
    await client.delete(website);
    await applyWebsite('b', 3);
    await expectCalls('b3');
    expect(clock.fireBackoffs()).toEqual([3000]);
  });

  it('resolves after the signal when the running call has ended, and starts no other', async () => {
    for (const name of ['a', 'b']) await applyWebsite(name);
    const reconcile = async (website) => {
      stop.abort();
      await client.get(website);
      calls.push('ended');
      return { requeueAfterMs: 1000 };
    };
    await run(reconcile, { concurrency: 1 });
    expect(calls).toEqual(['a1', 'ended']);
    await until(() => clock.size === 0);
  });

  it('leaves the default value of a second parameter of reconcile', async () => {
    await applyWebsite('a');
    void run(undefined, { reconcile: (_, attempt = 0) => void calls.push(attempt) });
    await expectCalls(0);
  });

  it('resolves for a signal that has already aborted', async () => {
    stop.abort();
    await expect(run()).resolves.toBeUndefined();
  });

  it('rejects and stops its informers if an owned kind is not served', async () => {
    const owns = [{ apiVersion: 'v1', kind: 'Secrets' }];
    await expect(run(undefined, { owns })).rejects.toThrow('cannot list Secrets: no matches');
    await until(() => clock.size === 0);
  });

  it("reports controller-runtime's name for requeueAfterMs", async () => {
    await applyWebsite('a');
    void run(() => ({ requeueAfter: 50 }));
    await until(() => errors.length === 1);
    expect(errors[0]).toContain('return requeueAfterMs, not requeueAfter');
  });

  it('rejects with an error that onError throws', async () => {
    await applyWebsite('a');
    const onError = (error) => {
      throw error;
    };
    await expect(run(() => ({ requeueAfterMs: '1s' }), { onError })).rejects.toThrow(
      "requeueAfterMs must be a number, not '1s'",
    );
  });

  it.each([
    [{ for: undefined }, 'expected runController(client, { for, reconcile })'],
    [{ owns: secrets }, 'for owns: expected an array'],
    [{ concurrency: 0 }, 'expected a positive integer'],
    [{ indexes: { a: 'spec.a' } }, 'for indexes: expected an object of functions'],
    [{ backoff: { maxMs: 1 } }, 'unknown option: maxMs'],
    [{ backoff: { initialDelayMs: 60_000 } }, 'needs initialDelayMs <= maxDelayMs'],
    [{ healthPort: '8081' }, 'expected a port from 1 to 65535'],
  ])('rejects the options %o', async (options, message) => {
    await expect(run(undefined, options)).rejects.toThrow(message);
  });
});

describe('onGone', () => {
  const selected = { ...websites, labelSelector: 'managed' };
  const label = (website, managed) => client.patch(website, { metadata: { labels: { managed } } });

  it('lets a controller remove its finalizer from an object that left the selector', async () => {
    const website = await label(await applyWebsite('a'), 'yes');
    await client.patch(website, { metadata: { finalizers: ['example.com/x'] } });
    async function onGone(key, { lastState }) {
      calls.push(key);
      if (errors.length === 0) throw new Error('not yet');
      await client.patch(lastState, { metadata: { finalizers: [] } });
    }
    void run(undefined, { for: selected, onGone });
    await expectCalls('a1');
    await label(website, null);
    await client.delete(website);
    await clock.skipBackoff();
    await cluster.untilGone(website);
    await expectCalls('default/a', 'default/a');
    expect(errors).toEqual(['onGone failed for Website default/a: not yet']);
  });

  it('follows a single DELETED event for the filter', async () => {
    const types = [];
    const website = await applyWebsite('a');
    const filter = ({ type }) => types.push(type);
    void run(undefined, { for: { ...websites, filter }, onGone: (key) => calls.push(key) });
    await expectCalls('a1');
    await applyWebsite('a', 2);
    await expectCalls('a2');
    await client.delete(website);
    await expectCalls('default/a');
    expect(types).toEqual(['ADDED', 'MODIFIED', 'DELETED']);
  });

  it('is called once, and not for an owned object', async () => {
    const secret = await applySecret();
    const website = await applyWebsite('a');
    const filter = jest.fn(() => true);
    void run(undefined, { owns: [{ ...secrets, filter }], onGone: (key) => calls.push(key) });
    await expectCalls('a1');
    await client.delete(secret);
    await until(() => filter.mock.calls.some(([{ type }]) => type === 'DELETED'));
    await client.delete(website);
    await expectCalls('default/a');
    await applyWebsite('a', 2);
    await expectCalls('a2');
    expect(errors).toEqual([]);
  });

  it('is not called for an object that matches the selector again', async () => {
    const finishers = [];
    const website = await label(await applyWebsite('a'), 'yes');
    const onGone = (key) => calls.push(`gone ${key}`);
    void run(() => new Promise((resolve) => finishers.push(resolve)), { for: selected, onGone });
    await expectCalls('a1');
    await label(website, null);
    await label(website, 'yes');
    await label(await applyWebsite('b'), 'yes');
    await expectCalls('b1');
    finishers[0]();
    await expectCalls('a1');
  });

  it('waits for the running call, and comes before the call for a new object of the name', async () => {
    const finishers = [];
    const website = await applyWebsite('a');
    const onGone = (_, { lastState }) => calls.push(`gone ${lastState.spec.version}`);
    void run(() => new Promise((resolve) => finishers.push(resolve)), { onGone });
    await expectCalls('a1');
    await client.delete(website);
    await applyWebsite('a', 2);
    await applyWebsite('b');
    await expectCalls('b1');
    finishers[0]();
    await expectCalls('gone 1', 'a2');
  });
});

describe('watches and filters', () => {
  const label = (owner) =>
    client.apply({ ...secrets, metadata: { name: 'shared', labels: { owner } } });

  it('reconcile what map returns for the old and the new state, and fill the cache', async () => {
    for (const name of ['a', 'b']) await applyWebsite(name);
    const started = new Promise((onStarted) => {
      const map = ({ metadata }) => [{ name: metadata.labels.owner }];
      void run(undefined, { watches: [{ ...secrets, map }], onStarted });
    });
    const { cache, enqueue } = await started;
    await expectCalls('a1', 'b1');
    await label('a');
    await expectCalls('a1');
    await label('b');
    await expectCalls('b1', 'a1');
    const shared = { ...secrets, name: 'shared', namespace: 'default' };
    expect(cache.get(shared).metadata.labels).toEqual({ owner: 'b' });
    expect(() => cache.get({ ...secrets, name: 'shared' })).toThrow('shared needs a namespace');
    expect(() => enqueue({ name: 'b' })).toThrow('Website b needs a namespace');
    expect(() => cache.list(kinds.Pod)).toThrow('does not watch v1 Pod');
    enqueue({ name: 'b', namespace: 'default' });
    await expectCalls('b1');
  });

  it('reconcile an owner again when the last informer of a kind has seen a deletion', async () => {
    const secret = await applySecret(await applyWebsite('a'));
    let deliver;
    const delivered = new Promise((resolve) => (deliver = resolve));
    async function* watch(kind, options) {
      for await (const event of client.watch(kind, options)) {
        if (kind.kind === 'Secret' && !kind.fieldSelector) await delivered;
        yield event;
      }
    }
    onTestFinished(() => stop.abort());
    void runController(
      { list: client.list, watch },
      {
        for: websites,
        owns: [{ ...secrets, fieldSelector: 'metadata.name=owned' }],
        watches: [{ ...secrets, map: () => [] }],
        reconcile: (_, { cache }) => void calls.push(cache.get(secret) ? 'present' : 'absent'),
        signal: stop.signal,
      },
    );
    await expectCalls('present');
    await client.delete(secret);
    await expectCalls('present');
    deliver();
    await expectCalls('absent');
  });

  it.each(['map', 'filter'])('report an async %s, and handle its rejection', async (name) => {
    const rejection = Promise.reject(new Error('failed'));
    rejection.catch(() => undefined);
    const handle = jest.spyOn(rejection, 'catch');
    await applyWebsite('a');
    void run(undefined, { watches: [{ ...secrets, map: () => [], [name]: () => rejection }] });
    await expectCalls('a1');
    await label('a');
    await expectCalls('a1');
    expect(errors).toEqual([expect.stringContaining(`${name} may not be async`)]);
    expect(handle).toHaveBeenCalled();
  });

  it.each([
    [undefined, 'map must return an array, not undefined'],
    [['default/a'], "expected an object or { name, namespace }, not 'default/a'"],
  ])('report a map that returns %j, and reconcile all objects', async (result, message) => {
    await applyWebsite('a');
    void run(undefined, { watches: [{ ...secrets, map: () => result }] });
    await expectCalls('a1');
    await label('a');
    await expectCalls('a1');
    expect(errors).toEqual([`filter or map failed for Secret default/shared: ${message}`]);
  });

  it('reconcile at the start an object that the filter skips, if map returns it', async () => {
    for (const name of ['a', 'b']) await applyWebsite(name);
    await label('b');
    const map = ({ metadata }) => [{ name: metadata.labels.owner }];
    void run(undefined, {
      for: { ...websites, filter: () => false },
      watches: [{ ...secrets, map }],
    });
    await expectCalls('b1');
  });

  it('generationChanged ignores a label, and passes a deletion', async () => {
    const a = await applyWebsite('a');
    void run(undefined, { for: { ...websites, filter: generationChanged } });
    await expectCalls('a1');
    await client.patch(a, { metadata: { labels: { x: 'y' }, finalizers: ['example.com/x'] } });
    await applyWebsite('b');
    await expectCalls('b1');
    await client.delete(a);
    await expectCalls('a1');
  });
});

it('recordEvent counts repeats, and writes them before the controller stops', async () => {
  await applyWebsite('a');
  await run(undefined, {
    reconcile(website, { recordEvent }) {
      for (let i = 0; i < 2; i++) recordEvent(website, { reason: 'Seen', message: 'Hello' });
      stop.abort();
    },
  });
  expect((await client.list(kinds.Event, { fieldSelector: 'reason=Seen' })).items).toMatchObject([
    { type: 'Normal', count: 2, source: { component: 'website-controller' } },
  ]);
});

it('setCondition keeps the other types, and rejects a boolean status', () => {
  const object = {};
  const updates = ['Ready', 'Synced'].map((type) => ({ type, status: 'Unknown', reason: 'A' }));
  for (const update of updates) setCondition(object, update);
  expect(object.status.conditions).toMatchObject(updates);
  expect(() => setCondition(object, { ...updates[0], status: true })).toThrow(
    "'Unknown', not true",
  );
});

it('setCondition keeps lastTransitionTime until the status changes', () => {
  const ready = { type: 'Ready', status: 'True', reason: 'A' };
  const object = { status: { conditions: [{ ...ready, lastTransitionTime: 'old' }] } };
  expect(setCondition(object, ready)).toBe(false);
  expect(setCondition(object, { ...ready, reason: 'B' })).toBe(true);
  expect(object.status.conditions).toMatchObject([{ reason: 'B', lastTransitionTime: 'old' }]);
  setCondition(object, { ...ready, status: 'False' });
  expect(object.status.conditions[0].lastTransitionTime).toMatch(/^\d{4}-.*Z$/);
});

it.each([{ message: 'new' }, { observedGeneration: 2 }])(
  'setCondition records a change of only %j',
  (change) => {
    const ready = { type: 'Ready', status: 'True', reason: 'A', observedGeneration: 1 };
    const object = {};
    setCondition(object, ready);
    expect(setCondition(object, { ...ready, ...change })).toBe(true);
    expect(object.status.conditions).toMatchObject([change]);
  },
);

describe('leader election', () => {
  const lease = { ...kinds.Lease, name: 'test' };
  const leaderElection = { name: 'test', identity: 'me' };

  it("waits for the whole duration of another's Lease, and releases it at a stop", async () => {
    await applyWebsite('a');
    const spec = { holderIdentity: 'other', leaseDurationSeconds: 30 };
    await client.create({ ...kinds.Lease, metadata: { name: 'test' }, spec });
    const running = run(undefined, { leaderElection });
    // A request's deadline is five seconds, and the wait between two attempts is at most two.
    const endWait = (nowMs) =>
      until(() => clock.fire((delayMs) => delayMs <= 2000).length > 0).then(
        () => (clock.nowMs = nowMs),
      );
    await endWait(29_999);
    await endWait(30_000);
    expect(calls).toEqual([]);
    await expectCalls('a1');
    stop.abort();
    await running;
    expect((await client.get(lease)).spec).toMatchObject({
      holderIdentity: '',
      leaseTransitions: 1,
    });
  });

  it('keeps the Lease until onStarted has ended, and reports its late failure', async () => {
    async function onStarted() {
      stop.abort();
      // A release would need two requests.
      for (let i = 0; i < 5; i++) calls.push((await client.get(lease)).spec.holderIdentity);
      throw new Error('late');
    }
    await run(undefined, { leaderElection, onStarted });
    expect(calls).toEqual(Array(5).fill('me'));
    expect(errors).toEqual(['onStarted failed: late']);
  });

  it('renews the Lease after the signal, for as long as a call runs', async () => {
    let endCall;
    const onStarted = () => new Promise((resolve) => (endCall = resolve));
    const running = run(undefined, { leaderElection, onStarted });
    await until(() => endCall !== undefined);
    const readRenewTime = async () => (await client.get(lease)).spec.renewTime;
    stop.abort();
    const before = await readRenewTime();
    try {
      clock.nowMs = 2000;
      expect(clock.fire((delayMs) => delayMs === 2000)).toEqual([2000]);
      await until(async () => (await readRenewTime()) !== before);
    } finally {
      endCall();
      await running;
    }
  });

  it('starts no call after a pause beyond the deadline, aborts the running one, and rejects', async () => {
    await applyWebsite('a');
    const signals = [];
    const reconcile = (_, { signal }) => new Promise(() => signals.push(signal));
    const running = run(undefined, { leaderElection, reconcile }).catch(({ message }) => message);
    await until(() => signals.length === 1);
    clock.nowMs = 10_000;
    await applyWebsite('b');
    expect(await running).toBe('lost the Lease test: failed to renew lease within 10s');
    expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
  });
});
