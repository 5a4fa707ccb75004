// Tests the key browser on a real server with many, large, compacted and forbidden keys.
import { ConsoleServer } from '../../console/console-server.ts';
import { keyHistory } from '../../console/key-history.ts';
import { KeyBrowser } from '../../console/key-browser.ts';
import type { Authorizer } from '../../apiserver/auth/authorization/authorizer.ts';
import type { OpenedConsole } from '../../cluster/server/serving/console.ts';
import { createKeyToResource } from '../../cluster/server/serving/key-to-resource.ts';
import { builtInResources } from '../../apiserver/kinds/built-in-resources.ts';
import { ResourceRegistry } from '../../apiserver/kinds/resource-registry.ts';
import { KeyLayout } from '../../apiserver/storage/keys.ts';
import { connectEtcd } from '../../store/index.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { startStore, type Store } from '../../store/start-store.ts';
import { freePorts } from '../support/network/free-ports.ts';
import { kinds } from '../support/objects/kinds.ts';
import { configmap, configmaps, TestServer } from '../support/servers/running-server.ts';
import { Viewer } from './viewer.ts';

interface Keys {
  readonly revision: number;
  readonly count: number;
  readonly keys: readonly (readonly { readonly key: string; readonly summary: string }[])[];
}
interface Key {
  readonly etcdctl: string;
  readonly value?: string;
  readonly isHidden?: boolean;
  readonly history: readonly { readonly revision: number; readonly changes: readonly object[] }[];
}

let server: TestServer;
let page: OpenedConsole;
let viewer: Viewer;
let etcdUrl: string;

beforeAll(async () => {
  const [port = 0] = await freePorts(1);
  etcdUrl = `http://127.0.0.1:${port}`;
  server = await TestServer.start([`--listen-client-urls=${etcdUrl}`]);
  page = await server.server.openConsole({ port: 0, mayControl: true });
  viewer = await Viewer.login(page.newLink());
});
afterAll(() => server.stop());

const at = (key: string, more = ''): string =>
  `/key?key=${encodeURIComponent(`/registry/${key}`)}${more}`;

