// Tests the limits on how many historical revisions are open at a time.
import { EventEmitter } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { HistoricalApiCache } from '../../../../cluster/server/time-travel/historical-api-cache.ts';
import {
  RequestContext,
  type Handler,
  type Reply,
} from '../../../../apiserver/http/request-context.ts';
import type { KeyValueStore } from '../../../../store/index.ts';
import { openInMemoryStore } from '../../../support/stores/in-memory-store.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

const reply: Reply = { type: 'bytes', code: 200, contentType: '', body: new Uint8Array() };

/** The minimal subset of ServerResponse that these tests need. */
class FakeResponse extends EventEmitter {
  readonly destroyed = false;
}

let store: KeyValueStore;
let clock: SteppedClock;
let cache: HistoricalApiCache;
/** The revisions whose API is open. */
let open: Set<number>;
/** Opening a revision blocks on this promise. */
let opening: Promise<void>;

const begin = (
  revision: number,
  groups: readonly string[] = [],
): { replied: Promise<Reply>; end: () => void } => {
  const response = new FakeResponse();
  // Safe because no other fields are read.
  const request = { url: '/', headers: {} } as unknown as IncomingMessage;
  // Safe because no other members are used.
  const context = new RequestContext(
    request,
    response as unknown as ServerResponse,
    clock,
    new Memory(),
  );
  context.user = { ...context.user, groups };
  return { replied: cache.handle(context, revision), end: () => response.emit('close') };
};
const requestRevision = async (revision: number): Promise<void> => {
  const { replied, end } = begin(revision);
  await replied.finally(end);
};

beforeEach(async () => {
  store = openInMemoryStore();
  clock = new SteppedClock(0);
  open = new Set();
  opening = Promise.resolve();
  const key = Uint8Array.of(1);
  for (let revision = 2; revision <= 20; revision++)
    await store.txn({ compare: [], success: [{ type: 'put', key, value: key }], failure: [] });
  cache = new HistoricalApiCache({
    store,
    clock,
    lifetime: new AbortController(),
    open: async ({ currentRevision = 0 }, signal): Promise<Handler> => {
      open.add(currentRevision);
      signal.addEventListener('abort', () => open.delete(currentRevision));
      await opening;
      return () => Promise.resolve(reply);
    },
  });
});
afterEach(() => store.close());

describe('the historical API cache', () => {
  it('keeps the three most recently used revisions', async () => {
    for (const revision of [2, 3, 4, 2, 5]) await requestRevision(revision);
    expect([...open].sort()).toEqual([2, 4, 5]);
  });

  it('evicts a revision that is unused for five minutes', async () => {
    await requestRevision(2);
    clock.advance(4 * 60_000);
    await requestRevision(3);
    clock.advance(2 * 60_000);
    expect([...open]).toEqual([3]);
  });

  it('keeps a revision that has an open watch', async () => {
    const { replied } = begin(2);
    await replied;
    clock.advance(3_600_000);
    for (const revision of [3, 4, 5]) await requestRevision(revision);
    expect([...open].sort()).toEqual([2, 4, 5]);
  });

  it('returns 429 when too many revisions are being opened', async () => {
    let go = (): void => undefined;
    opening = new Promise((resolve) => (go = resolve));
    const calls = [2, 3, 4, 5].map((revision) => begin(revision).replied);
    const done = Promise.allSettled(calls);
    await expect(calls[3]).rejects.toMatchObject({ code: 429 });
    go();
    const states = (await done).map(({ status }) => status);
    expect(states).toEqual(['fulfilled', 'fulfilled', 'rejected', 'rejected']);
  });

  it('requires a pause between opening revisions, except for administrators', async () => {
    let go = (): void => undefined;
    opening = new Promise((resolve) => (go = resolve));
    const { replied } = begin(2);
    while (open.size === 0) await new Promise(setImmediate);
    clock.advance(500);
    go();
    await replied;
    await expect(requestRevision(3)).rejects.toMatchObject({ code: 429 });
    await requestRevision(2);
    await begin(4, ['system:masters']).replied;
    clock.advance(2_000);
    await requestRevision(3);
  });

  it('keeps at most six revisions open even if their clients never finish', async () => {
    const states: string[] = [];
    for (let revision = 2; revision <= 10; revision++) {
      const [state] = await Promise.allSettled([begin(revision).replied]);
      states.push(state.status);
    }
    const [served, rejected] = ['fulfilled', 'rejected'];
    expect(states).toEqual([...Array<string>(6).fill(served), ...Array<string>(3).fill(rejected)]);
  });

  it('names the available range for a compacted or future revision', async () => {
    await store.compact(10);
    await expect(requestRevision(9)).rejects.toMatchObject({
      code: 410,
      message: 'revision 9 has been compacted: the oldest available revision is 10',
    });
    await expect(requestRevision(21)).rejects.toMatchObject({
      code: 400,
      message: 'revision 21 is in the future: the current revision is 20',
    });
  });
});
