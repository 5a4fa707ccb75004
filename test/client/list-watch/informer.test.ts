import { ApiError, connect, startInformer } from '../../../client/index.ts';
import { startCluster } from '../../../cluster/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { until } from '../../support/until.ts';
import { websites } from '../websites.ts';
import { ManualClock } from './manual-clock.ts';

const secrets = { apiVersion: 'v1', kind: 'Secret' };
const secret = (name, labels = {}) => ({ ...secrets, metadata: { name, labels } });
const label = (name, value) => admin.patch(secret(name), { metadata: { labels: { app: value } } });

let cluster, admin, client, clock, events, errors;
beforeAll(async () => {
  cluster = await startCluster();
  admin = cluster.client();
  // Without the client's own retries, each failure reaches the informer and its clock.
  client = await connect({ kubeconfig: cluster.kubeconfig, maxRetries: 0 });
});
afterAll(() => cluster.stop());
beforeEach(async () => {
  await cluster.reset();
  [clock, events, errors] = [new ManualClock(), [], []];
});

async function start(options = {}, through = client) {
  const informer = await startInformer(through, secrets, {
    clock,
    onEvent: ({ type, object }) => events.push(`${type} ${object.metadata.name}`),
    onError: (error) => errors.push(error),
    ...options,
  });
  onTestFinished(informer.stop);
  return informer;
}

const inject = (verb, action, times = 1) =>
  cluster.inject({ match: { verb, resource: 'secrets' }, times, action });
const countLists = () => cluster.requests({ verb: 'list' }).length;

