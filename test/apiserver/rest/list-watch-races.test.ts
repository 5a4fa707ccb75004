import { describe, expect, it } from '@jest/globals';
import { RestFixture, type TestResponse, type WatchLog } from '../../support/rest-fixture.js';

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

describe('list and watch under concurrent writes', () => {
  it.each([1, 2, 3, 4, 5])('see every event exactly once (seed %i)', async (seed) => {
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
