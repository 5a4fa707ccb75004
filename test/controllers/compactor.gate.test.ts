import { defaultCompactionIntervalMs, startCompactor } from '../../controllers/compactor.ts';
import { openInMemoryStore } from '../support/stores/in-memory-store.ts';
import { SteppedClock } from '../support/clocks/stepped-clock.ts';

const nextTick = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

let fixture: CompactorFixture;
beforeEach(() => {
  fixture = new CompactorFixture();
});
afterEach(() => fixture.close());

const encoder = new TextEncoder();

class CompactorFixture {
  readonly clock = new SteppedClock(1_700_000_000_000);
  readonly store = openInMemoryStore(this.clock);
  readonly lifetime = new AbortController();
  readonly errors: unknown[] = [];
  readonly context = {
    clock: this.clock,
    signal: this.lifetime.signal,
    report: (error: unknown) => this.errors.push(error),
  };

  /** Writes a key and returns the new revision. */
  async write(): Promise<number> {
    const key = encoder.encode('key');
    const put = { type: 'put', key, value: key } as const;
    return (await this.store.txn({ compare: [], success: [put], failure: [] })).revision;
  }

  async settle(): Promise<void> {
    for (let i = 0; i < 20; i++) await nextTick();
  }

  /** Advances the clock by one compaction interval and returns the compacted revision. */
  async round(): Promise<number> {
    this.clock.advance(defaultCompactionIntervalMs);
    await this.settle();
    return (await this.store.status()).compactRevision;
  }

  async close(): Promise<void> {
    this.lifetime.abort();
    await this.store.close();
  }
}

it('retains five minutes of history, even after an idle period', async () => {
  const { store, context } = fixture;
  await fixture.write();
  startCompactor(store, context);
  await fixture.settle();
  const { revision: first } = await store.status();
  await fixture.write();
  expect(await fixture.round()).toBe(first);
  for (let idle = 0; idle < 3; idle++) {
    const { revision } = await store.status();
    expect(await fixture.round()).toBe(revision);
  }
  const last = await fixture.write();
  const before = await fixture.round();
  expect(before).toBeLessThan(last);
  expect(await fixture.round()).toBeGreaterThanOrEqual(last);
});

it('coordinates with other servers through compact_rev_key', async () => {
  const { store, context } = fixture;
  for (let server = 0; server < 3; server++) startCompactor(store, context);
  await fixture.settle();
  const { revision: first } = await store.status();
  await fixture.write();
  expect(await fixture.round()).toBe(first);
  const { kvs } = await store.range({ key: encoder.encode('compact_rev_key') });
  // Two rounds have run across all servers. The value is the last compacted revision.
  expect(kvs[0]).toMatchObject({ version: 2, value: encoder.encode(String(first)) });
});

it('resumes from compact_rev_key on a server that starts later', async () => {
  const { store, context } = fixture;
  startCompactor(store, context);
  await fixture.settle();
  await fixture.write();
  await fixture.round();
  const { compactRevision } = await store.status();
  startCompactor(store, context);
  await fixture.settle();
  expect((await store.status()).compactRevision).toBe(compactRevision);
});

it('never compacts when the interval is 0', async () => {
  const { store, context } = fixture;
  startCompactor(store, context, 0);
  const written = await fixture.write();
  await fixture.round();
  await fixture.round();
  expect((await store.status()).revision).toBe(written);
});

it('compacts a full store, which rejects the write to compact_rev_key', async () => {
  const { store, context } = fixture;
  const written = await fixture.write();
  store.command({ type: 'alarm', action: 'activate', alarm: 'nospace', member: 1n });
  startCompactor(store, context);
  await fixture.settle();
  expect(await fixture.round()).toBe(written);
  expect(await fixture.round()).toBe(written);
  expect(fixture.errors).toEqual([]);
});

it('reports a round that fails', async () => {
  const { store, context } = fixture;
  store.command({ type: 'alarm', action: 'activate', alarm: 'corrupt', member: 1n });
  startCompactor(store, context);
  await fixture.settle();
  expect(fixture.errors).toMatchObject([{ code: 'corrupt' }]);
});
