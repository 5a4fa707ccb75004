import {
  parse,
  RestFixture,
  type TestResponse,
  type WatchLog,
} from '../../support/servers/rest-fixture.ts';
import { selectSeeds } from '../../support/seeds.ts';

describe('list watch', () => {
  const maps = { resource: 'configmaps' };

  let fixture: RestFixture;
  beforeEach(async () => {
    fixture = await new RestFixture().open();
  });
  afterEach(() => fixture.close());

  const make = (name: string, labels: Record<string, string> = {}): Promise<unknown> =>
    fixture.create({ ...maps, body: { metadata: { name, labels } } });

  const label = (name: string, labels: Record<string, string | null>): Promise<unknown> =>
    fixture.request('patch', {
      ...maps,
      name,
      body: { metadata: { labels } },
      contentType: 'application/merge-patch+json',
    });

  const remove = (name: string): Promise<unknown> => fixture.request('delete', { ...maps, name });

  describe('a list', () => {
    it('is ordered by name, and filtered by label and field', async () => {
      for (const [name, app] of Object.entries({ c: 'x', a: 'y', b: 'x' }))
        await make(name, { app });
      expect((await fixture.list(maps)).names).toEqual(['a', 'b', 'c']);
      const byLabel = await fixture.list({ ...maps, query: 'labelSelector=app+in+(x)' });
      expect(byLabel.names).toEqual(['b', 'c']);
      const byName = await fixture.list({ ...maps, query: 'fieldSelector=metadata.name%3Da' });
      expect(byName.names).toEqual(['a']);
      const excluded = await fixture.list({ ...maps, query: 'fieldSelector=metadata.name!%3Da' });
      expect(excluded.names).toEqual(['b', 'c']);
      const bad = await fixture.refusal('list', { ...maps, query: 'fieldSelector=data.x%3D1' });
      expect([bad.code, bad.message]).toEqual([
        400,
        '"data.x" is not a known field selector: only "metadata.name", "metadata.namespace"',
      ]);
    });

    it('of a cluster-scoped kind matches no namespace, and neither does its deletion', async () => {
      const classes = { group: 'scheduling.k8s.io', resource: 'priorityclasses' };
      await fixture.create({ ...classes, body: { metadata: { name: 'a' }, value: 1 } });
      const query = 'fieldSelector=metadata.namespace%3Dfoo';
      expect((await fixture.list({ ...classes, query })).names).toEqual([]);
      await fixture.handle('deletecollection', { ...classes, query });
      const unset = await fixture.list({
        ...classes,
        query: 'fieldSelector=metadata.namespace%3D',
      });
      expect(unset.names).toContain('a');
    });

    it('of one name reveals nothing about other objects at any revision', async () => {
      for (const name of ['a', 'b', 'c']) await make(name);
      const { revision } = await fixture.store.status();
      const query = 'limit=1&fieldSelector=metadata.name%3Db';
      const first = await fixture.list({ ...maps, query: 'limit=1' });
      const next = await fixture.list({ ...maps, query: 'limit=2' });
      const exact = `resourceVersion=${revision}&resourceVersionMatch=Exact`;
      const tokens = [first, next].map(({ page }) => `continue=${page.continueToken ?? ''}`);
      const found = await Promise.all(
        [exact, ...tokens].map((more) => fixture.list({ ...maps, query: `${query}&${more}` })),
      );
      expect(found.map(({ names }) => names)).toEqual([['b'], ['b'], []]);
      for (const { page } of found)
        expect([page.continueToken, page.remainingItemCount]).toEqual([undefined, undefined]);
    });

    it('is paginated over a single snapshot', async () => {
      for (const name of ['a', 'b', 'c', 'd', 'e']) await make(name);
      const first = await fixture.list({ ...maps, query: 'limit=2' });
      expect([first.names, first.page.remainingItemCount]).toEqual([['a', 'b'], 3]);
      await remove('c');
      await make('bb');
      const next = `continue=${first.page.continueToken ?? ''}`;
      const second = await fixture.list({ ...maps, query: `limit=2&${next}` });
      expect([second.names, second.page.remainingItemCount]).toEqual([['c', 'd'], 1]);
      expect(second.page.revision).toBe(first.page.revision);
      const last = await fixture.list({
        ...maps,
        query: `limit=2&continue=${second.page.continueToken ?? ''}`,
      });
      expect([last.names, last.page.continueToken, last.page.remainingItemCount]).toEqual([
        ['e'],
        undefined,
        undefined,
      ]);
    });

    it('accepts the maximum int64 as its limit', async () => {
      await make('a');
      const { names } = await fixture.list({ ...maps, query: `limit=${2n ** 63n - 1n}` });
      expect(names).toEqual(['a']);
    });

    it('with a selector is paginated without remainingItemCount', async () => {
      for (let i = 0; i < 10; i++) await make(`m${i}`, { odd: String(i % 2) });
      const query = 'limit=2&labelSelector=odd%3D1';
      const first = await fixture.list({ ...maps, query });
      expect([first.names, first.page.remainingItemCount]).toEqual([['m1', 'm3'], undefined]);
      const names: string[] = [];
      for (let token = first.page.continueToken; token !== undefined;) {
        const page = await fixture.list({ ...maps, query: `${query}&continue=${token}` });
        names.push(...page.names);
        token = page.page.continueToken;
      }
      expect(names).toEqual(['m5', 'm7', 'm9']);
    });

    it('of a compacted snapshot returns 410 with a new continue token', async () => {
      for (const name of ['a', 'b', 'c']) await make(name);
      const first = await fixture.list({ ...maps, query: 'limit=1' });
      await make('d');
      await fixture.store.compact((await fixture.store.status()).revision);
      const query = `limit=2&continue=${first.page.continueToken ?? ''}`;
      const error = await fixture.refusal('list', { ...maps, query });
      expect([error.code, error.reason]).toEqual([410, 'Expired']);
      expect(error.message).toContain('The provided continue parameter is too old');
      const fresh = error.metadata['continue'] as string;
      const rest = await fixture.list({ ...maps, query: `limit=2&continue=${fresh}` });
      expect([rest.names, rest.page.remainingItemCount]).toEqual([['b', 'c'], 1]);
      expect(rest.page.revision).toBeGreaterThan(first.page.revision);
      const exact = 'resourceVersion=2&resourceVersionMatch=Exact';
      const old = await fixture.refusal('list', { ...maps, query: exact });
      expect(old.message).toBe('The resourceVersion for the provided list is too old.');
    });

    it('at an exact resourceVersion returns the historical state', async () => {
      await make('a');
      const { page } = await fixture.list(maps);
      await make('b');
      await remove('a');
      const query = `resourceVersion=${page.revision}&resourceVersionMatch=Exact`;
      const past = await fixture.list({ ...maps, query });
      expect([past.names, past.page.revision]).toEqual([['a'], page.revision]);
    });

    it('at a future resourceVersion times out with ResourceVersionTooLarge', async () => {
      const pending = fixture.refusal('list', { ...maps, query: 'resourceVersion=1000' });
      await fixture.settle();
      fixture.clock.advance(3_000);
      const error = await pending;
      expect([error.code, error.details?.causes?.[0]?.reason]).toEqual([
        504,
        'ResourceVersionTooLarge',
      ]);
      expect(error.message).toMatch(/^Timeout: Too large resource version: 1000, current: \d+$/);
    });

    it.each([
      ['continue=%25%25', 400, 'invalid continue token: continue key is not valid'],
      ['continue=e30', 400, 'does not recognize this encoded version'],
      ['resourceVersion=abc', 400, 'resourceVersion: Invalid value: "abc"'],
      ['limit=x', 400, 'strconv.ParseInt: parsing "x": invalid syntax'],
      ['limit=', 400, 'strconv.ParseInt: parsing "": invalid syntax'],
      [`limit=${2n ** 63n}`, 400, `strconv.ParseInt: parsing "${2n ** 63n}": value out of range`],
      ['labelSelector=a+in', 400, 'unable to parse requirement'],
      [
        'resourceVersionMatch=Exact',
        422,
        'resourceVersionMatch is forbidden unless resourceVersion',
      ],
      ['resourceVersion=0&resourceVersionMatch=Exact', 422, 'is forbidden for resourceVersion "0"'],
      ['sendInitialEvents=true', 422, 'sendInitialEvents is forbidden for list'],
    ])('rejects %s', async (query, code, message) => {
      const error = await fixture.refusal('list', { ...maps, query });
      expect(error.code).toBe(code);
      expect(error.message).toContain(message);
    });
  });

  describe('a watch', () => {
    it('without a resourceVersion starts with the existing objects', async () => {
      await make('a');
      const log = await fixture.watch(maps);
      expect(log.lines).toEqual(['ADDED a']);
      await make('b');
      await label('a', { x: '1' });
      await remove('a');
      await fixture.settle();
      expect(log.lines).toEqual(['ADDED a', 'ADDED b', 'MODIFIED a', 'DELETED a']);
      const [deleted] = log.events.slice(-1);
      expect(deleted!.object.metadata.labels).toEqual({ x: '1' });
      expect(Number(deleted!.object.metadata.resourceVersion)).toBe(
        (await fixture.store.status()).revision,
      );
    });

    it('from a resourceVersion receives every later event once', async () => {
      await make('a');
      const { page } = await fixture.list(maps);
      await label('a', { x: '1' });
      await remove('a');
      const log = await fixture.watch({ ...maps, query: `resourceVersion=${page.revision}` });
      await make('b');
      await fixture.settle();
      expect(log.lines).toEqual(['MODIFIED a', 'DELETED a', 'ADDED b']);
    });

    it('from before the cache was loaded is replayed from the store', async () => {
      await make('a');
      await label('a', { x: '1' });
      const { revision } = await fixture.store.status();
      await remove('a');
      // ConfigMaps have not been read yet, so the watch cache is empty.
      const log = await fixture.watch({ ...maps, query: `resourceVersion=${revision - 2}` });
      await make('b');
      await fixture.settle();
      for (let turn = 0; turn < 20; turn++) await new Promise((done) => setImmediate(done));
      expect(log.lines).toEqual(['ADDED a', 'MODIFIED a', 'DELETED a', 'ADDED b']);
    });

    it('from before a compaction ends with 410 in the stream', async () => {
      await make('a');
      await make('b');
      await fixture.store.compact((await fixture.store.status()).revision);
      const log = await fixture.watch({ ...maps, query: 'resourceVersion=1' });
      for (let turn = 0; turn < 20; turn++) await new Promise((done) => setImmediate(done));
      expect(log.lines).toEqual([
        expect.stringMatching(/^ERROR too old resource version: 1 \(\d+\)$/),
      ]);
      expect(log.events[0]!.object).toMatchObject({ kind: 'Status', code: 410, reason: 'Expired' });
      expect(log.isEnded).toBe(true);
    });

    it('with a selector sees objects enter and leave the selection', async () => {
      const log = await fixture.watch({ ...maps, query: 'labelSelector=on%3Dyes' });
      await make('a', { on: 'yes' });
      await label('a', { on: 'no' });
      await label('a', { other: '1' });
      await label('a', { on: 'yes' });
      await label('a', { other: '2' });
      await remove('a');
      await fixture.settle();
      expect(log.lines).toEqual(['ADDED a', 'DELETED a', 'ADDED a', 'MODIFIED a', 'DELETED a']);
      expect(log.events[1]!.object.metadata.labels).toEqual({ on: 'yes' });
    });

    it('of one name sees only that object', async () => {
      const log = await fixture.watch({ ...maps, query: 'fieldSelector=metadata.name%3Da' });
      await make('a');
      await make('b');
      await fixture.settle();
      expect(log.lines).toEqual(['ADDED a']);
    });

    it('with sendInitialEvents marks the end of the initial events with a bookmark', async () => {
      await make('a');
      const query =
        'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true';
      const log = await fixture.watch({ ...maps, query });
      expect(log.events.map(({ type }) => type)).toEqual(['ADDED', 'BOOKMARK']);
      expect(log.frames[1]!.endsInitialEvents).toBe(true);
      expect(log.events[1]!.object).toMatchObject({
        kind: 'ConfigMap',
        metadata: { annotations: { 'k8s.io/initial-events-end': 'true' } },
      });
    });

    it('receives a bookmark every minute and one before its timeout', async () => {
      const log = await fixture.watch({
        ...maps,
        query: 'resourceVersion=1&allowWatchBookmarks=true&timeoutSeconds=90',
      });
      for (let turn = 0; turn < 20; turn++) await new Promise((done) => setImmediate(done));
      fixture.clock.advance(60_000);
      expect(log.lines).toEqual(['BOOKMARK']);
      fixture.clock.advance(28_000);
      expect(log.lines).toEqual(['BOOKMARK', 'BOOKMARK']);
    });

    it('shares one frame among all watchers of an event', async () => {
      const logs = [await fixture.watch(maps), await fixture.watch(maps)];
      await make('a');
      await fixture.settle();
      expect(logs[0]!.frames[0]).toBe(logs[1]!.frames[0]);
    });

    it('is closed if the client does not read', async () => {
      const reply = await fixture.handle('watch', maps);
      let ended = 0;
      if (reply.type !== 'watch') throw new Error('no watch');
      reply.start({ send: () => false, end: () => (ended += 1) });
      await make('a');
      await make('b');
      await fixture.settle();
      expect(ended).toBe(1);
    });

    it('sends a large initial state in chunks, with backpressure', async () => {
      for (let i = 0; i < 1200; i++) await make(`m${i}`);
      const reply = await fixture.handle('watch', maps);
      if (reply.type !== 'watch') throw new Error('no watch');
      const names: string[] = [];
      const waits: (() => void)[] = [];
      reply.start({
        send: (events) => {
          names.push(...events.map((event) => parse(event.object.bytes).metadata.name ?? ''));
          return false;
        },
        drained: () => new Promise((resolve) => waits.push(resolve)),
        end: () => undefined,
      });
      expect(names.length).toBeLessThan(1000);
      await make('live');
      await fixture.settle();
      while (names.length < 1201) {
        waits.shift()?.();
        await new Promise((done) => setImmediate(done));
      }
      expect(names.at(-1)).toBe('live');
    });

    it.each([
      ['sendInitialEvents=true', 'sendInitialEvents requires setting resourceVersionMatch'],
      ['resourceVersionMatch=NotOlderThan', 'forbidden for watch unless sendInitialEvents'],
    ])('rejects %s', async (query, message) => {
      const error = await fixture.refusal('watch', { ...maps, query });
      expect(error.code).toBe(422);
      expect(error.message).toContain(message);
    });
  });
});

