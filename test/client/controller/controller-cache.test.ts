// Each informer gets its own list, so that one can be behind another.
import { ControllerCache } from '../../../client/controller/controller-cache.ts';
import { SharedInformers } from '../../../client/controller/shared-informers.ts';
import { kinds } from '../../../client/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { ScriptedCollection } from '../list-watch/scripted-collection.ts';

const secrets = (fields) => ({ ...kinds.Secret, ...fields });
const secret = (name, namespace, resourceVersion = '1') =>
  secrets({ metadata: { name, namespace, resourceVersion, labels: { app: name } } });
const [a, b] = [secret('a', 'shop'), secret('b', 'blog')];

/** Both arguments are pairs of a collection and its objects. `others` belong to another controller. */
async function startCache(own, others = []) {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const server = new ScriptedCollection();
  server.pages = [...own, ...others].map(([, items]) => ({ items, metadata: {} }));
  const client = { list: (_, it) => server.list(it), watch: (_, it) => server.watch(it) };
  const informers = new SharedInformers(client, { signal: stop.signal });
  const cache = new ControllerCache({ for: own[0][0], indexes: { none: () => [] } }, informers);
  for (const [collection] of own) cache.watch(collection);
  for (const [collection] of others) informers.add(collection);
  await informers.start();
  return cache;
}

describe('ControllerCache', () => {
  it.each([
    ['9', '10'],
    ['10', '9'],
  ])('returns the newer of the versions %s and %s in two informers', async (first, second) => {
    const cache = await startCache([
      [secrets({ labelSelector: 'app' }), [secret('a', 'shop', first)]],
      [secrets(), [secret('a', 'shop', second), b]],
    ]);
    expect(cache.get(a)).toEqual(secret('a', 'shop', '10'));
    expect(cache.get(b)).toEqual(b);
    expect(cache.list(secrets({ namespace: 'shop' }))).toEqual([secret('a', 'shop', '10')]);
    expect(cache.list(secrets({ labelSelector: 'app' }))).toEqual([secret('a', 'shop', first)]);
  });

  it('rejects a selector that is misspelled or in a second argument', async () => {
    const cache = await startCache([[secrets(), [a, b]]]);
    expect(() => cache.list(secrets({ selector: 'app=a' }))).toThrow('does not take "selector"');
    expect(() => cache.list(secrets(), { labelSelector: 'app=a' })).toThrow('more arguments');
    expect(() => cache.get(secrets({ name: 'a', ns: 'shop' }))).toThrow('does not take "ns"');
  });

  it('applies the selector of a get', async () => {
    const cache = await startCache([[secrets(), [a]]]);
    const get = (name, labelSelector) =>
      cache.get(secrets({ name, namespace: 'shop', labelSelector }));
    expect([get('a', 'app=a'), get('a', 'app=b'), get('b', 'app=b')]).toEqual([
      a,
      undefined,
      undefined,
    ]);
  });

  it('reads the one namespace that it watches, and refuses another', async () => {
    const cache = await startCache([[secrets({ namespace: 'shop' }), [a]]]);
    expect([cache.get(secrets({ name: 'a' })), cache.get(a)]).toEqual([a, a]);
    expect(cache.list(secrets({ namespace: 'shop' }))).toEqual([a]);
    expect(() => cache.get(b)).toThrow(
      'not watch v1 Secret in the namespace blog; add it to watches',
    );
  });

  it("uses another controller's informer only for that informer's namespace", async () => {
    const cache = await startCache([[kinds.Pod, []]], [[secrets({ namespace: 'shop' }), [a]]]);
    expect(cache.get(a)).toEqual(a);
    expect(() => cache.list(secrets())).toThrow('does not watch v1 Secret; add it');
  });

  it("prefers its own informer to another controller's", async () => {
    const cache = await startCache(
      [[secrets({ labelSelector: 'app=a' }), [a]]],
      [[secrets(), [a, b]]],
    );
    expect(cache.list(secrets())).toEqual([a]);
  });

  it('ignores the namespace for a cluster-scoped kind', async () => {
    const node = { ...kinds.Node, metadata: { name: 'a' } };
    const cache = await startCache([[kinds.Node, [node]]]);
    expect(cache.list({ ...kinds.Node, namespace: 'shop' })).toEqual([node]);
    expect(cache.get(node)).toEqual(node);
  });

  it('explains each read that it cannot answer', async () => {
    const cache = await startCache([
      [secrets({ labelSelector: 'app', fieldSelector: 'type=a' }), []],
      [secrets({ labelSelector: 'tier' }), [a]],
    ]);
    expect(() => cache.list(secrets({ fieldSelector: 'type=b' }))).toThrow('add app and type=a to');
    expect(() => cache.list(secrets({ apiVersion: 'v2' }))).toThrow('does not watch v2 Secret');
    expect(() => cache.get(secrets({ name: '' }))).toThrow('cache.get needs a name');
    expect(() => cache.get(secrets({ name: 'a' }))).toThrow('Secret a needs a namespace');
    expect(() => cache.byIndex('none', 1)).toThrow('cache.byIndex needs a string, not 1');
  });
});
