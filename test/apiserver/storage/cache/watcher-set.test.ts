// Tests how watches start, resume, fall behind and end.
import {
  createLatch,
  fresh,
  opFor,
  openWidgets,
  parse,
  prefix,
  settle,
  widget,
  widgetResource,
} from '../widget-storage.ts';

const fromState = { type: 'state', version: fresh, endBookmark: false };
const after = (revision) => ({ type: 'after', revision });
const shortHistory = { maxHistoryCount: 1, maxHistoryBytes: Infinity };

/** The sink is full while its `full` latch is set. */
async function watch({ storage }, from, options = {}, sinkFields = {}) {
  const sink = {
    batches: [],
    end: jest.fn(),
    send(events) {
      sink.batches.push(events);
      return sink.full === undefined;
    },
    drained: () => sink.full.then(() => (sink.full = undefined)),
    objects: () => sink.batches.flat().map(({ object }) => parse(object.bytes)),
    lines: () =>
      sink.batches.flat().map(({ type, object }) => {
        const { code, metadata } = parse(object.bytes);
        return `${type} ${code ?? metadata.name ?? metadata.resourceVersion}`;
      }),
    ...sinkFields,
  };
  sink.stop = (await storage.watch(from, options)).start(sink);
  await settle();
  return sink;
}

it.each([
  ['Namespaced', {}, 'wxy'],
  ['Namespaced', { namespace: 'a' }, 'wx'],
  ['Namespaced', { namespace: 'a', name: 'x' }, 'x'],
  ['Namespaced', { namespace: 'a', name: 'y' }, ''],
  ['Namespaced', { name: 'y', selects: ({ name }) => name === 'y' }, 'y'],
  ['Cluster', {}, 'wxy'],
  ['Cluster', { name: 'x' }, 'x'],
])(
  'a watch of a %s kind with %j gets %j live, as state, from the history and from the store',
  async (scope, filter, names) => {
    const widgets = await openWidgets({ resource: widgetResource({ scope }) });
    const sinks = [await watch(widgets, { type: 'now' }, filter)];
    const latest = await widgets.write(
      scope === 'Cluster' ? { w: {}, x: {}, y: {} } : { 'a/w': {}, 'a/x': {}, 'ab/y': {} },
    );
    const replays = jest.spyOn(widgets.store, 'watch');
    for (const from of [fromState, after(widgets.revision)])
      sinks.push(await watch(widgets, from, filter));
    widgets.caches.dropHistory(latest);
    sinks.push(await watch(widgets, after(widgets.revision), filter));
    for (const sink of sinks)
      expect(sink.lines()).toEqual(Array.from(names, (name) => `ADDED ${name}`));
    expect(replays.mock.calls.map(([, signal]) => signal.aborted)).toEqual([true]);
    expect(sinks.flatMap(({ batches }) => batches)).not.toContainEqual([]);
    expect(widgets.cache.watcherCount).toBe(4);
  },
);

it('a watch from a future revision skips the changes up to it', async () => {
  const widgets = await openWidgets();
  const sink = await watch(widgets, after(widgets.revision + 2));
  for (const name of 'wxy') await widgets.write({ [name]: {} });
  expect(sink.lines()).toEqual(['ADDED y']);
});

it.each([undefined, shortHistory])(
  'a client that stalls within a transaction gets each event once, with the limits %j',
  async (limits) => {
    const widgets = await openWidgets({ limits });
    const sink = await watch(
      widgets,
      { type: 'now' },
      { bookmarks: true },
      { full: createLatch() },
    );
    for (const values of [{ w: {}, x: {} }, { w: {} }, { x: null }, { y: {} }])
      await widgets.write(values);
    widgets.clock.advance(60_000);
    expect(sink.lines()).toEqual(['ADDED w']);
    sink.full.open();
    await settle();
    await widgets.write({ z: {} });
    expect(sink.lines()).toEqual([
      'ADDED w',
      'ADDED x',
      'MODIFIED w',
      'DELETED x',
      'ADDED y',
      'ADDED z',
    ]);
  },
);

it.each([
  [false, [2, 2, 1]],
  [true, [2]],
])(
  'the initial state is sent in batches of 64 KiB as the client reads (stopped: %s)',
  async (isStopped, sizes) => {
    const initial = Object.fromEntries(
      Array.from('vwxyz', (name) => [name, { text: 'a'.repeat(40_000) }]),
    );
    const sink = await watch(
      await openWidgets({ initial }),
      fromState,
      {},
      { full: createLatch() },
    );
    expect(sink.batches).toHaveLength(1);
    if (isStopped) sink.stop();
    sink.full.open();
    await settle();
    expect(sink.batches.map(({ length }) => length)).toEqual(sizes);
  },
);

it('a full sink that cannot drain ends its watch', async () => {
  const widgets = await openWidgets();
  const sink = await watch(widgets, fromState, {}, { full: true, drained: undefined });
  await widgets.write({ w: {}, x: {} });
  expect([sink.lines(), sink.end.mock.calls.length, widgets.cache.watcherCount]).toEqual([
    ['ADDED w'],
    1,
    0,
  ]);
});