describe('an informer', () => {
  it.each(['HTTPS', 'the in-process client'])(
    'follows the selected objects through %s',
    async (way) => {
      const existing = await admin.create(secret('a', { app: 'web' }));
      await admin.create(secret('b'));
      const { get, list } = await start({ labelSelector: 'app' }, way === 'HTTPS' ? client : admin);
      expect([get('a'), get('a', 'other'), get('b')]).toEqual([existing, undefined, undefined]);
      await label('b', 'web');
      const changed = await label('b', 'db');
      await label('a', null);
      await until(() => events.length === 4);
      expect(events).toEqual(['ADDED a', 'ADDED b', 'MODIFIED b', 'DELETED a']);
      expect(list()).toEqual([changed]);
    },
  );

  it.each([
    [undefined, undefined, 'default'],
    ['', undefined, 'default'],
    [undefined, 'kube-public', 'kube-public'],
    [undefined, 'kube-system', undefined],
    ['kube-public', undefined, 'kube-public'],
    ['kube-public', 'kube-public', 'kube-public'],
    ['kube-public', 'default', undefined],
  ])('of the namespace %j answers get(name, %j) from %j', async (watched, requested, expected) => {
    for (const namespace of ['default', 'kube-public'])
      await admin.create({ ...secrets, metadata: { name: 'a', namespace } });
    const informer = await startInformer(client, { ...secrets, namespace: watched });
    onTestFinished(informer.stop);
    expect(informer.get('a', requested)?.metadata.namespace).toBe(expected);
  });

  it.each([undefined, '', 'other'])(
    'of a cluster-scoped kind ignores the namespace in get(name, %j)',
    async (requested) => {
      const informer = await startInformer(client, { apiVersion: 'v1', kind: 'Namespace' });
      onTestFinished(informer.stop);
      expect(informer.get('kube-public', requested).metadata.name).toBe('kube-public');
    },
  );

  it.each([
    [{ fieldSelector: 'type=example.com/a' }, {}],
    [{}, { fieldSelector: 'type=example.com/a' }],
    [{ labelSelector: 'app=a' }, {}],
    [{}, { labelSelector: 'app=a' }],
    [{ namespace: 'kube-public' }, {}],
  ])('lists and watches only what the kind %j and the options %j select', async (kind, options) => {
    async function createPair(name) {
      await admin.create(secret(`not-${name}`));
      const metadata = { name, namespace: 'kube-public', labels: { app: 'a' } };
      await admin.create({ ...secrets, metadata, type: 'example.com/a' });
    }
    await createPair('listed');
    const onEvent = ({ object }) => events.push(object.metadata.name);
    const informer = await startInformer(client, { ...secrets, ...kind }, { ...options, onEvent });
    onTestFinished(informer.stop);
    await createPair('watched');
    await until(() => events.includes('watched'));
    expect(events).toEqual(['listed', 'watched']);
  });

  it('calls no callback after onEvent has stopped it', async () => {
    for (const name of ['a', 'b']) await admin.create(secret(name));
    function onEvent({ object }, informer) {
      events.push(object.metadata.name);
      informer.stop();
      throw new Error('too late');
    }
    await start({ onEvent });
    expect([events, errors]).toEqual([['a'], []]);
  });

  it('lists in pages, and in one piece if a continue token has expired', async () => {
    await Promise.all(Array.from({ length: 501 }, (_, index) => admin.create(secret(`s${index}`))));
    expect([(await start()).list().length, countLists()]).toEqual([501, 2]);
    const list = (kind, options) =>
      options.continue
        ? Promise.reject(new ApiError(410, 'Expired', 'too old'))
        : client.list(kind, options);
    expect((await start({}, { list, watch: client.watch })).list()).toHaveLength(501);
  });

  it('resumes a closed watch without a list', async () => {
    await start();
    await inject('watch', { type: 'watch-close' }).applied();
    await admin.create(secret('a'));
    await clock.skipBackoff();
    await until(() => events.length === 1);
    expect([countLists(), errors]).toEqual([1, []]);
  });

  it('renews a quiet watch without a delay', async () => {
    await start();
    clock.nowMs += 2000;
    await inject('watch', { type: 'watch-close' }).applied();
    await admin.create(secret('a'));
    await until(() => events.length === 1);
    expect(clock.fireBackoffs()).toEqual([]);
  });

  it('lists again if the server comes back with an earlier revision', async () => {
    const restored = await startCluster();
    onTestFinished(restored.stop);
    await admin.create(secret('lost'));
    for (const value of 'abcdefghij') await label('lost', value);
    let current = client;
    inject('watch', { type: 'error', code: 503 });
    await start(
      {},
      { list: (...args) => current.list(...args), watch: (...args) => current.watch(...args) },
    );
    await until(() => errors.length === 1);
    current = restored.client();
    await clock.skipBackoff();
    await clock.skipBackoff();
    await until(() => events.length === 2);
    expect(events).toEqual(['ADDED lost', 'DELETED lost']);
    expect(errors[1].message).toContain('the server went back from resourceVersion');
  });

  it('resumes from the resourceVersion of a bookmark', async () => {
    const starts = [];
    async function* watch(_kind, { resourceVersion }) {
      starts.push(resourceVersion);
      yield { type: 'BOOKMARK', object: { metadata: { resourceVersion: '99999' } } };
    }
    await start({}, { list: client.list, watch });
    await clock.skipBackoff();
    await until(() => starts.length === 2);
    expect([starts[1], events]).toEqual(['99999', []]);
  });

  it('reports what was deleted, recreated, changed and added while its watch had expired', async () => {
    for (const name of ['changed', 'deleted', 'recreated', 'same'])
      await admin.create(secret(name));
    await start();
    inject('watch', { type: 'watch-expiry' });
    await until(() => errors.length === 1);
    for (const name of ['deleted', 'recreated']) await admin.delete(secret(name));
    for (const name of ['added', 'recreated']) await admin.create(secret(name));
    await label('changed', 'web');
    events.length = 0;
    await clock.skipBackoff();
    await until(() => events.length > 0);
    expect(events).toEqual([
      'DELETED deleted',
      'ADDED added',
      'MODIFIED changed',
      'DELETED recreated',
      'ADDED recreated',
    ]);
    expect(errors).toMatchObject([{ code: 410 }]);
  });

  it('reports and replaces a watch that the server does not end', async () => {
    await start();
    await inject('watch', { type: 'watch-stall' }).applied();
    await admin.create(secret('a'));
    clock.fireDeadlines();
    await clock.skipBackoff();
    await until(() => events.length === 1);
    expect(errors[0].message).toMatch(/^cannot watch Secret.*did not end the request within \d+s$/);
  });

  it('doubles its delay up to ten seconds, and reports each error', async () => {
    const limits = [100, 200, 400, 800, 1600, 3200, 6400, 10_000, 10_000];
    inject('list', { type: 'error', code: 500 }, limits.length);
    const starting = start();
    for (const limit of limits) {
      const delayMs = await clock.skipBackoff();
      expect(delayMs).toBeGreaterThanOrEqual(limit / 2);
      expect(delayMs).toBeLessThan(limit);
    }
    await starting;
    expect(errors.map(({ code }) => code)).toEqual(limits.map(() => 500));
  });

  it('waits as long as a 429 asks', async () => {
    inject('watch', { type: 'error', code: 429, retryAfterSeconds: 7 });
    await start();
    expect(await clock.skipBackoff()).toBe(7000);
  });

  it('reports an error of onEvent and continues', async () => {
    const onEvent = ({ object }) => {
      if (object.metadata.name === 'a') throw new Error('thrown');
      return Promise.reject(new Error('rejected'));
    };
    await start({ onEvent });
    for (const name of ['a', 'b']) await admin.create(secret(name));
    await until(() => errors.length === 2);
    expect(errors.map(({ message }) => message)).toEqual([
      'onEvent failed for Secret default/a: thrown',
      'onEvent failed for Secret default/b: rejected',
    ]);
  });

  it('leaves no timer and reports no error when it is stopped', async () => {
    (await start()).stop();
    await until(() => clock.size === 0);
    expect(errors).toEqual([]);
  });
});

