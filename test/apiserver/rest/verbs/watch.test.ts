import { Release } from '../../../../apiserver/releases/release.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';
import { openRest } from '../open-rest.ts';

it('a watch of a name with the characters of a selector sees only that object', async () => {
  const fixture = await new RestFixture().open();
  onTestFinished(() => fixture.close());
  const roles = { group: 'rbac.authorization.k8s.io', resource: 'roles' };
  const watch = await fixture.watch({ ...roles, name: 'a=b,c' });
  for (const name of ['abc', 'a=b,c'])
    await fixture.create({ ...roles, body: { metadata: { name } } });
  await fixture.settle();
  expect(watch.lines).toEqual(['ADDED a=b,c']);
});

it('a watch starts and ends as its options say', async () => {
  const rest = await openRest({ random: () => 0.5, minWatchTimeoutMs: 1000 });
  const watch = jest.spyOn(rest.storage('pods'), 'watch');
  const state = (version, endBookmark = false) => ({ type: 'state', version, endBookmark });
  const initial = 'resourceVersionMatch=NotOlderThan&sendInitialEvents';
  for (const [query, start, timeoutMs = 1500] of [
    ['timeoutSeconds=0', state({ type: 'fresh' })],
    ['timeoutSeconds=2&resourceVersion=0', state({ type: 'any' }), 2000],
    ['timeoutSeconds=-1&resourceVersion=2', { type: 'after', revision: 2 }],
    [`${initial}=false`, { type: 'now' }],
    [
      `${initial}&resourceVersion=2&allowWatchBookmarks`,
      state({ type: 'at-least', revision: 2 }, true),
    ],
  ]) {
    const reply = await rest.send(`watch pods?${query}`);
    expect([watch.mock.lastCall[0], reply.timeoutMs]).toEqual([start, timeoutMs]);
  }
  await rest.send('watch pods/a?fieldSelector=metadata.name=b');
  expect(watch.mock.lastCall[1].selects({})).toBe(false);

  rest.deps.release = new Release({ minor: 33 });
  expect(await rest.outcome('watch pods')).toBe('ok');
  expect(await rest.outcome(`watch pods?${initial}`)).toBe(
    '422 ListOptions.meta.k8s.io "" is invalid: sendInitialEvents: Forbidden: sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled',
  );
});