describe('key details', () => {
  it('include the object as YAML and its change history', async () => {
    await server.post(configmaps, configmap('delivered', { greeting: 'hello' }));
    const patch = { method: 'PATCH', headers: { 'Content-Type': 'application/merge-patch+json' } };
    await server.request(`${configmaps}/delivered`, {
      ...patch,
      body: '{"data":{"greeting":"bye"}}',
    });
    const { value, history } = await viewer.json<Key>(at('configmaps/default/delivered'));
    expect(value).toMatch(/^ {2}greeting: bye$/m);
    expect(history).toHaveLength(2);
    expect(history[1]?.changes).toEqual([{ path: 'data.greeting', old: 'hello', new: 'bye' }]);
  });

  it('redact a Secret and its history until it is revealed', async () => {
    // kubectl apply repeats the data in an annotation.
    const metadata = { name: 's', annotations: { applied: 'password: c2VjcmV0' } };
    const secret = { kind: 'Secret', metadata, data: { password: 'c2VjcmV0' } };
    await server.post('/api/v1/namespaces/default/secrets', secret);
    const { text } = await viewer.get(at('secrets/default/s'));
    expect(text).toContain('"isHidden":true');
    expect(text).not.toContain('c2VjcmV0');
    expect((await viewer.json<Key>(at('secrets/default/s', '&reveal=1'))).value).toContain(
      'c2VjcmV0',
    );
  });

  it('quote shell metacharacters in the etcdctl command', async () => {
    const role = { kind: 'ClusterRole', metadata: { name: 'x;touch ${IFS}here' }, validation: [] };
    await server.post('/apis/rbac.authorization.k8s.io/v1/clusterroles', role);
    const { etcdctl } = await viewer.json<Key>(at('clusterroles/x;touch ${IFS}here'));
    expect(etcdctl).toBe("etcdctl get '/registry/clusterroles/x;touch ${IFS}here'");
  });

  it('truncate a 1 MB value and report its size', async () => {
    const created = await server.post(configmaps, configmap('big', { all: 'x'.repeat(1_000_000) }));
    expect(created.code).toBe(201);
    const { value = '' } = await viewer.json<Key>(at('configmaps/default/big'));
    expect(value).toMatch(/^# 977 KiB: this is the first 64 KiB as it is stored\n\{"/);
    expect(value.length).toBeLessThan(70_000);
  });

  it.each([
    ['/key?key=/elsewhere', 404],
    ['/key', 404],
    ['/keys?revision=yesterday', 400],
    ['/keys?revision=999999999', 400],
  ])('%s returns %d', async (path, code) => {
    expect(await viewer.get(path)).toMatchObject({ code });
  });
});

it('a table lists an undecodable object by name', async () => {
  const store = await connectEtcd({ endpoints: [etcdUrl] });
  const key = new TextEncoder().encode('/registry/pods/kube-system/foreign');
  const value = new TextEncoder().encode('k8s\0protobuf');
  await store.txn({ compare: [], success: [{ type: 'put', key, value }], failure: [] });
  await store.close();
  const { rows } = await viewer.json<{ rows: string[][] }>(
    '/table?folder=/registry/pods/kube-system/',
  );
  expect(rows.map(([name, ready]) => [name, ready])).toEqual([['foreign', '<unknown>']]);
});

describe('too many concurrent console requests', () => {
  it('are rejected with 429 and do not block the API', async () => {
    const codes = Array.from({ length: 100 }, async () => (await viewer.get('/keys')).code);
    expect(await server.request('/api/v1/namespaces')).toMatchObject({ code: 200 });
    expect([200, 429]).toEqual(expect.arrayContaining([...new Set(await Promise.all(codes))]));
    expect(await viewer.get('/keys')).toMatchObject({ code: 200 });
  });
});

describe('a historical revision', () => {
  it('returns 410 with the oldest available revision once compacted', async () => {
    const { revision } = await viewer.json<Keys>('/keys');
    await server.post(configmaps, configmap('later'));
    await viewer.sendCommand({ type: 'compact', revision: revision + 1 });
    const { code, text } = await viewer.get(`/keys?revision=${revision}`);
    expect(code).toBe(410);
    expect(JSON.parse(text)).toEqual({
      message: `this revision has been compacted: the oldest available revision is ${revision + 1}`,
      oldest: revision + 1,
    });
    const { keys } = await viewer.json<Keys>(`/keys?revision=${revision + 1}`);
    expect(keys.flat().length).toBeGreaterThan(0);
  });
});

describe('the history of a key with large values', () => {
  it('is limited to the newest changes that fit in a few megabytes', async () => {
    const store = await startStore({ listenClientUrls: [] });
    const key = new TextEncoder().encode('/registry/configmaps/default/large');
    const valueBytes = 100_000;
    for (let at = 0; at < 150; at++) {
      const object = { metadata: {}, data: { at, all: 'x'.repeat(valueBytes) } };
      const value = new TextEncoder().encode(JSON.stringify(object));
      await store.kv.txn({ compare: [], success: [{ type: 'put', key, value }], failure: [] });
    }
    const { revision } = await store.kv.status();
    const past = await keyHistory(store.kv, key, 1, revision);
    const since = await keyHistory(store.kv, key, revision - 1, revision);
    expect(since.map(({ changes }) => changes.length)).toEqual([0, 1]);
    expect(past.at(-1)).toMatchObject({ revision, changes: [{ path: 'data.at', new: '149' }] });
    expect(past.length).toBeGreaterThan(10);
    expect(past.length * 2 * valueBytes).toBeLessThan(8 << 20);
    await store.stop();
  });
});

describe('a prefix with 100,000 keys', () => {
  let store: Store;
  beforeAll(async () => {
    store = await startStore({ listenClientUrls: [] });
    const text = new TextEncoder();
    for (let from = 0; from < 100_000; from += 100)
      await store.kv.txn({
        compare: [],
        success: Array.from({ length: 100 }, (_, index) => ({
          type: 'put' as const,
          key: text.encode(`/registry/configmaps/default/c${from + index}`),
          value: text.encode('{"kind":"ConfigMap"}'),
        })),
        failure: [],
      });
    await store.kv.txn({
      compare: [],
      success: [
        { type: 'put', key: text.encode('/registry/pods/default/last'), value: text.encode('{}') },
      ],
      failure: [],
    });
  });
  afterAll(() => store.stop());

  it('is listed completely in pages, as are the keys after it', async () => {
    const names = new Set<string>();
    let pages = 0;
    for await (const { count, keys } of new KeyBrowser(store.kv, '/registry').keys(0, () => true)) {
      expect(count).toBe(100_001);
      expect(keys.length).toBeLessThanOrEqual(2_000);
      for (const { key } of keys) names.add(key);
      pages++;
    }
    expect(names.size).toBe(100_001);
    expect(names).toContain('/registry/pods/default/last');
    expect(pages).toBeGreaterThan(50);
  });
});

describe('a viewer with limited permissions', () => {
  /** Stands in for RBAC: the user may list nodes, and ConfigMaps in one namespace. */
  const authorizer: Authorizer = {
    authorize: ({ resource }) => ({
      allowed:
        (resource?.plural === 'configmaps' && resource.namespace === 'default') ||
        resource?.plural === 'nodes',
      reason: '',
    }),
  };

  it('sees no keys, changes or requests of other resources', async () => {
    const { recorderSource, link } = server.server;
    const store = await connectEtcd({ endpoints: [etcdUrl] });
    const resourceOf = createKeyToResource(
      new ResourceRegistry(builtInResources(kinds)),
      new KeyLayout(),
    );
    const ada = { name: 'ada', uid: '', groups: [], extra: {} };
    const restricted = await ConsoleServer.listen({
      port: 0,
      store,
      keyRoot: '/registry',
      links: [link],
      clock: systemClock,
      users: { authorizer, resourceOf, userOfToken: async () => Promise.resolve(ada) },
      mayControl: true,
      alwaysRecord: false,
    });
    const { url } = await Viewer.login(restricted.newLink());
    const theirs = await Viewer.login(new URL('/?token=ada', url).href);
    const stream = await theirs.look();
    await server.post('/api/v1/namespaces/default/secrets', {
      ...configmap('hid'),
      kind: 'Secret',
    });
    await server.post(configmaps, configmap('open'));
    await stream.event('changed', ({ changes }) =>
      changes.some(({ key }) => key.endsWith('/open')),
    );
    const serializedEvents = JSON.stringify(stream.events);
    expect(serializedEvents).not.toContain('secrets');
    expect(serializedEvents).not.toContain('system:masters');
    const { keys } = await theirs.json<Keys>('/keys');
    expect(new Set(keys.flat().map(({ key }) => key.split('/')[2]))).toEqual(
      new Set(['configmaps']),
    );
    expect(await theirs.get(at('secrets/default/hid'))).toMatchObject({ code: 404 });
    expect(await theirs.sendCommand({ type: 'heal', member: recorderSource.name })).toMatchObject({
      code: 403,
    });
    theirs.disconnect();
    await restricted.close();
    await store.close();
  });
});