describe('startInformer', () => {
  it('rejects for a missing CRD', async () => {
    await expect(startInformer(client, websites)).rejects.toMatchObject({
      code: 404,
      message:
        'cannot list Website: no matches for kind "Website" in version "example.com/v1"; check both, and for a custom resource, apply its CRD first',
    });
  });

  it.each([400, 405])('rejects for a first list that fails with %i', async (code) => {
    const list = () => Promise.reject(new ApiError(code, 'BadRequest', 'refused'));
    await expect(start({}, { list, watch: client.watch })).rejects.toThrow(/Secret: refused$/);
  });

  it('rejects a client that was not awaited', async () => {
    await expect(start({}, Promise.resolve(client))).rejects.toThrow('must be a client');
  });

  it('rejects for a user who may not list', async () => {
    const alice = await connect({ kubeconfig: await cluster.addUser({ name: 'alice' }) });
    await expect(start({}, alice)).rejects.toThrow(/User "alice" cannot list.*list and watch$/);
    expect(clock.size).toBe(0);
  });

  it('rejects for a token that the server does not know', async () => {
    const kubeconfig = cluster.kubeconfig.replace(/client-certificate-data:.*/, 'token: wrong');
    await expect(start({}, await connect({ kubeconfig }))).rejects.toThrow(
      'cannot list Secret: Unauthorized; the server does not accept the credentials',
    );
  });

  it('rejects with the reason of a signal that aborts during the first list', async () => {
    const stop = new AbortController();
    const held = inject('list', { type: 'hold', at: 'before-commit' });
    const starting = start({ signal: stop.signal });
    await held.applied();
    stop.abort(new Error('enough'));
    await expect(starting).rejects.toThrow('enough');
  });

  it('rejects arguments that get and list would ignore', async () => {
    const informer = await start();
    expect(() => informer.get({ name: 'a' })).toThrow('expected informer.get(name, namespace)');
    expect(() => informer.list({ labelSelector: 'app' })).toThrow('more arguments');
  });

  it.each([
    [secrets, { onEvents: () => undefined }, 'unknown option: onEvents; did you mean'],
    [secrets, { namespace: 'a' }, 'the namespace belongs to the kind'],
    [secrets, () => undefined, 'must be an object of options'],
    ['Secret', {}, 'expected an object with apiVersion and kind'],
  ])('rejects the arguments %j and %o', async (kind, options, message) => {
    await expect(startInformer(client, kind, options)).rejects.toThrow(message);
  });
});
