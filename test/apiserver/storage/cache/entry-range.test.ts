import { countCandidates } from '../../../../apiserver/http/flow-control/count-candidates.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { configMap } from '../../../support/objects/objects.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';
import { filterOf, list, openCachedPods, putPod } from './cached-pods.ts';

it.each(['', 'app=a', 'app in (b,a,a)'])(
  "pages %j in the store's order of names",
  async (selector) => {
    const { cache, write } = await openCachedPods();
    const names = ['z', 'é', '\ue000', '\ufffd', '😀'];
    await list(cache, {});
    const revision = await write(
      Array.from({ length: 120 }, (_, index) =>
        putPod(`n/${names[index % 5]}${index}`, { app: 'abc'[index % 3] }),
      ),
    );
    const filter = filterOf(selector);
    const paged = [];
    let continueToken = '';
    do {
      const page = await list(cache, { ...filter, limit: 7, continueToken });
      paged.push(...page.entries.map(({ path }) => path));
      ({ continueToken } = page);
    } while (continueToken !== undefined);
    const stored = await list(cache, { ...filter, version: { type: 'exact', revision } });
    expect(paged).toEqual(stored.entries.map(({ path }) => path));
    expect(cache.candidates(filter)).toHaveLength(paged.length);
  },
);

it('counts only the candidates of an index for APF, unless the list must scan', async () => {
  const fixture = await new RestFixture().open();
  onTestFinished(() => fixture.close());
  const resource = 'configmaps';
  for (let index = 0; index < 120; index++)
    await fixture.create({
      resource,
      body: configMap(`c${index}`, {}, { labels: { app: `${index % 40}` } }),
    });
  const info = { group: '', version: 'v1', plural: resource, namespace: 'default' };
  const count = (query) => countCandidates(fixture.deps, info, 100, query);
  const query = 'labelSelector=app%3D1';
  await fixture.list({ resource });
  expect(count(query)).toBe(100);
  await fixture.list({ resource, query });
  expect(count(query)).toBe(3);
  expect(count('labelSelector=app!%3D1')).toBe(100);
  expect(count(`${query}&resourceVersion=5&resourceVersionMatch=Exact`)).toBe(100);
});
