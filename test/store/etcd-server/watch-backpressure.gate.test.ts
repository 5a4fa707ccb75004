// Tests watches with many events and clients that read slowly or not at all.
import { methodType } from '../../../store/etcd-server/codec.ts';
import type { WatchRequest, WatchResponse } from '../../../store/etcd-server/messages.ts';
import { all, bytes, put, putOp, text, txnOf } from '../../contracts/operations.ts';
import { RawClient, type RawStream } from './raw-client.ts';
import { runApi } from './running-api.ts';
import { runEtcd, type RunningEtcd } from './running-etcd.ts';

let etcd: RunningEtcd;
let client: RawClient;
let stream: RawStream<WatchRequest, WatchResponse>;

beforeEach(async () => {
  etcd = await runEtcd();
  client = new RawClient(etcd.url);
  stream = client.stream('etcdserverpb.Watch/Watch');
});

afterEach(async () => {
  client.close();
  await etcd.close();
});

const putKey = (key: string, value: string): Promise<number> => put(etcd.member.store, key, value);

async function next(): Promise<WatchResponse> {
  const message = await stream.next();
  if (!message) throw new Error(`the stream ended: ${stream.failure?.details ?? ''}`);
  return message;
}

const seen = ({ events }: WatchResponse): string[] =>
  events.map(({ kv }) => `${text(kv!.key)}@${kv!.mod_revision}`);

describe('a revision with more events than the JavaScript argument limit', () => {
  it('is delivered completely, with or without fragments, and the watches continue', async () => {
    const keys = Array.from({ length: 130_000 }, (_, index) => `k${index}`);
    const limits = { maxTxnOps: keys.length, maxRequestBytes: 2 ** 26 };
    // The request timeout grows with the election timeout, and this transaction takes seconds.
    const big = await runApi({ ...limits, electionMs: 20_000 });
    const bigClient = new RawClient(big.url);
    try {
      const watch = bigClient.stream('etcdserverpb.Watch/Watch');
      for (const fragment of [false, true]) {
        watch.send({ create_request: { ...all, range_end: all.end, fragment } });
        await watch.next();
      }
      await big.member.store.txn(txnOf(keys.map((key) => putOp(key))));
      // The progress response must not overtake the events.
      watch.send({ progress_request: {} });
      const got: Record<string, string[]> = { 0: [], 1: [] };
      while (got['0']!.length + got['1']!.length < 2 * keys.length) {
        const { watch_id, events } = (await watch.next())!;
        for (const { kv } of events) got[String(watch_id)]!.push(text(kv!.key));
      }
      for (const seenKeys of Object.values(got))
        expect(seenKeys.every((key, index) => key === keys[index])).toBe(true);
      await put(big.member.store, 'next');
      for (let left = 2; left > 0;) {
        const response = (await watch.next())!;
        if (response.events.length === 0) continue; // Skip the progress response.
        expect(seen(response)).toEqual(['next@3']);
        left--;
      }
    } finally {
      bigClient.close();
      await big.close();
    }
  }, 120_000);
});

describe('a stream', () => {
  it('neither loses nor duplicates events for a slow client', async () => {
    stream.send({ create_request: { key: bytes('a') } });
    await next();
    stream.pause();
    const value = 'v'.repeat(4_000);
    for (let i = 0; i < 400; i++) await putKey('a', value);
    stream.resume();
    const revisions: number[] = [];
    while (revisions.length < 400)
      for (const { kv } of (await next()).events) revisions.push(kv!.mod_revision);
    expect(revisions).toEqual(Array.from({ length: 400 }, (_, index) => index + 2));
  });

  it('buffers one large response at a time for a client that does not read', async () => {
    for (let i = 0; i < 20; i++) await putKey('a', 'v'.repeat(1_100_000));
    const { metrics } = etcd.server;
    stream.pause();
    stream.send({ create_request: { key: bytes('a'), start_revision: 1 } });
    while (metrics.slowWatchStreams === 0) await new Promise(setImmediate);
    for (let turns = 0; turns < 100; turns++) await new Promise(setImmediate);
    expect(metrics.eventsSent).toBeLessThan(5);
    stream.resume();
    while (!seen(await next()).includes('a@21'));
    expect(metrics.eventsSent).toBe(20);
  });

  it('stops reading requests from a client that does not read the responses', async () => {
    stream.pause();
    const sent = 10_000;
    const invalid = { key: bytes('b'), range_end: bytes('a') };
    for (let i = 0; i < sent; i++) stream.send({ create_request: invalid });
    for (let i = 0; i < 500; i++) await client.request('etcdserverpb.Maintenance/Status', {});
    const counts = etcd.server.metrics.of(methodType('etcdserverpb.Watch/Watch'));
    expect(counts.received).toBeLessThan(sent);
    stream.resume();
    for (let i = 0; i < sent; i++) expect((await next()).canceled).toBe(true);
  });
});