describe('list and watch under concurrent writes', () => {
  const maps = { resource: 'configmaps' };
  const names = ['a', 'b', 'c', 'd', 'e', 'f'];

  /** A seeded random number generator, so that failures are reproducible. */
  function generator(seed: number): (below: number) => number {
    let state = seed;
    return (below) => {
      state = (state * 48271) % 2147483647;
      return state % below;
    };
  }

  async function write(fixture: RestFixture, pick: (below: number) => number): Promise<void> {
    const name = names[pick(names.length)]!;
    const labels = { on: pick(2) === 0 ? 'yes' : 'no', n: String(pick(1000)) };
    const body = { metadata: { name, labels } };
    try {
      switch (pick(4)) {
        case 0:
          await fixture.request('delete', { ...maps, name });
          return;
        case 1:
          await fixture.create({ ...maps, body });
          return;
        default:
          await fixture.request('patch', {
            ...maps,
            name,
            body,
            contentType: 'application/merge-patch+json',
          });
      }
    } catch {
      // NotFound and AlreadyExists are expected, because the writers race.
    }
  }

  /** Replays watch events over a list result, as a client does. Fails on an out-of-order event. */
  function replayEvents(
    listed: readonly TestResponse['object'][],
    log: WatchLog,
    from: number,
  ): Map<string | undefined, TestResponse['object']> {
    const known = new Map(listed.map((item) => [item.metadata.name, item]));
    let last = from;
    for (const { type, object } of log.events) {
      const { name } = object.metadata;
      const revision = Number(object.metadata.resourceVersion);
      expect(revision).toBeGreaterThan(last);
      last = revision;
      expect(`${type} ${String(known.has(name))}`).toBe(
        type === 'ADDED' ? 'ADDED false' : `${type} true`,
      );
      if (type === 'DELETED') known.delete(name);
      else known.set(name, object);
    }
    return new Map([...known].sort(([a = ''], [b = '']) => (a < b ? -1 : 1)));
  }

  it.each(selectSeeds(1, 2, 3, 4, 5))('see every event exactly once (seed %i)', async (seed) => {
    const fixture = await new RestFixture().open();
    const pick = generator(seed);
    const clients: {
      listed: TestResponse['object'][];
      from: number;
      log: WatchLog;
      query: string;
    }[] = [];
    let left = 400;
    const writer = async (): Promise<void> => {
      while (left-- > 0) await write(fixture, pick);
    };
    const reader = async (query: string): Promise<void> => {
      for (let round = 0; round < 15; round++) {
        const { items, page } = await fixture.list({ ...maps, query });
        for (let turn = pick(4); turn > 0; turn--) await new Promise((done) => setImmediate(done));
        const since = `${query}&resourceVersion=${page.revision}`;
        const log = await fixture.watch({ ...maps, query: since });
        clients.push({ listed: items, from: page.revision, log, query });
      }
    };
    await Promise.all([writer(), writer(), writer(), reader(''), reader('labelSelector=on%3Dyes')]);
    await fixture.settle();
    for (const { listed, from, log, query } of clients) {
      const { items } = await fixture.list({ ...maps, query });
      const expected = new Map(items.map((item) => [item.metadata.name, item]));
      expect(replayEvents(listed, log, from)).toEqual(expected);
    }
    await fixture.close();
  });
});
