// Tests frontdesk/testing as its users run it, with jest's global hooks.
import { setTimeout as delay } from 'node:timers/promises';
import { trackTests } from '../../../cluster/testing/framework.ts';
import { testCluster, type Framework } from '../../../cluster/testing/index.ts';
import { ApiClient } from '../../support/clients/api-client.ts';
import { configMap, pod } from '../../support/objects/objects.ts';

describe('testCluster', () => {
  const cluster = testCluster({ objects: [configMap('from-the-start')] });
  const names = async (): Promise<string[]> => {
    const { items } = await cluster
      .client()
      .list({ apiVersion: 'v1', kind: 'ConfigMap', namespace: 'default' });
    return items.map(({ metadata }) => metadata.name).filter((name) => name !== 'kube-root-ca.crt');
  };

  it('holds the objects that a test creates', async () => {
    await cluster.client().create(configMap('mine'));
    expect(await names()).toEqual(['from-the-start', 'mine']);
  });

  it('is reset before the next test', async () => {
    expect(await names()).toEqual(['from-the-start']);
  });

  it('creates a unique namespace on request', async () => {
    const [one, other] = await Promise.all([cluster.newNamespace(), cluster.newNamespace()]);
    expect(one).toMatch(/^test-/);
    expect(other).not.toBe(one);
  });

  it('waits for a condition on an object, and for its deletion', async () => {
    const client = cluster.client();
    const object = configMap('awaited');
    const done = cluster.until<typeof object>(object, ({ data }) => data['done'] === 'yes');
    await client.create(object);
    await client.patch(object, { data: { done: 'yes' } });
    expect((await done).metadata.name).toBe('awaited');
    const deleted = cluster.untilGone(object);
    await client.delete(object);
    await deleted;
  });

  it('keeps working under fake timers', async () => {
    jest.useFakeTimers();
    try {
      const name = await cluster.newNamespace();
      const namespace = { apiVersion: 'v1', kind: 'Namespace', name };
      await cluster.client().delete(namespace);
      await cluster.untilGone(namespace);
      await expect(cluster.client().get(namespace)).rejects.toMatchObject({ code: 404 });
    } finally {
      jest.useRealTimers();
    }
  });

  it('reports the current object and its writers when a wait times out', async () => {
    const stuck = await cluster
      .client('bob', ['system:masters'])
      .create(configMap('stuck', { step: '1' }));
    const waiting = cluster.until<typeof stuck>(stuck, ({ data }) => data['step'] === '2', 50);
    await expect(waiting).rejects.toThrow(
      /^ConfigMap stuck is not as expected after 0\.05 s\n[^]*step: '1'[^]*\nwritten by\n.* bob\n/,
    );
    await expect(cluster.untilGone(stuck, 50)).rejects.toThrow('ConfigMap stuck is still there');
    const misspelt = cluster.until(configMap('stcuk'), undefined, 50);
    await expect(misspelt).rejects.toThrow('Existing ConfigMap objects: default/from-the');
  });
});

describe('testCluster with resetBetweenTests: false', () => {
  const cluster = testCluster({ resetBetweenTests: false });

  let created;

  it('accepts an object in one test', async () => {
    created = await cluster.client().create(configMap('kept'));
    expect(created.metadata).toMatchObject({ name: 'kept', namespace: 'default' });
  });

  it('still has the object in the next test', async () => {
    expect(await cluster.client().get(configMap('kept'))).toEqual(created);
  });
});

