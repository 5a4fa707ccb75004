// Tests the memory budget for large responses: admission, queueing and restarts.
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { anonymousCaller } from '../../../../store/etcd-server/caller-identity.js';
import type { Call } from '../../../../store/etcd-server/handler-types.js';
import { kvService } from '../../../../store/etcd-server/services/kv-service.js';
import {
  ResponseMemoryBudget,
  type ResponseReservation,
} from '../../../../store/etcd-server/services/response-memory-budget.js';
import { runEtcd, type RunningEtcd } from '../running-etcd.js';

const utf8 = (text: string): Buffer => Buffer.from(text);

/** The budget, which fits two responses of half a megabyte. */
const megabyte = 1_000_000;

interface TestCall {
  readonly call: Call;
  /** Simulates the client reading the response or canceling. */
  end(): void;
}

function newCall(): TestCall {
  const over = new AbortController();
  const { signal } = over;
  return {
    call: {
      signal,
      get isOver() {
        return signal.aborted;
      },
      needsLeader: false,
      caller: () => Promise.resolve(anonymousCaller),
    },
    end() {
      over.abort();
    },
  };
}

/** Runs all work that is not blocked. */
const settle = () => new Promise(setImmediate);

/** Builds a response of `bytes` and records it in `built`. */
function respond(budget: ResponseMemoryBudget, { call }: TestCall, bytes: number, built: number[]) {
  return budget.run(call, async (reservation) => {
    reservation.addBytes(bytes);
    built.push(bytes);
  });
}

it('a large response waits until earlier ones have been read', async () => {
  const budget = new ResponseMemoryBudget(megabyte);
  const built: number[] = [];
  const [first, second, third, fourth] = [newCall(), newCall(), newCall(), newCall()];
  await respond(budget, first, 500_001, built);
  await respond(budget, second, 500_002, built);
  const waiting = [respond(budget, third, 900_003, built), respond(budget, fourth, 900_004, built)];
  await settle();
  expect(built).toEqual([500_001, 500_002]);
  first.end();
  await waiting[0];
  await settle();
  expect(built).toEqual([500_001, 500_002, 900_003]);
  third.end();
  await waiting[1];
  expect(built).toEqual([500_001, 500_002, 900_003, 900_004]);
});

it('a small response never waits, and a canceled call leaves the queue', async () => {
  const budget = new ResponseMemoryBudget(megabyte);
  const built: number[] = [];
  const [long, other, last] = [newCall(), newCall(), newCall()];
  await respond(budget, long, 2 * megabyte, built);
  const canceled = respond(budget, other, 100_000, built);
  const waiting = respond(budget, last, 100_001, built);
  await respond(budget, newCall(), 1000, built);
  other.end();
  await expect(canceled).rejects.toThrow('context canceled');
  long.end();
  await waiting;
  expect(built).toEqual([2 * megabyte, 1000, 100_001]);
});

it('when concurrent responses exceed the budget, the oldest continues and the others restart', async () => {
  const budget = new ResponseMemoryBudget(megabyte);
  const log: string[] = [];
  const calls = [newCall(), newCall(), newCall()];
  const build = (name: number) => async (reservation: ResponseReservation) => {
    log.push(`${name} begins`);
    for (let part = 0; part < 10; part++) {
      reservation.addBytes(100_000);
      await settle();
    }
    log.push(`${name} is done`);
  };
  const all = calls.map(async (testCall, name) => {
    await budget.run(testCall.call, build(name));
    testCall.end();
  });
  await Promise.all(all);
  expect(log.slice(0, 4)).toEqual(['0 begins', '1 begins', '2 begins', '0 is done']);
  // The others run sequentially, in any order.
  const [next] = log.slice(4);
  expect(log.slice(5, 6)).toEqual([next?.replace('begins', 'is done')]);
  expect(log).toHaveLength(8);
});

it('non-restartable responses wait for the budget before running, four at a time', async () => {
  const budget = new ResponseMemoryBudget(megabyte);
  const [unread, ...writers] = Array.from({ length: 21 }, newCall);
  await respond(budget, unread!, megabyte, []);
  const done: TestCall[] = [];
  const all = writers.map((testCall) =>
    budget.run(testCall.call, async (reservation) => {
      reservation.beginNonRestartable(true);
      done.push(testCall);
      await settle();
      reservation.addBytes(2 * megabyte);
    }),
  );
  await settle();
  expect(done).toHaveLength(0);
  unread!.end();
  for (const count of [4, 8, 12, 16, 20]) {
    await settle();
    await settle();
    expect(done).toHaveLength(count);
    for (const testCall of done) testCall.end();
  }
  await Promise.all(all);
});

it('a non-restartable response is not restarted when it exceeds its estimate', async () => {
  const budget = new ResponseMemoryBudget(megabyte);
  await respond(budget, newCall(), megabyte, []);
  let created = 0;

  await budget.run(newCall().call, async (reservation) => {
    reservation.beginNonRestartable(false);
    created += 1;
    reservation.addBytes(megabyte);
  });
  expect(created).toBe(1);
});

