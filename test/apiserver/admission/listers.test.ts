import {
  createEntryGetter,
  createEntryLister,
  memoizeByEntry,
  createNamespaceIterator,
} from '../../../apiserver/admission/listers.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';
import { builtInRegistry } from './plugins/admit.ts';

it('the listers read one namespace or all, and give the range that must stay unchanged', async () => {
  const fixture = await new RestFixture().open();
  onTestFinished(() => fixture.close());
  const { resources, caches } = fixture.deps;
  const secrets = { group: '', version: 'v1', plural: 'secrets' };
  await fixture.create({ resource: 'namespaces', body: { metadata: { name: 'shop' } } });
  for (const namespace of ['default', 'shop'])
    await fixture.create({ resource: 'secrets', namespace, body: { metadata: { name: 'a' } } });
  await fixture.settle();
  const list = createEntryLister(resources, caches);
  expect(await list(secrets, 'shop')).toMatchObject({
    entries: [{ path: 'shop/a' }],
    unchanged: { prefix: '/registry/secrets/shop/' },
  });
  expect(list(secrets)).toMatchObject({
    entries: [{ path: 'default/a' }, { path: 'shop/a' }],
    unchanged: { prefix: '/registry/secrets/' },
  });
  expect(createEntryGetter(resources, caches)(secrets, 'shop/a').path).toBe('shop/a');
  expect(() => list({ ...secrets, version: 'v0' })).toThrow('secrets are served');
});

it('memoizeByEntry reads each entry once', () => {
  let count = 0;
  const [first, second] = [{ read: () => ++count }, { read: () => ++count }];
  expect([first, second, first].map(memoizeByEntry((object) => object))).toEqual([1, 2, 1]);
});

it('a cache miss is confirmed against the store, and an iteration ends after 3,000 objects', async () => {
  const cache = {
    at: () => undefined,
    get: jest.fn(),
    ready: jest.fn(),
    all: () => Array(3001).fill({ read: () => 1 }),
  };
  const [deps, pods] = [
    [builtInRegistry, { for: () => cache }],
    { group: '', version: 'v1', plural: 'pods' },
  ];
  await createEntryGetter(...deps)(pods, 'shop/a');
  expect(cache.get.mock.calls).toEqual([['shop/a', { type: 'fresh' }]]);
  let count = 0;
  for await (const one of createNamespaceIterator(...deps)(pods, 'shop')) count += one;
  expect([count, cache.ready.mock.calls]).toEqual([3000, [[{ type: 'any' }]]]);
});
