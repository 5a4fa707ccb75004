import type { PartialMessage } from '../../../../store/etcd-server/codec.ts';
import type {
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '../../../../store/etcd-server/messages.ts';
import { all, bytes, put, text } from '../../../contracts/operations.ts';
import { RawClient, type RawStream } from '../raw-client.ts';
import { runEtcd, type RunningEtcd } from '../running-etcd.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';
import { until } from '../../../support/until.ts';

let etcd: RunningEtcd;
let client: RawClient;
let stream: RawStream<WatchRequest, WatchResponse>;
let memory: Memory;
const clock = new SteppedClock();

beforeEach(async () => {
  memory = new Memory();
  etcd = await runEtcd({ clock, memory, watchProgressIntervalMs: 1000, maxRequestBytes: 1000 });
  client = new RawClient(etcd.url);
  stream = client.stream('etcdserverpb.Watch/Watch');
});

afterEach(async () => {
  client.close();
  await etcd.close();
});

const putKey = (key: string, value = ''): Promise<number> => put(etcd.member.store, key, value);

async function next(): Promise<WatchResponse> {
  const message = await stream.next();
  if (!message) throw new Error(`the stream ended: ${stream.failure?.details ?? ''}`);
  return message;
}

async function create(request: PartialMessage<WatchCreateRequest>): Promise<WatchResponse> {
  stream.send({ create_request: request });
  return next();
}

const seen = ({ events }: WatchResponse): string[] =>
  events.map(({ kv }) => `${text(kv!.key)}@${kv!.mod_revision}`);

describe('a watch', () => {
  it('confirms its creation, replays history and continues live', async () => {
    await putKey('a');
    await putKey('b');
    expect(await create({ key: bytes('a'), start_revision: 2 })).toMatchObject({
      header: { revision: 3 },
      watch_id: 0n,
      created: true,
      canceled: false,
    });
    expect(seen(await next())).toEqual(['a@2']);
    await putKey('a', 'x');
    const live = await next();
    expect(seen(live)).toEqual(['a@4']);
    expect(live.header?.revision).toBe(4);
  });

  it('is canceled, newest first, and refused while memory is short', async () => {
    await create({ key: bytes('a') });
    const bytesWithOne = memory.watches.usedBytes;
    expect(memory.watches.http2StreamCount).toBe(0);
    await create({ key: bytes('a') });
    const canceled = { canceled: true, cancel_reason: expect.stringMatching(/too many requests/) };
    expect(memory.watches.shedTo(bytesWithOne)).toBe(1);
    expect(await next()).toMatchObject({ ...canceled, watch_id: 1n });
    expect(await create({ key: bytes('a') })).toMatchObject(canceled);
    await putKey('a');
    expect(await next()).toMatchObject({ watch_id: 0n, events: [{ kv: { mod_revision: 2 } }] });

    stream.send({ cancel_request: { watch_id: 0n } });
    await next();
    expect(await create({ key: bytes('a') })).toMatchObject({ created: true, canceled: false });
  });

  it('waits for memory for a large event, misses nothing, and then frees the memory', async () => {
    const { responses } = memory;
    const other = responses.open({});
    await other.reserve(2 ** 20);
    responses.setLimit(1);
    await create({ key: bytes('a') });
    await putKey('a', 'x'.repeat(200_000));
    await until(() => responses.queuedCount === 1);
    await putKey('a');
    other.close();
    const events = [];
    while (events.length < 2) events.push(...seen(await next()));
    await putKey('a');
    expect([...events, ...seen(await next())]).toEqual(['a@2', 'a@3', 'a@4']);
    expect(responses.usedBytes).toBe(0);
  });

  it('sends all events of one revision in one response', async () => {
    await create({ key: bytes('a'), range_end: bytes('c') });
    await client.request('etcdserverpb.KV/Txn', {
      success: ['a', 'b', 'c'].map((key) => ({ request_put: { key: bytes(key) } })),
    });
    expect(seen(await next())).toEqual(['a@2', 'b@2']);
  });

  it('fragments an oversized response if the client allows it', async () => {
    await create({ ...all, range_end: all.end, fragment: true });
    await client.request('etcdserverpb.KV/Txn', {
      success: ['a', 'b', 'c'].map((key) => ({
        request_put: { key: bytes(key), value: Buffer.alloc(300) },
      })),
    });
    const parts = [await next(), await next()];
    expect(parts.map((part) => part.fragment)).toEqual([true, false]);
    expect(parts.flatMap(seen)).toEqual(['a@2', 'b@2', 'c@2']);
  });

  it('applies filters and includes prev_kv if requested', async () => {
    await create({ key: bytes('a'), filters: [1], prev_kv: true });
    await create({ key: bytes('a'), filters: [0] });
    await putKey('a', 'old');
    expect((await next()).watch_id).toBe(0n);
    await client.request('etcdserverpb.KV/DeleteRange', { key: bytes('a') });
    const deleted = await next();
    expect(deleted).toMatchObject({ watch_id: 1n, events: [{ type: 1 }] });
    expect(deleted.events[0]!.prev_kv).toBeUndefined();
    await putKey('a', 'new');
    await putKey('a', 'newer');
    expect((await next()).events[0]!.prev_kv).toBeUndefined();
    expect(text((await next()).events[0]!.prev_kv!.value)).toBe('new');
  });

  it('is canceled with compact_revision if it starts at a compacted revision', async () => {
    for (const value of ['1', '2', '3', '4']) await putKey('a', value);
    await etcd.member.store.compact(4);
    expect((await create({ key: bytes('a'), start_revision: 3 })).created).toBe(true);
    expect(await next()).toMatchObject({
      header: { revision: 0 },
      watch_id: 0n,
      canceled: true,
      compact_revision: 4,
      cancel_reason: '',
    });
    await create({ key: bytes('a'), start_revision: 4 });
    expect(seen(await next())).toEqual(['a@4', 'a@5']);
  });

  it('can start at a future revision', async () => {
    await create({ key: bytes('a'), start_revision: 4 });
    for (const value of ['1', '2', '3', '4']) await putKey('a', value);
    expect(seen(await next())[0]).toBe('a@4');
  });

  it.each([
    [{ key: bytes('b'), range_end: bytes('a') }, 'mvcc: watcher range is empty'],
    [
      { key: bytes('a'), start_revision: -1 },
      'etcdserver: mvcc: required revision has been compacted',
    ],
    [{ key: bytes('a'), watch_id: 7n }, 'mvcc: duplicate watch ID provided on the WatchStream'],
  ])('is rejected if the request is invalid: %j', async (request, cancel_reason) => {
    expect((await create({ key: bytes('z'), watch_id: 7n })).watch_id).toBe(7n);
    expect(await create(request)).toMatchObject({
      watch_id: -1n,
      created: true,
      canceled: true,
      cancel_reason,
    });
  });

  it('continues after a half-close and ends when it is canceled', async () => {
    await create({ key: bytes('a') });
    await create({ key: bytes('b'), watch_id: -9n });
    stream.send({ cancel_request: { watch_id: 0n } });
    expect(await next()).toMatchObject({ watch_id: 0n, canceled: true });
    stream.send({ cancel_request: { watch_id: 55n } });
    stream.send({});
    stream.halfClose();
    await putKey('a');
    await putKey('b');
    expect(await next()).toMatchObject({ watch_id: -9n, events: [{ kv: { mod_revision: 3 } }] });
  });
});

describe('progress', () => {
  it('is sent on request, after all earlier events', async () => {
    await create({ key: bytes('a') });
    for (let i = 0; i < 20; i++) await putKey('a', String(i));
    stream.send({ progress_request: {} });
    const revisions: number[] = [];
    for (let message = await next(); ; message = await next()) {
      if (message.watch_id === -1n) {
        expect(message).toMatchObject({ header: { revision: 21 }, events: [] });
        break;
      }
      for (const { kv } of message.events) revisions.push(kv!.mod_revision);
    }
    expect(revisions).toHaveLength(20);
  });

  it('is not sent while a watch starts at a future revision, or without a watch', async () => {
    stream.send({ progress_request: {} });
    await create({ key: bytes('a'), start_revision: 3 });
    stream.send({ progress_request: {} });
    await putKey('a');
    stream.send({ progress_request: {} });
    await putKey('a');
    expect(seen(await next())).toEqual(['a@3']);
    stream.send({ progress_request: {} });
    expect(await next()).toMatchObject({ watch_id: -1n, header: { revision: 3 } });
  });

  it('is sent periodically to an idle watch with progress_notify', async () => {
    await create({ key: bytes('quiet'), progress_notify: true });
    await create({ key: bytes('a') });
    clock.advance(1100);
    clock.advance(1100);
    expect(await next()).toMatchObject({ watch_id: 0n, header: { revision: 1 }, events: [] });
  });
});

describe('a stream', () => {
  it('gets the same events as other streams, with its own watch ID', async () => {
    const streams = Array.from({ length: 20 }, () => client.stream('etcdserverpb.Watch/Watch'));
    for (const [index, each] of streams.entries()) {
      each.send({ create_request: { key: bytes('a'), watch_id: BigInt(index) } });
      await each.next();
    }
    await putKey('a', 'x');
    for (const [index, each] of streams.entries())
      expect(await each.next()).toMatchObject({
        watch_id: BigInt(index),
        events: [{ type: 0, kv: { mod_revision: 2 } }],
      });
  });

  it('cancels its watches when it closes', async () => {
    await create({ key: bytes('a') });
    await create({ key: bytes('b') });
    expect(etcd.server.metrics.watches).toBe(2);
    await stream.cancel();
    while (etcd.server.metrics.watchStreams > 0) await new Promise(setImmediate);
    expect(etcd.server.metrics.watches).toBe(0);
  });

  it('ends with Unavailable when the server stops', async () => {
    await create({ key: bytes('a') });
    await etcd.server.close();
    expect(await stream.next()).toBeUndefined();
    expect(stream.failure).toEqual({ code: 14, details: 'etcdserver: server stopped' });
  });
});
