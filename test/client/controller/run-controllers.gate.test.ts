import {
  connect,
  defineController,
  keyOf,
  kinds,
  runController,
  runControllers,
} from '../../../client/index.ts';
import { startCluster } from '../../../cluster/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { until } from '../../support/until.ts';
import { ManualClock } from '../list-watch/manual-clock.ts';

let cluster, client, stop, calls, errors;
beforeAll(async () => {
  cluster = await startCluster();
  client = await connect({ kubeconfig: cluster.kubeconfig });
});
afterAll(() => cluster.stop());
beforeEach(async () => {
  await cluster.reset();
  [stop, calls, errors] = [new AbortController(), [], []];
});

const create = (kind, name, { labels, namespace, ...fields } = {}) =>
  client.create({ ...kind, metadata: { name, namespace, labels }, ...fields });
const namesOf = (objects) => objects.map(({ metadata }) => metadata.name).sort();
const reconcile = ({ kind, metadata }) => void calls.push(`${kind} ${metadata.name}`);
const configMaps = { ...kinds.ConfigMap, labelSelector: 'app' };

function stopAfterTest(running) {
  onTestFinished(() => {
    stop.abort();
    return running.catch(() => undefined);
  });
  return running;
}

function run(controllers, options = {}, usedClient = client) {
  const onError = ({ message }) => errors.push(message);
  const { signal } = stop;
  return stopAfterTest(runControllers(usedClient, { controllers, onError, signal, ...options }));
}

/** Resolves to the cache of the first controller. */
const startCache = (first, ...others) =>
  new Promise((resolve) => {
    const onStarted = ({ cache }) => resolve(cache);
    void run([{ reconcile, onStarted, ...first }, ...others]);
  });

describe('runControllers', () => {
  it('runs all controllers under one Lease, with one watch for each collection', async () => {
    const watch = jest.fn(client.watch);
    await create(kinds.Secret, 'a');
    await create(kinds.ConfigMap, 'b', { labels: { app: 'b' } });
    const running = run(
      [
        defineController({ for: kinds.Secret, owns: [configMaps], reconcile }),
        defineController({
          for: configMaps,
          owns: [{ ...kinds.Secret, namespace: '' }],
          reconcile,
        }),
        defineController({ for: kinds.Secret, reconcile }),
      ],
      { leaderElection: { name: 'test' } },
      Object.create(client, { watch: { value: watch } }),
    );
    await until(() => calls.length === 3 && watch.mock.calls.length >= 2);
    expect(calls.sort()).toEqual(['ConfigMap b', 'Secret a', 'Secret a']);
    expect(watch.mock.calls.map(([{ kind }]) => kind)).toEqual(['Secret', 'ConfigMap']);
    stop.abort();
    await running;
    expect((await client.get({ ...kinds.Lease, name: 'test' })).spec.holderIdentity).toBe('');
  });

  it('stops all controllers if one fails to start', async () => {
    const onStarted = () => Promise.reject(new Error('no license'));
    const controllers = [
      { for: kinds.Secret, reconcile },
      { for: configMaps, reconcile, onStarted },
    ];
    await expect(run(controllers)).rejects.toThrow('no license');
  });

  it("gives a failure to the controller's own onError", async () => {
    await create(kinds.Secret, 'a');
    const onError = ({ message }) => calls.push(message);
    void run([{ for: kinds.Secret, reconcile: () => Promise.reject(new Error('no')), onError }]);
    await until(() => calls.length > 0);
    expect([calls[0], errors]).toEqual(['cannot reconcile Secret default/a: no', []]);
  });

  it.each([
    [undefined, 'expected runControllers(client, { controllers })'],
    [[], 'expected an array of { for, reconcile }'],
    [[{ for: kinds.Pod }], 'expected a controller with { for, reconcile }'],
    [[{ for: kinds.Pod, reconcile, healthPort: 1 }], 'healthPort applies to all controllers'],
    [Array(2).fill({ for: kinds.Pod, reconcile }), 'the same controller twice'],
  ])('rejects invalid controllers, case %#', async (controllers, message) => {
    await expect(run(controllers)).rejects.toThrow(message);
  });
});

