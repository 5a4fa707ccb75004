import { collectGarbage } from '../../support/garbage.ts';
import { until } from '../../support/until.ts';
import { list, openCachedPods, putPod, RemoteClient, watch } from './cache/cached-pods.ts';

/** Writes two pages of changes, of which the history keeps two changes. */
async function openWithEvictedChanges(options) {
  const pods = await openCachedPods(2, options);
  await list(pods.cache, {});
  const revisions = [];
  for (let index = 0; index < 30; index++)
    revisions.push(
      await pods.write([putPod('a/large', {}, 'x'.repeat(200_000)), putPod('a/small')]),
    );
  const linesAfter = (index) =>
    revisions.slice(index + 1).map((revision) => `MODIFIED a/small@${revision}`);
  const after = (index) => ({ type: 'after', revision: revisions[index] });
  return { ...pods, revisions, linesAfter, after };
}

const small = { namespace: 'a', name: 'small' };

describe.each([
  ['an external etcd', { isRemote: true }],
  ['the embedded store', {}],
])('on %s', (_, options) => {
  it('serves watches from many revisions with few reads, while one watch is stalled', async () => {
    const { cache, store, after, linesAfter } = await openWithEvictedChanges(options);
    const reads = jest.spyOn(store, 'watch');
    const stalled = new RemoteClient();
    let unblock;
    stalled.blocked = new Promise((resolve) => (unblock = resolve));
    (await cache.prepareWatch(after(0), { ...small, bookmarks: false })).start(stalled);

    const starts = Array.from({ length: 100 }, (_, index) => 24 - (index % 25));
    const clients = await Promise.all(starts.map((start) => watch(cache, small, after(start))));
    await until(() => clients.every(({ lines }) => lines.at(-1) === linesAfter(0).at(-1)));
    expect(clients.map(({ lines }) => lines)).toEqual(starts.map(linesAfter));
    expect(reads.mock.calls.length).toBeLessThanOrEqual(4);

    unblock();
    await until(() => stalled.lines.length >= linesAfter(0).length);
    expect(stalled.lines).toEqual(linesAfter(0));
  });

  it('ends only the watches whose revision is compacted, and forgets one that has stopped', async () => {
    const { cache, store, revisions, after, linesAfter } = await openWithEvictedChanges(options);
    await store.compact(revisions[10]);
    (await watch(cache, small, after(10))).stop();
    const clients = await Promise.all([0, 5, 10].map((start) => watch(cache, small, after(start))));
    await until(() => clients.every(({ lines, isEnded }) => isEnded || lines.length >= 19));
    expect(clients.map(({ lines }) => lines)).toEqual([
      ['ERROR 410'],
      ['ERROR 410'],
      linesAfter(10),
    ]);
  });

  it('reads a collected page again, and continues in the middle of a revision', async () => {
    const { cache, clock, store, revisions, after } = await openWithEvictedChanges(options);
    const reads = jest.spyOn(store, 'watch');
    const client = new RemoteClient();
    client.blocked = Promise.resolve();
    // Each batch ends with a large object, before the small one of the same revision.
    client.drained = async () => {
      await clock.settle(10_000);
      await collectGarbage();
    };
    (await cache.prepareWatch(after(24), { bookmarks: false })).start(client);

    const expected = revisions
      .slice(25)
      .flatMap((revision) => [`MODIFIED a/large@${revision}`, `MODIFIED a/small@${revision}`]);
    await until(() => client.lines.length >= expected.length);
    expect(client.lines).toEqual(expected);
    expect(reads.mock.calls.length).toBeGreaterThan(2);
  });

  it('forgets the pages that it has read when the history is dropped', async () => {
    const { cache, store, revisions, after, linesAfter } = await openWithEvictedChanges(options);
    const first = await watch(cache, small, after(0));
    await until(() => first.lines.length === linesAfter(0).length);
    await store.compact(revisions[10]);
    cache.dropHistory(revisions[10]);
    const second = await watch(cache, small, after(0));
    await until(() => second.lines.length > 0);
    expect(second.lines).toEqual(['ERROR 410']);
  });
});
