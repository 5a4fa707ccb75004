import { RawClient } from '../raw-client.ts';
import { runApi, type RunningApi } from '../running-api.ts';

let running: RunningApi;
let client: RawClient;
beforeAll(async () => {
  running = await runApi();
  client = new RawClient(running.url);
});
afterAll(async () => {
  client.close();
  await running.close();
});

const bytes = (text: string): Uint8Array => Buffer.from(text);

async function lease(): Promise<bigint> {
  return (await client.request('etcdserverpb.Lease/LeaseGrant', { TTL: 60 })).ID;
}

/** Waits until there are `count` keys under a name and returns them, oldest first. */
async function waitForQueue(name: string, count: number): Promise<string[]> {
  for (;;) {
    const range = { key: bytes(`${name}/`), range_end: bytes(`${name}0`) };
    const { kvs } = await client.request('etcdserverpb.KV/Range', {
      ...range,
      sort_order: 1,
      sort_target: 2,
    });
    if (kvs.length === count) return kvs.map(({ key }) => Buffer.from(key).toString());
    await new Promise(setImmediate);
  }
}

describe('Lock service', () => {
  it('grants a lock in request order', async () => {
    const leases = [await lease(), await lease(), await lease()];
    const order: number[] = [];
    const locks = [];
    for (const [at, ID] of leases.entries()) {
      const lock = client.request('v3lockpb.Lock/Lock', { name: bytes('l'), lease: ID });
      locks.push(
        lock.then(({ key }) => {
          order.push(at);
          return key;
        }),
      );
      await waitForQueue('l', at + 1);
    }
    for (const [at, ID] of leases.entries()) {
      const key = await locks[at]!;
      expect(Buffer.from(key).toString()).toBe(`l/${ID.toString(16)}`);
      expect(order).toEqual(leases.slice(0, at + 1).map((_, index) => index));
      await client.request('v3lockpb.Lock/Unlock', { key });
    }
  });

  it('grants a lock again immediately to the same lease', async () => {
    const ID = await lease();
    const first = await client.request('v3lockpb.Lock/Lock', { name: bytes('again'), lease: ID });
    const second = await client.request('v3lockpb.Lock/Lock', { name: bytes('again'), lease: ID });
    expect(second.key).toEqual(first.key);
  });

  it('releases a lock when its lease is revoked', async () => {
    const [holder, waiter] = [await lease(), await lease()];
    await client.request('v3lockpb.Lock/Lock', { name: bytes('f'), lease: holder });
    const waiting = client.request('v3lockpb.Lock/Lock', { name: bytes('f'), lease: waiter });
    await waitForQueue('f', 2);
    await client.request('etcdserverpb.Lease/LeaseRevoke', { ID: holder });
    expect(Buffer.from((await waiting).key).toString()).toBe(`f/${waiter.toString(16)}`);
  });

  it('fails a waiter whose lease is revoked', async () => {
    const [holder, waiter] = [await lease(), await lease()];
    const { key } = await client.request('v3lockpb.Lock/Lock', { name: bytes('g'), lease: holder });
    const waiting = client.call('v3lockpb.Lock/Lock', { name: bytes('g'), lease: waiter });
    await waitForQueue('g', 2);
    await client.request('etcdserverpb.Lease/LeaseRevoke', { ID: waiter });
    await client.request('v3lockpb.Lock/Unlock', { key });
    const failure = { code: 2, details: 'mutex: session is expired' };
    expect((await waiting).failure).toEqual(failure);
  });

  it('removes a waiter from the queue when it cancels', async () => {
    const [holder, waiter] = [await lease(), await lease()];
    await client.request('v3lockpb.Lock/Lock', { name: bytes('c'), lease: holder });
    const cancelingClient = new RawClient(running.url);
    const stream = cancelingClient.stream('v3lockpb.Lock/Lock');
    stream.send({ name: bytes('c'), lease: waiter });
    stream.halfClose();
    await waitForQueue('c', 2);
    await stream.cancel();
    expect(await waitForQueue('c', 1)).toEqual([`c/${holder.toString(16)}`]);
    cancelingClient.close();
  });

  it('grants a lease if the request has none', async () => {
    const { key } = await client.request('v3lockpb.Lock/Lock', { name: bytes('n') });
    const ID = BigInt(`0x${Buffer.from(key).toString().slice(2)}`);
    const { grantedTTL } = await client.request('etcdserverpb.Lease/LeaseTimeToLive', { ID });
    expect(grantedTTL).toBe(60);
  });

  it('rejects an unknown lease', async () => {
    const { failure } = await client.call('v3lockpb.Lock/Lock', { name: bytes('x'), lease: 99n });
    expect(failure).toEqual({ code: 5, details: 'etcdserver: requested lease not found' });
  });
});