describe('testCluster warnings', () => {
  const warn = jest.spyOn(console, 'warn').mockReturnValue();
  afterEach(() => {
    warn.mockClear();
  });
  /** The registered hooks, which the tests call as a framework would. */
  const hooks: [name: string, run: () => Promise<void> | void][] = [];
  const names = ['beforeAll', 'beforeEach', 'afterEach', 'afterAll'];
  const framework: Framework = Object.fromEntries(
    names.map((name) => [name, (run: () => Promise<void> | void) => hooks.push([name, run])]),
  );
  const call = async (hookName: string): Promise<void> => {
    for (const [name, run] of hooks) if (name === hookName) await run();
  };
  const cluster = testCluster({}, framework);
  beforeAll(() => call('beforeAll'));
  afterAll(() => call('afterAll'));

  it('report a wait that outlives its test', async () => {
    await call('beforeEach');
    const waiting = cluster.until(configMap('late'));
    await call('afterEach');
    expect(warn.mock.calls).toEqual([[expect.stringContaining('during a wait: ConfigMap late')]]);
    await cluster.client().create(configMap('late'));
    await waiting;
  });

  it('fail a test whose rule never matched', async () => {
    await call('beforeEach');
    cluster.inject({ action: { type: 'watch-close' } });
    await expect(call('afterEach')).rejects.toThrow(/never matched[^]*"watch-close"/);
    await cluster.reset();
    expect(warn.mock.calls).toEqual([[expect.stringContaining('rule never matched')]]);
  });

  it('are not needed for overlapping tests, which keep their objects until the last has ended', async () => {
    await call('beforeEach');
    const created = await cluster.client().create(configMap('first'));
    await call('beforeEach');
    expect(await cluster.client().get(created)).toEqual(created);
    for (const name of ['afterEach', 'afterEach', 'beforeEach']) await call(name);
    await expect(cluster.client().get(created)).rejects.toMatchObject({ code: 404 });
    expect(warn).not.toHaveBeenCalled();
  });

  it('are printed once for each API warning', async () => {
    const kind = { apiVersion: 'v1', kind: 'ConfigMap', colour: 'red' };
    for (const name of ['one', 'other'])
      await cluster.client().create({ ...kind, metadata: { name } }, { fieldValidation: 'Warn' });
    expect(warn.mock.calls).toEqual([[expect.stringContaining('unknown field "colour"')]]);
  });
});

it('a test whose afterEach hooks were skipped does not count as running', async () => {
  const hooks = {};
  const reset = jest.fn(() => Promise.resolve());
  const check = jest.fn(() => Promise.resolve());
  const framework = {
    beforeEach: (run) => (hooks.before = run),
    afterEach: (run) => (hooks.after = run),
  };
  trackTests(framework, reset, check);
  // These are the contexts of vitest, which skips the other hooks when one has failed.
  const [failed, next] = [1, 2].map(() => ({ task: { result: { state: 'run' } } }));
  hooks.before(failed);
  failed.task.result.state = 'fail';
  hooks.before(next);
  await hooks.after(next);
  expect([reset.mock.calls.length, check.mock.calls.length]).toEqual([2, 1]);
});