it('bookmarks follow the initial state, each minute, and two seconds before the timeout', async () => {
  const widgets = await openWidgets();
  const sink = await watch(
    widgets,
    { ...fromState, endBookmark: true },
    { bookmarks: true, timeoutMs: 130_000 },
  );
  for (const [ms, count] of [
    [59_999, 1],
    [1, 2],
    [67_999, 3],
    [1, 4],
  ]) {
    widgets.clock.advance(ms);
    expect(sink.batches).toHaveLength(count);
  }
  const metadata = { resourceVersion: String(widgets.revision), creationTimestamp: null };
  const annotations = { 'k8s.io/initial-events-end': 'true' };
  expect(sink.objects().slice(0, 2)).toEqual([
    widget('', { metadata: { ...metadata, annotations } }),
    widget('', { metadata }),
  ]);
  expect(sink.batches.slice(0, 2).map(([event]) => [event.type, event.endsInitialEvents])).toEqual([
    ['BOOKMARK', true],
    ['BOOKMARK', undefined],
  ]);
});

it.each([
  [{}, 0],
  [{ bookmarks: true }, 1],
  [{ bookmarks: true, timeoutMs: 2000 }, 1],
  [{ bookmarks: true, timeoutMs: 2001 }, 1],
])('a watch with %j has %i timers until it stops', async (options, count) => {
  const widgets = await openWidgets();
  const sink = await watch(widgets, { type: 'now' }, options);
  expect(widgets.clock.timerCount).toBe(count);
  sink.stop();
  expect([widgets.clock.timerCount, widgets.cache.watcherCount, sink.end.mock.calls]).toEqual([
    0,
    0,
    [],
  ]);
});

it.each(['compacted', 'expired'])(
  'a watch from before a %s revision ends with 410',
  async (cause) => {
    const mark = jest.fn();
    const widgets = await openWidgets({ initial: { w: {} }, trace: { mark } });
    await widgets.write({ w: {} });
    const latest = await widgets.write({ w: {} });
    if (cause === 'compacted') await widgets.store.compact(latest);
    else widgets.cache.expireWatchesBefore(latest);
    const message = `too old resource version: ${widgets.revision} (${latest})`;
    for (const id of [undefined, 'r']) {
      const sink = await watch(widgets, after(widgets.revision), {}, { id });
      expect([sink.lines(), sink.objects()[0].message, sink.end.mock.calls.length]).toEqual([
        ['ERROR 410'],
        message,
        1,
      ]);
    }
    expect(mark.mock.calls).toEqual([['responded', { id: 'r', code: 410, message }]]);
    expect((await watch(widgets, after(latest))).lines()).toEqual([]);
  },
);

it('an unreadable value in a replay ends the watch with 500, so that the client does not relist', async () => {
  const widgets = await openWidgets();
  await widgets.write({ w: 'damaged' });
  expect((await watch(widgets, after(widgets.revision), {}, { id: 'r' })).lines()).toEqual([
    'ERROR 500',
  ]);
});

it("a selector's bug is reported, and ends the watch", async () => {
  const widgets = await openWidgets();
  const selects = () => {
    throw new Error('a bug');
  };
  const live = await watch(widgets, fromState, { selects });
  await widgets.write({ w: {} });
  expect([live.end.mock.calls.length, widgets.failures]).toEqual([1, [`watch ${prefix}: a bug`]]);
  expect((await watch(widgets, fromState, { selects })).objects()).toMatchObject([
    { code: 500, message: expect.stringContaining('a bug') },
  ]);
});

it('a watch ends at once if the cache was reset after it was prepared', async () => {
  const { storage, cache } = await openWidgets();
  const prepared = await storage.watch(fromState, {});
  cache.reset();
  const end = jest.fn();
  prepared.start({ end })();
  expect(end).toHaveBeenCalledTimes(1);
});

it('a watch of a past revision gets its state and its changes from the store', async () => {
  const widgets = await openWidgets({ isHistorical: true, initial: { 'a/w': {}, 'b/x': {} } });
  for (const from of [fromState, after(widgets.revision - 1)])
    expect((await watch(widgets, from, { namespace: 'a' })).lines()).toEqual(['ADDED w']);
  expect(widgets.cache.all()).toEqual([]);
});

it.each([
  [1, '2', ['DELETED w', 'ADDED w']],
  [1, undefined, ['MODIFIED w']],
  [2, '2', ['MODIFIED w']],
])(
  'a put of version %i with the UID %s over a cached object gives %j',
  async (version, uid, lines) => {
    const widgets = await openWidgets({ initial: { w: {} } });
    const sink = await watch(widgets, { type: 'now' });
    const { value } = opFor('w', { metadata: { name: 'w', uid } });
    widgets.cache.apply(
      { type: 'put', kv: { value, version, modRevision: widgets.revision + 1 } },
      'w',
    );
    await settle();
    expect(sink.lines()).toEqual(lines);
  },
);