it('only a few large responses are sent per event-loop iteration', async () => {
  const etcd = await runEtcd();
  const served = kvService(etcd.member);
  const handlerOf = (name: string) => {
    const found = served.find(({ method }) => method.path.endsWith(`/${name}`));
    if (found?.type !== 'unary') throw new Error(`no method ${name}`);
    const { request } = found.method;
    return (message: object) =>
      found.handle(request.decode(request.encode(message)), newCall().call);
  };
  const key = utf8('long');
  await handlerOf('Put')({ key, value: new Uint8Array(megabyte) });
  let sent = 0;
  let sentMost = 0;
  let isOver = false;
  const countTurns = async () => {
    for (; !isOver; sent = 0) {
      await settle();
      sentMost = Math.max(sentMost, sent);
    }
  };
  const counting = countTurns();
  const txn = { success: [{ request_put: { key: utf8('a') } }, { request_range: { key } }] };
  const requests = Array.from({ length: 40 }, async (_, at) => {
    await (at % 2 === 0 ? handlerOf('Range')({ key }) : handlerOf('Txn')(txn));
    sent++;
  });
  await Promise.all(requests);
  isOver = true;
  await counting;
  await etcd.close();
  // The send budget is 2 MiB, and a response can finish one iteration after it starts.
  expect(sentMost).toBeGreaterThan(0);
  expect(sentMost).toBeLessThanOrEqual(6);
});

describe('writes that return data', () => {
  let etcd: RunningEtcd;
  /** Calls a KV method with a budget that one large response exhausts. */
  let send: (name: string, request: object, testCall: TestCall) => Promise<unknown>;

  beforeAll(async () => {
    etcd = await runEtcd();
    const served = kvService(etcd.member, megabyte / 10);
    send = (name, request, { call }) => {
      const found = served.find(({ method }) => method.path.endsWith(`/${name}`));
      if (found?.type !== 'unary') throw new Error(`no method ${name}`);
      const message = found.method.request;
      return found.handle(message.decode(message.encode(request)), call);
    };
    await send('Put', { key: utf8('long/1'), value: new Uint8Array(megabyte) }, newCall());
  });

  afterAll(() => etcd.close());

  const under = (prefix: string) => ({ key: utf8(`${prefix}/`), range_end: utf8(`${prefix}0`) });
  const writeAndRead = (prefix: string) => ({
    success: [
      { request_put: { key: utf8(`${prefix}/2`), value: utf8('2') } },
      { request_range: under(prefix) },
    ],
  });

  it('rejects nested transactions with too many operations in total', async () => {
    const reads = Array.from({ length: 50 }, () => ({ request_range: under('short') }));
    const nested = (count: number) => ({
      success: Array.from({ length: count }, () => ({ request_txn: { success: reads } })),
    });
    await send('Txn', nested(30), newCall());
    await expect(send('Txn', nested(50), newCall())).rejects.toThrow('too many operations');
  });

  it('delays writes with large responses, but not writes with small ones', async () => {
    const [unread, writer] = [newCall(), newCall()];
    await send('Range', under('long'), unread);
    await send('Txn', writeAndRead('short'), newCall());
    await send('DeleteRange', { ...under('short'), prev_kv: true }, newCall());
    const log: string[] = [];
    const waiting = send('Txn', writeAndRead('long'), writer).then(() => log.push('written'));
    await send('Range', under('short'), newCall());
    log.push('read');
    unread.end();
    await waiting;
    writer.end();
    expect(log).toEqual(['read', 'written']);
  });

  it('delays a write that returns one large value while the budget is exhausted', async () => {
    const [unread, writer, putter] = [newCall(), newCall(), newCall()];
    await send('Range', under('long'), unread);
    const get = { key: utf8('long/1') };
    const success = [
      { request_put: { key: utf8('single'), value: utf8('1') } },
      { request_range: get },
    ];
    const written = send('Txn', { success }, writer);
    const put = send('Put', { ...get, value: new Uint8Array(megabyte), prev_kv: true }, putter);
    // Every write proposed before this one has now been applied.
    await send('Put', { key: utf8('later'), value: utf8('1') }, newCall());
    expect(await send('Range', { key: utf8('single') }, newCall())).toMatchObject({ count: 0 });
    unread.end();
    await written;
    writer.end();
    await put;
    putter.end();
    expect(await send('Range', { key: utf8('single') }, newCall())).toMatchObject({ count: 1 });
  });

  it('does not delay a large put whose transaction reads only in the other branch', async () => {
    const unread = newCall();
    await send('Range', under('long'), unread);
    const put = { key: utf8('other'), value: new Uint8Array(megabyte) };
    const failure = [{ request_range: { key: put.key } }];
    const written = await send('Txn', { success: [{ request_put: put }], failure }, newCall());
    expect(written).toMatchObject({ succeeded: true });
    unread.end();
  });

  it('counts the keys that a transaction writes and then reads', async () => {
    const [unread, writer] = [newCall(), newCall()];
    await send('Range', under('long'), unread);
    const put = { key: utf8(`named/${'x'.repeat(megabyte / 10)}`), value: utf8('1') };
    const success = [{ request_put: put }, { request_range: under('named') }];
    const waiting = send('Txn', { success }, writer);
    writer.end();
    await expect(waiting).rejects.toThrow('context canceled');
    expect(await send('Range', { ...under('named'), count_only: true }, newCall())).toMatchObject({
      count: 0,
    });
    unread.end();
  });
});
