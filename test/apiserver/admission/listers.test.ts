import { expect, it } from '@jest/globals';
import {
  createEntryGetter,
  createEntryLister,
  memoizeByEntry,
} from '../../../apiserver/admission/listers.js';
import { onTestFinished } from '../../support/cleanup.js';
import { RestFixture } from '../../support/servers/rest-fixture.js';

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
