import { Etcd3 } from 'etcd3';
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
const text = (data: Uint8Array | undefined): string => Buffer.from(data ?? []).toString();

async function lease(): Promise<bigint> {
  return (await client.request('etcdserverpb.Lease/LeaseGrant', { TTL: 60 })).ID;
}

async function campaign(name: string, value: string) {
  const request = { name: bytes(name), lease: await lease(), value: bytes(value) };
  const { leader } = await client.request('v3electionpb.Election/Campaign', request);
  return leader!;
}

const valueOf = async (name: string): Promise<string> => {
  const { kv } = await client.request('v3electionpb.Election/Leader', { name: bytes(name) });
  return text(kv?.value);
};

describe('Election service', () => {
  it('elects candidates in order', async () => {
    const first = await campaign('e', 'one');
    expect(text(first.key)).toBe(`e/${first.lease.toString(16)}`);
    expect(await valueOf('e')).toBe('one');
    const second = campaign('e', 'two');
    await client.request('v3electionpb.Election/Proclaim', { leader: first, value: bytes('uno') });
    expect(await valueOf('e')).toBe('uno');
    await client.request('v3electionpb.Election/Resign', { leader: first });
    const leader = await second;
    expect(await valueOf('e')).toBe('two');
    const late = { leader: first, value: bytes('late') };
    const { failure } = await client.call('v3electionpb.Election/Proclaim', late);
    expect(failure).toEqual({ code: 2, details: 'election: not leader' });
    // A second resign succeeds and does not affect the next leader.
    await client.request('v3electionpb.Election/Resign', { leader: first });
    expect(await valueOf('e')).toBe('two');
    await client.request('v3electionpb.Election/Resign', { leader });
  });

  it('reports no leader before the first campaign', async () => {
    const { failure } = await client.call('v3electionpb.Election/Leader', { name: bytes('none') });
    expect(failure).toEqual({ code: 2, details: 'election: no leader' });
  });

  it.each(['Proclaim', 'Resign'] as const)('%s requires the leader field', async (method) => {
    const { failure } = await client.call(`v3electionpb.Election/${method}`, {});
    expect(failure).toEqual({ code: 2, details: '"leader" field must be provided' });
  });

  it('fails a campaign whose lease is revoked while it waits', async () => {
    const first = await campaign('w', 'one');
    const ID = await lease();
    const request = { name: bytes('w'), lease: ID, value: bytes('two') };
    const waiting = client.call('v3electionpb.Election/Campaign', request);
    const range = { key: bytes('w/'), range_end: bytes('w0') };
    while ((await client.request('etcdserverpb.KV/Range', range)).kvs.length < 2);
    await client.request('etcdserverpb.Lease/LeaseRevoke', { ID });
    await client.request('v3electionpb.Election/Resign', { leader: first });
    expect((await waiting).failure).toEqual({ code: 2, details: 'election: not leader' });
  });

  it('keeps the lease on a proclaim without one, so revoking it ends the leadership', async () => {
    const leader = await campaign('p', 'one');
    const { lease: ID, ...withoutLease } = leader;
    const proclaimed = { leader: withoutLease, value: bytes('uno') };
    await client.request('v3electionpb.Election/Proclaim', proclaimed);
    expect(await valueOf('p')).toBe('uno');
    await client.request('etcdserverpb.Lease/LeaseRevoke', { ID });
    const { failure } = await client.call('v3electionpb.Election/Leader', { name: bytes('p') });
    expect(failure).toEqual({ code: 2, details: 'election: no leader' });
  });

  it('updates the value when the leader campaigns again', async () => {
    const ID = await lease();
    const request = { name: bytes('again'), lease: ID };
    await client.request('v3electionpb.Election/Campaign', { ...request, value: bytes('a') });
    await client.request('v3electionpb.Election/Campaign', { ...request, value: bytes('b') });
    expect(await valueOf('again')).toBe('b');
  });

  it('streams leader changes to an observer that started before the first leader', async () => {
    const stream = client.stream('v3electionpb.Election/Observe');
    stream.send({ name: bytes('o') });
    stream.halfClose();
    const first = await campaign('o', 'one');
    expect(text((await stream.next())?.kv?.value)).toBe('one');
    await client.request('v3electionpb.Election/Proclaim', { leader: first, value: bytes('uno') });
    expect(text((await stream.next())?.kv?.value)).toBe('uno');
    const second = campaign('o', 'two');
    await client.request('etcdserverpb.Lease/LeaseRevoke', { ID: first.lease });
    await second;
    expect(text((await stream.next())?.kv?.value)).toBe('two');
    await stream.cancel();
  });

  it('works with clients that implement elections with their own keys', async () => {
    const etcd3 = new Etcd3({ hosts: running.url });
    const election = etcd3.election('c', 60);
    const ours = election.campaign('theirs');
    await new Promise((resolve, reject) => {
      ours.once('elected', resolve).once('error', reject);
    });
    expect(await election.leader()).toBe('theirs');
    await ours.resign();
    etcd3.close();
  });
});