describe('the waits of testCluster', () => {
  const cluster = testCluster({ simulatedNodes: 1 });

  it('eventually() passes when the assertions do, where until() explains undefined', async () => {
    const object = await cluster.client().create(configMap('a', { step: '1' }));
    const assertion = ({ data }) => {
      expect(data.step).toBe('2');
    };
    await expect(cluster.eventually(object, assertion, 30)).rejects.toThrow(/Received: .*"1"/);
    await expect(cluster.eventually(() => false, 30)).rejects.toThrow('returned false');
    let calls = 0;
    await cluster.eventually(() => expect(++calls).toBe(3));
    await cluster.client().patch(object, { data: { step: '2' } });
    expect((await cluster.eventually(object, assertion)).data.step).toBe('2');
    await expect(cluster.until(object, (c) => void c.data.step, 30)).rejects.toThrow(
      'use eventually',
    );
  });

  const isReady = (object) => object.status?.ready;

  it.each([
    ['0', ({ data }) => Number(data.count)],
    ['null', ({ data }) => data.count.match(/1/)],
    ["''", ({ data }) => data.count.slice(1)],
    ['undefined', (object) => object.status?.readyReplicas],
    ['undefined', (object) => object.status?.conditions?.some(({ type }) => type === 'Ready')],
    ['undefined', ({ status }) => status],
    ['undefined', async ({ data }) => data['ready']],
    ['undefined', (object) => isReady(object)],
    ['undefined', ({ metadata }) => metadata.finalizers && metadata.finalizers.includes('a')],
    ['false', ({ data }) => expect(data.count).toBe('0') ?? data.count === '1'],
    [
      'undefined',
      function ({ data }) {
        return data.ready;
      },
    ],
  ])('eventually() does not pass for a condition that returns %s', async (result, condition) => {
    const object = await cluster.client().create(configMap('a', { count: '0' }));
    await expect(cluster.eventually(object, condition, 1)).rejects.toThrow(`returned ${result}`);
  });

  it('eventually() counts an assertion after an await, but not those of other code', async () => {
    const asserted = Promise.withResolvers();
    const condition = cluster.eventually(() => asserted.promise, 1).catch(String);
    await cluster.eventually(async () => {
      await cluster.newNamespace();
      expect(cluster.url).toMatch(/^https:/);
      await cluster.newNamespace();
    });
    expect(cluster.url).toMatch(/^https:/);
    asserted.resolve(undefined);
    expect(await condition).toMatch(/returned undefined.*end it with `return true`/);
  });

  it('untilGone() rejects a ref that no object could match', async () => {
    const kind = { apiVersion: 'v1', kind: 'ConfigMap' };
    await expect(cluster.untilGone({ ...kind, name: undefined })).rejects.toThrow('not be empty');
    await expect(cluster.untilGone({ ...kind, name: 'a', ns: 'b' })).rejects.toThrow('"ns"');
  });

  it('addUser() and client() reject a user that they would misread', async () => {
    await expect(cluster.addUser({ name: 'a', group: ['dev'] })).rejects.toThrow('no "group"');
    expect(() => cluster.client(undefined, ['dev'])).toThrow('a user needs a name');
  });

  it('reject an options object in place of a timeout', async () => {
    const options = { timeoutMs: 30 } as never;
    const message = 'the timeout must be a number of milliseconds, not { timeoutMs: 30 }';
    await expect(cluster.until(configMap('a'), undefined, options)).rejects.toThrow(message);
    await expect(cluster.untilGone(configMap('a'), options)).rejects.toThrow(message);
    await expect(cluster.eventually(() => true, options)).rejects.toThrow(message);
  });

  it.each(['HTTPS', 'an in-process client'])(
    'name a write over %s that keeps being denied',
    async (via) => {
      const api = new ApiClient(cluster.url, await cluster.addUser({ name: 'operator' }));
      const write = () =>
        via === 'HTTPS'
          ? api.post('/api/v1/namespaces/default/configmaps', configMap('a'))
          : cluster.client('operator').create(configMap('a')).catch(String);
      let isRunning = true;
      await write();
      const retrying = (async () => {
        while (isRunning) await write().then(() => delay(5));
      })();
      const line = /\n {2}\d+ x create ConfigMap by operator: 403 configmaps is forbidden/;
      try {
        await expect(cluster.settled({ quietMs: 2000, timeoutMs: 50 })).rejects.toThrow(line);
        await expect(cluster.until(configMap('a'), undefined, 30)).rejects.toThrow(line);
      } finally {
        isRunning = false;
        await retrying;
        api.close();
      }
    },
  );

  it('name the crashing Pod of a Deployment first, and shorten the spec', async () => {
    const labels = { app: 'web' };
    const metadata = { labels, annotations: { 'frontdesk.test/behavior': 'crash-loop' } };
    const deployment = await cluster.client().create({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web' },
      spec: { selector: { matchLabels: labels }, template: { metadata, spec: pod('web').spec } },
    });
    await cluster.advanceTime(15_000);
    await expect(cluster.until(deployment, () => false, 30)).rejects.toThrow(
      /^.*\n {2}Pod default\/web-\S+ is not ready: .*CrashLoopBackOff[^]*template: \[Object\]/,
    );
  });
});

describe('misuse of testCluster', () => {
  const tooEarly = testCluster();
  let message = '';
  try {
    message = tooEarly.kubeconfig;
  } catch (error) {
    message = String(error);
  }

  it('throws if the cluster is accessed outside a test', () => {
    expect(message).toContain('the cluster starts before the first test');
  });

  it('can be awaited before the cluster has started', async () => {
    const hook = () => undefined;
    const cluster = testCluster({}, { before: hook, beforeEach: hook, after: hook });
    expect((await Promise.resolve(cluster)) === cluster).toBe(true);
  });

  it('throws if there is no test framework', () => {
    expect(() => testCluster({}, {})).toThrow("import * as test from 'node:test'");
    expect(() => testCluster({}, {})).toThrow('testCluster finds no test framework');
  });
});