describe('healthPort', () => {
  const probe = (port, path) =>
    fetch(`http://127.0.0.1:${port}${path}`).then(
      ({ status }) => status,
      () => 'closed',
    );

  it('is ready only when the caches are filled, and closes at the stop', async () => {
    const [healthPort] = await freePorts(1);
    let allowList;
    const allowed = new Promise((resolve) => (allowList = resolve));
    const list = (...args) => allowed.then(() => client.list(...args));
    const running = run(
      [{ for: kinds.Secret, reconcile }],
      { healthPort },
      { list, watch: client.watch },
    );
    await until(async () => (await probe(healthPort, '/healthz')) === 200);
    expect([await probe(healthPort, '/readyz'), await probe(healthPort, '/')]).toEqual([503, 404]);
    await expect(run([{ for: kinds.Pod, reconcile }], { healthPort })).rejects.toThrow(
      /^cannot listen on healthPort: .* is in use/,
    );
    allowList();
    await until(async () => (await probe(healthPort, '/readyz')) === 200);
    stop.abort();
    await running;
    expect(await probe(healthPort, '/healthz')).toBe('closed');
  });

  it('is not ready while it waits for a call to end after the signal', async () => {
    const [healthPort] = await freePorts(1);
    async function onStarted() {
      calls.push(await probe(healthPort, '/readyz'));
      stop.abort();
      calls.push(await probe(healthPort, '/readyz'), await probe(healthPort, '/healthz'));
    }
    await run([{ for: kinds.Secret, reconcile, onStarted }], { healthPort });
    expect(calls).toEqual([200, 503, 200]);
  });

  it('is not ready in a former standby, which fills its caches only after the election', async () => {
    const [healthPort] = await freePorts(1);
    const spec = { holderIdentity: 'other', leaseDurationSeconds: 3600 };
    const lease = await create(kinds.Lease, 'test', { spec });
    const print = jest.spyOn(console, 'error').mockImplementation(() => undefined);
    onTestFinished(() => print.mockRestore());
    async function list(...args) {
      calls.push((await client.get(lease)).spec.holderIdentity, await probe(healthPort, '/readyz'));
      return client.list(...args);
    }
    const clock = new ManualClock();
    const options = { healthPort, clock, leaderElection: { name: 'test', identity: 'me' } };
    void run([{ for: kinds.Secret, reconcile }], options, {
      list,
      watch: client.watch,
      change: client.change,
    });
    await until(() => print.mock.calls.length > 0);
    clock.nowMs = 3_600_000;
    await clock.skipBackoff();
    await until(() => calls.length > 0);
    expect(calls).toEqual(['me', 503]);
  });

  it('is ready in a standby, which says that it waits', async () => {
    const print = jest.spyOn(console, 'error').mockImplementation(() => undefined);
    onTestFinished(() => print.mockRestore());
    const [healthPort] = await freePorts(1);
    const spec = { holderIdentity: 'other', leaseDurationSeconds: 3600 };
    await create(kinds.Lease, 'test', { spec });
    void run([{ for: kinds.Secret, reconcile }], { healthPort, leaderElection: { name: 'test' } });
    await until(async () => (await probe(healthPort, '/readyz')) === 200);
    expect(print.mock.calls).toEqual([['waiting for the Lease test, which other holds']]);
  });
});

describe('two calls of runController with one Lease name', () => {
  const start = (kind, options = {}, usedClient = client) =>
    stopAfterTest(
      runController(usedClient, {
        for: kind,
        leaderElection: { name: 'test', ...options },
        reconcile,
        signal: stop.signal,
      }),
    );

  const readHolder = async () =>
    (await client.get({ ...kinds.Lease, name: 'test' })).spec.holderIdentity;

  it.each([
    ['the same controller', kinds.Secret, 'Secret a'],
    ['another controller', configMaps, 'ConfigMap b'],
  ])('make %s on the same client wait until the first stops', async (_, kind, call) => {
    const print = jest.spyOn(console, 'error').mockImplementation(() => undefined);
    onTestFinished(() => print.mockRestore());
    await create(kinds.Secret, 'a');
    await create(kinds.ConfigMap, 'b', { labels: { app: 'b' } });
    const stopFirst = new AbortController();
    onTestFinished(() => stopFirst.abort());
    const first = runController(client, {
      for: kinds.Secret,
      leaderElection: { name: 'test' },
      reconcile,
      signal: stopFirst.signal,
    });
    await until(() => calls.length === 1);
    const second = start(kind, { retryPeriodMs: 20 });
    await Promise.race([second, until(() => print.mock.calls.length > 0)]);
    const holder = await readHolder();
    expect(calls).toEqual(['Secret a']);

    stopFirst.abort();
    await first;
    await until(() => calls.length === 2);
    expect(calls).toEqual(['Secret a', call]);
    expect(print.mock.calls).toEqual([
      [
        `waiting for the Lease test, which ${holder} holds in this process; to run both controllers at once, pass them to one runControllers()`,
      ],
    ]);
  });

  it('both run with one identity, and the last to stop releases the Lease', async () => {
    await create(kinds.Secret, 'a');
    const leaderElection = { name: 'test', identity: 'pod-1' };
    const stopFirst = new AbortController();
    const first = runController(client, {
      for: kinds.Secret,
      leaderElection,
      reconcile,
      signal: stopFirst.signal,
    });
    const second = start(kinds.Secret, leaderElection);
    await until(() => calls.length === 2);
    stopFirst.abort();
    await first;
    expect(await readHolder()).toBe('pod-1');
    stop.abort();
    await second;
    expect(await readHolder()).toBe('');
  });

  it('both run if the Leases are in different namespaces', async () => {
    await create(kinds.Secret, 'a');
    void start(kinds.Secret);
    void start(kinds.Secret, { namespace: 'kube-system' });
    await until(() => calls.length === 2);
    expect(calls).toEqual(['Secret a', 'Secret a']);
  });

  it('elect one leader if they start together with different identities', async () => {
    const print = jest.spyOn(console, 'error').mockImplementation(() => undefined);
    onTestFinished(() => print.mockRestore());
    for (const identity of ['a', 'b']) void start(kinds.Secret, { identity, retryPeriodMs: 20 });
    await until(() => print.mock.calls.length > 0);
    expect(print.mock.calls).toEqual([
      [expect.stringContaining(`which ${await readHolder()} holds`)],
    ]);
  });
});

