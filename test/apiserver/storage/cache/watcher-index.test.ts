import { labelAttribute } from '../../../../apiserver/storage/cache/attribute.ts';
import { WatcherIndex } from '../../../../apiserver/storage/cache/watcher-index.ts';

const watcherOf = (labels, scope) => ({
  options: {
    ...scope,
    equalities: Object.entries(labels).map(([key, value]) => ({
      attribute: labelAttribute(key),
      values: [value],
    })),
  },
});

function visited(index, labels, path = 'a/w') {
  const watchers = [];
  index.forEach({ path, after: { labels } }, (watcher) => watchers.push(watcher));
  return watchers;
}

it('WatcherIndex visits exactly the remaining watchers after each deletion', () => {
  const labels = { a: '1', b: '1' };
  const all = [{}, { a: '1' }, { a: '1' }, labels, { b: '1' }, {}].map((each) => watcherOf(each));
  for (const watchers of [[...all], all.toReversed(), all.slice(1), all.slice(0, -1)]) {
    const index = new WatcherIndex(true);
    for (const watcher of watchers) index.add(watcher);
    const other = watcherOf({ a: '2', c: '1' });
    index.add(other);
    for (let gone = other; gone; gone = watchers.pop()) {
      index.delete(gone);
      expect([visited(index, labels).length, index.size]).toEqual([
        watchers.length,
        watchers.length,
      ]);
    }
  }
});

it('WatcherIndex files a watcher under its least common equality', () => {
  const index = new WatcherIndex(true);
  for (const labels of [{ app: 'web' }, { app: 'web', node: '1' }, { node: '2', app: 'web' }])
    index.add(watcherOf(labels));
  expect(visited(index, { app: 'web' })).toHaveLength(1);
});

it('WatcherIndex indexes 16 attributes, and frees one with its last watcher', () => {
  const index = new WatcherIndex(true);
  const watchers = Array.from({ length: 17 }, (_, key) => watcherOf({ [key]: '1' }));
  for (const watcher of [...watchers, watcherOf({ 1: '2' })]) index.add(watcher);
  index.delete(watchers[0]);
  index.add(watcherOf({ late: '1' }));
  expect(visited(index, {})).toEqual([watchers[16]]);
});
