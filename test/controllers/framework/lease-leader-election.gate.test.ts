// Tests lease-based leader election with a fake clock: there is at most one leader, a successor
// takes over, and a leader steps down before its lease can expire.
import {
  startLeaseElection,
  type LeaseLeadership,
} from '../../../controllers/framework/lease-leader-election.ts';
import { StoreError, type KeyValueStore } from '../../../store/index.ts';
import { openInMemoryStore } from '../../support/stores/in-memory-store.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

const key = '/registry/leader';

let clock: SteppedClock;
let store: KeyValueStore;
let stops: AbortController[];
let isPartitioned: boolean;

beforeEach(() => {
  clock = new SteppedClock(1_700_000_000_000);
  store = openInMemoryStore(clock);
  stops = [];
  isPartitioned = false;
});

afterEach(async () => {
  for (const stop of stops) stop.abort();
  await store.close();
});

const settle = async (): Promise<void> => {
  for (let i = 0; i < 30; i++) await new Promise((resolve) => setImmediate(resolve));
};

/** Advances the clock in small steps, because timers schedule further timers. */
const advance = async (ms: number): Promise<void> => {
  for (let passed = 0; passed < ms; passed += 500) {
    clock.advance(500);
    await settle();
  }
};

interface Server {
  readonly leadership: LeaseLeadership;
  readonly stop: AbortController;
}

const start = (identity: string, over: KeyValueStore = store): Server => {
  const stop = new AbortController();
  stops.push(stop);
  const leadership = startLeaseElection({ store: over, clock, key, identity, signal: stop.signal });
  return { leadership, stop };
};

const holder = async (): Promise<string | undefined> => {
  const { kvs } = await store.range({ key: new TextEncoder().encode(key) });
  return kvs[0] && new TextDecoder().decode(kvs[0].value);
};

/** Wraps the store so that its requests time out while `isPartitioned` is set. */
const partitionableStore = (): KeyValueStore => {
  const unlessPartitioned = <T>(operation: () => Promise<T>): Promise<T> =>
    isPartitioned ? Promise.reject(new StoreError('timeout')) : operation();
  return {
    range: (query) => unlessPartitioned(() => store.range(query)),
    txn: (txn) => unlessPartitioned(() => store.txn(txn)),
    watch: (query, signal) => store.watch(query, signal),
    compact: (revision) => unlessPartitioned(() => store.compact(revision)),
    grantLease: (ttl, id) => unlessPartitioned(() => store.grantLease(ttl, id)),
    keepLeaseAlive: (id) => unlessPartitioned(() => store.keepLeaseAlive(id)),
    revokeLease: (id) => unlessPartitioned(() => store.revokeLease(id)),
    status: () => unlessPartitioned(() => store.status()),
    close: () => Promise.resolve(),
  };
};

it('elects one of two servers and keeps it as leader', async () => {
  const [one, two] = [start('one'), start('two')];
  await settle();
  expect([one, two].filter(({ leadership }) => leadership.isLeader)).toHaveLength(1);
  const first = await holder();
  await advance(120_000);
  expect([one, two].filter(({ leadership }) => leadership.isLeader)).toHaveLength(1);
  expect(await holder()).toBe(first);
});

it('hands over at once when the leader resigns', async () => {
  const one = start('one');
  await settle();
  const two = start('two');
  await settle();
  expect([one.leadership.isLeader, two.leadership.isLeader]).toEqual([true, false]);
  one.stop.abort();
  await one.leadership.resign();
  await advance(1_500);
  expect([one.leadership.isLeader, two.leadership.isLeader]).toEqual([false, true]);
  expect(await holder()).toBe('two');
});

it('notifies listeners of each leadership change', async () => {
  const one = start('one');
  const changes: boolean[] = [];
  one.leadership.onChange(() => changes.push(one.leadership.isLeader));
  await settle();
  one.stop.abort();
  await one.leadership.resign();
  expect(changes).toEqual([true, false]);
});

it('steps down before its lease can expire and another server takes over', async () => {
  const one = start('one', partitionableStore());
  await settle();
  const two = start('two');
  await settle();
  isPartitioned = true;
  let lostAt: number | undefined;
  let wonAt: number | undefined;
  for (let passed = 0; passed < 40_000 && wonAt === undefined; passed += 500) {
    await advance(500);
    if (!one.leadership.isLeader) lostAt ??= passed;
    if (two.leadership.isLeader) wonAt = passed;
  }
  expect(lostAt).toBeLessThan(wonAt ?? 0);
  isPartitioned = false;
  await advance(30_000);
  expect([one.leadership.isLeader, two.leadership.isLeader]).toEqual([false, true]);
});

it('steps down and campaigns again when its key is deleted', async () => {
  const one = start('one');
  await settle();
  const changes: boolean[] = [];
  one.leadership.onChange(() => changes.push(one.leadership.isLeader));
  await store.txn({
    compare: [],
    success: [{ type: 'delete', key: new TextEncoder().encode(key) }],
    failure: [],
  });
  await advance(3_000);
  expect(changes).toEqual([false, true]);
  expect(await holder()).toBe('one');
});

const createOnce = {
  compare: [{ key: Buffer.from('pod'), target: 'create', result: 'equal', number: 0 }],
  success: [{ type: 'put', key: Buffer.from('pod'), value: Buffer.from('v') }],
  failure: [{ type: 'range', key: Buffer.from('pod') }],
};

it('a fenced transaction keeps its own comparisons and results', async () => {
  const { leadership } = start('one');
  await settle();
  const fence = leadership.fence();
  const { revision, succeeded } = await fence(store, createOnce);
  expect(succeeded).toBe(true);
  expect(await fence(store, createOnce)).toMatchObject({
    succeeded: false,
    revision,
    responses: [{ type: 'range', kvs: [{ modRevision: revision }] }],
  });
});

it('the store rejects a fenced write that arrives after the lease has expired', async () => {
  const { leadership } = start('one', partitionableStore());
  await settle();
  const sent = [];
  const delayed = {
    txn: (txn) => new Promise((resolve) => sent.push(() => resolve(store.txn(txn)))),
  };
  const writing = leadership.fence()(delayed, createOnce);
  isPartitioned = true;
  start('two');
  await advance(20_000);
  expect(await holder()).toBe('two');
  sent[0]();
  await expect(writing).rejects.toMatchObject({ code: 'not-leader' });
  expect((await store.range({ key: Buffer.from('pod') })).count).toBe(0);
});

it('a fenced write that timed out is not applied in the next term of the same server', async () => {
  const { leadership } = start('one');
  await settle();
  const sent = [];
  const timingOut = {
    txn: (txn) => {
      sent.push(txn);
      return Promise.reject(new StoreError('timeout'));
    },
  };
  await expect(leadership.fence()(timingOut, createOnce)).rejects.toMatchObject({
    code: 'timeout',
  });
  await advance(5_000);
  expect(leadership.isLeader).toBe(true);
  expect((await store.txn(sent[0])).succeeded).toBe(false);
});
