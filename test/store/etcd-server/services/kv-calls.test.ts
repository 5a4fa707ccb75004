// Tests how KV calls use the response budget.
import { anonymousCaller } from '../../../../store/etcd-server/caller-identity.ts';
import { createHoldError, type Call } from '../../../../store/etcd-server/handler-types.ts';
import { kvService } from '../../../../store/etcd-server/services/kv-service.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';
import { runEtcd, type RunningEtcd } from '../running-etcd.ts';

const utf8 = (text: string): Buffer => Buffer.from(text);

const megabyte = 1_000_000;
let memory: Memory;
const holds = [];
afterEach(() => holds.splice(0).forEach((hold) => hold.close()));

interface TestCall {
  readonly call: Call;
  /** Simulates the client reading the response or canceling. */
  end(): void;
}

function newCall(): TestCall {
  const over = new AbortController();
  const { signal } = over;
  const hold = memory.responses.open({ evict: () => over.abort(), createError: createHoldError });
  holds.push(hold);
  return {
    call: {
      signal,
      hold,
      get isOver() {
        return signal.aborted;
      },
      needsLeader: false,
      caller: () => Promise.resolve(anonymousCaller),
    },
    end() {
      over.abort();
      hold.close();
    },
  };
}

/** Runs all work that is not blocked. */
const settle = () => new Promise(setImmediate);

it('only a few large responses are sent per event-loop iteration', async () => {
  const etcd = await runEtcd();
  memory = new Memory();
  const served = kvService(etcd.member, memory);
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
    memory = new Memory();
    memory.responses.setLimit(megabyte);
    const served = kvService(etcd.member, memory);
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

  it('does not delay a write because of responses to reads', async () => {
    await send('Range', under('long'), newCall());
    expect(await send('Txn', writeAndRead('long'), newCall())).toMatchObject({ succeeded: true });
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
    await send('Txn', writeAndRead('long'), unread);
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
    await send('Txn', writeAndRead('long'), unread);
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
    await Promise.all([written.then(writer.end), put.then(putter.end)]);
    expect(await send('Range', { key: utf8('single') }, newCall())).toMatchObject({ count: 1 });
  });

  it('does not delay a large put whose transaction reads only in the other branch', async () => {
    const unread = newCall();
    await send('Txn', writeAndRead('long'), unread);
    const put = { key: utf8('other'), value: new Uint8Array(megabyte) };
    const failure = [{ request_range: { key: put.key } }];
    const written = await send('Txn', { success: [{ request_put: put }], failure }, newCall());
    expect(written).toMatchObject({ succeeded: true });
    unread.end();
  });

  it('counts the keys that a transaction writes and then reads', async () => {
    const [unread, writer] = [newCall(), newCall()];
    await send('Txn', writeAndRead('long'), unread);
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