describe('the cache', () => {
  it('follows the changes of an index, and maps a related object through it', async () => {
    const a = await create(kinds.ConfigMap, 'a', { labels: { app: 'a' }, data: { secret: 'x' } });
    const b = await create(kinds.ConfigMap, 'b', { labels: { app: 'b' }, data: { secret: 'x' } });
    const cache = await startCache({
      for: configMaps,
      indexes: { bySecret: ({ metadata, data }) => [`${metadata.namespace}/${data.secret}`] },
      watches: [{ ...kinds.Secret, map: (it, { cache }) => cache.byIndex('bySecret', keyOf(it)) }],
    });
    expect(namesOf(cache.byIndex('bySecret', 'default/x'))).toEqual(['a', 'b']);
    await until(() => calls.length === 2);
    await client.delete(b);
    await client.patch(a, { data: { secret: 'y' } });
    await until(() => calls.length === 3);
    expect(cache.byIndex('bySecret', 'default/x')).toEqual([]);
    await create(kinds.Secret, 'y');
    await until(() => calls.length === 4);
    expect(calls.slice(2)).toEqual(['ConfigMap a', 'ConfigMap a']);
    expect(() => cache.byIndex('bySecrets', '')).toThrow(/no index bySecrets.*bySecret/);
  });

  it('reports an index that returns no array, and still reconciles the object', async () => {
    await create(kinds.Secret, 'a');
    await startCache({ for: kinds.Secret, indexes: { byType: ({ type }) => type } });
    await until(() => calls.length === 1);
    expect(errors).toEqual([
      "index byType failed for Secret default/a: it must return an array of strings, not 'Opaque'",
    ]);
  });

  it('lists what the server lists, for each namespace and selector', async () => {
    await create(kinds.Secret, 'a', { labels: { app: 'a', tier: '1' } });
    await create(kinds.Secret, 'b', { labels: { app: 'b' }, type: 'example.com/b' });
    await create(kinds.Secret, 'c', { labels: { app: 'a' }, namespace: 'kube-public' });
    await create(kinds.Node, 'a');
    await create(kinds.Node, 'b', { spec: { unschedulable: true } });
    const cache = await startCache({ for: kinds.Secret, owns: [kinds.Node] });
    const reads = [undefined, 'default', 'kube-system'].flatMap((namespace) =>
      [undefined, 'app=a', 'app in (a,b),!tier', 'tier!=1'].flatMap((labelSelector) =>
        [undefined, 'type=Opaque', 'metadata.name!=a'].map((fieldSelector) => ({
          ...kinds.Secret,
          namespace,
          labelSelector,
          fieldSelector,
        })),
      ),
    );
    reads.push({ ...kinds.Node, fieldSelector: 'spec.unschedulable=false' });
    for (const read of reads) {
      const { labelSelector, fieldSelector, ...kind } = read;
      const { items } = await client.list(kind, { labelSelector, fieldSelector });
      expect([read, namesOf(cache.list(read))]).toEqual([read, namesOf(items)]);
    }
    expect(() => cache.list({ ...kinds.Secret, labelSelector: 'a b' })).toThrow("found 'b'");
  });

  it('answers a narrower selector than that of the watch, and refuses a wider one', async () => {
    await create(kinds.ConfigMap, 'a', { labels: { app: 'a' } });
    const cache = await startCache({ for: configMaps });
    expect(namesOf(cache.list({ ...configMaps, labelSelector: 'app=a' }))).toEqual(['a']);
    expect(() => cache.list({ ...configMaps, labelSelector: 'app!=b' })).toThrow(
      'with these selectors; add app to them',
    );
  });

  it("reads another controller's informer only if that has every object of the read", async () => {
    await create(kinds.Secret, 'a');
    const others = [kinds.Secret, configMaps].map((kind) => ({ for: kind, reconcile }));
    const cache = await startCache({ for: kinds.Pod }, ...others);
    expect(namesOf(cache.list(kinds.Secret))).toEqual(['a']);
    expect(() => cache.list(kinds.ConfigMap)).toThrow('does not watch v1 ConfigMap');
  });

  it('watches all namespaces for an empty one', async () => {
    await create(kinds.ConfigMap, 'a', { labels: { app: 'a' }, namespace: 'kube-public' });
    const cache = await startCache({
      for: { ...kinds.Secret, namespace: 'default' },
      owns: [{ ...configMaps, namespace: '' }],
    });
    expect(namesOf(cache.list(configMaps))).toEqual(['a']);
  });
});
