import type { WatchBatch } from '../../../store/kv.ts';
import { SnapshotReceiver } from '../../../store/consensus/snapshot/receiver.ts';
import { snapshotChunks, decodeSnapshotChunks } from '../../../store/consensus/snapshot/stream.ts';
import { memoryBackendStorage } from '../../../store/consensus/backend-storage.ts';
import { memoryBackend } from '../../../store/backend/backend.ts';
import { putOp } from '../../contracts/operations.ts';
import { apply, command, openMachine } from '../state/machines.ts';
import { bytes, put, TestCluster, type TestMember } from './test-cluster.ts';

let cluster: TestCluster | undefined;
afterEach(async () => {
  await cluster?.stop();
  cluster = undefined;
});

/** Retains so few entries that a lagging member needs a snapshot. */
const shortLog = { trailingEntries: 3, trailingBytes: 1 << 20, compactEveryEntries: 5 };

const writeMany = async (member: TestMember, from: number, count: number): Promise<void> => {
  for (let i = from; i < from + count; i++) await put(member, `k${i % 7}`, `${i}`);
};

/** Writes until the leader has compacted the entry after `index`. */
const writePast = async (
  c: TestCluster,
  index: number,
  write: (member: TestMember) => Promise<unknown> = (member) => put(member, 'k'),
): Promise<void> => {
  const leader = await c.leader();
  for (;;) {
    for (let i = 0; i < 10; i++) await write(leader);
    await leader.replica.machine.flush();
    await write(leader);
    if (leader.replica.logFirstIndex > index + 1) return;
  }
};

const remove = ({ replica }: TestMember): Promise<unknown> =>
  replica.propose({
    type: 'txn',
    txn: { compare: [], success: [{ type: 'delete', key: bytes('nothing') }], failure: [] },
  });

const hashes = async (c: TestCluster): Promise<Set<number>> => {
  // A write is acknowledged before every follower has applied it.
  for (const id of c.members.keys()) await c.caughtUp(id);
  const found = new Set<number>();
  for (const { replica } of c.members.values())
    found.add((await replica.machine.reader.hashKv()).hash);
  return found;
};

describe('a member that fell behind', () => {
  it('receives a snapshot, and its watches continue without gaps or duplicates', async () => {
    cluster = new TestCluster([1n, 2n, 3n], { limits: shortLog });
    const c = cluster;
    await c.startAll();
    const behind = await c.follower();
    await writeMany(await c.leader(), 0, 5);
    await c.caughtUp(behind.id);
    const stop = new AbortController();
    const query = { key: bytes('k'), end: bytes('l') };
    const synced = behind.replica.machine.watch(query, stop.signal);
    const history = behind.replica.machine.watch({ ...query, startRevision: 2 }, stop.signal);
    const seen: WatchBatch[] = [];
    const following = (async () => {
      for await (const batch of synced) seen.push(batch);
    })();
    // Partitioned but running, so its watches stay open.
    behind.network.isCut = true;
    await writePast(c, behind.replica.appliedIndex);
    const before = behind.replica.machine.revision;
    behind.network.isCut = false;
    await c.caughtUp(behind.id);
    await writeMany(await c.leader(), 0, 5);
    await c.caughtUp(behind.id);
    const { revision } = behind.replica.machine;
    expect(revision).toBeGreaterThan(before + 10);
    await c.until(() => seen.at(-1)?.revision === revision);
    expect(seen.map((batch) => batch.revision)).toEqual(
      Array.from({ length: revision - before }, (_, i) => before + 1 + i),
    );
    const fromStart: number[] = [];
    while (fromStart.at(-1) !== revision) fromStart.push((await history.next()).value!.revision);
    expect(fromStart).toEqual(Array.from({ length: revision - 1 }, (_, i) => 2 + i));
    expect((await hashes(c)).size).toBe(1);
    stop.abort();
    await following;
  });

  it('restores leases and alarms from the snapshot', async () => {
    cluster = new TestCluster([1n, 2n, 3n], { limits: shortLog });
    const c = cluster;
    await c.startAll();
    const { id } = await c.follower();
    await c.kill(id);
    const leader = await c.leader();
    await leader.replica.propose({ type: 'lease-grant', id: 77n, ttlSeconds: 900 });
    await leader.replica.propose({
      type: 'alarm',
      action: 'activate',
      alarm: 'nospace',
      member: 3n,
    });
    await writePast(c, 30, remove);
    const back = await c.start(id);
    await c.caughtUp(id);
    expect(back.replica.machine.leases.list()).toMatchObject([{ id: 77n }]);
    expect(back.replica.machine.hasAlarm('nospace')).toBe(true);
  });
});

describe('a snapshot that the member does not need', () => {
  it("is not read, but is passed to the core so that the leader learns the member's index", async () => {
    const machine = openMachine(memoryBackend());
    for (let i = 0; i < 5; i++) apply(machine, command(putOp('k')));
    const storage = memoryBackendStorage();
    let isWoken = false;
    const wake = (): void => {
      isWoken = true;
    };
    const receiver = new SnapshotReceiver(storage, machine, wake);
    const snapshot = { index: 1, term: 1, membership: { voters: [1n, 2n], learners: [] } };
    const message = { type: 'snapshot', from: 2n, to: 1n, term: 1, snapshot } as const;
    const received = receiver.receive(message, snapshotChunks(memoryBackend().view(), 1_000));
    const arrival = receiver.take();
    expect([isWoken, arrival?.message]).toEqual([true, message]);
    receiver.reject(arrival!);
    await expect(received).rejects.toThrow('not needed');
  });
});

describe('the snapshot stream', () => {
  const chunksOf = async (): Promise<Uint8Array[]> => {
    const backend = memoryBackend();
    await backend.commit([
      { bucket: 'key', key: bytes('a'), value: bytes('1'.repeat(100)) },
      { bucket: 'key', key: bytes('b'), value: bytes('2'.repeat(100)) },
      { bucket: 'meta', key: bytes('c'), value: bytes('') },
    ]);
    const chunks: Uint8Array[] = [];
    for await (const chunk of snapshotChunks(backend.view(), 50)) chunks.push(chunk);
    return chunks;
  };
  const entriesOf = async (chunks: readonly Uint8Array[]): Promise<string[]> => {
    const entries: string[] = [];

    const stream = async function* (): AsyncGenerator<Uint8Array> {
      yield* chunks;
    };
    for await (const page of decodeSnapshotChunks(stream()))
      for (const { bucket, key } of page) entries.push(`${bucket} ${Buffer.from(key).toString()}`);
    return entries;
  };

  it('round-trips the entries of every bucket', async () => {
    const chunks = await chunksOf();
    expect(chunks).toHaveLength(4);
    expect(await entriesOf(chunks)).toEqual(['key a', 'key b', 'meta c']);
  });

  it('is rejected if data is missing, corrupted or appended', async () => {
    const chunks = await chunksOf();
    await expect(entriesOf(chunks.slice(0, -1))).rejects.toThrow(/truncated/);
    await expect(entriesOf([...chunks.slice(1)])).rejects.toThrow(/wrong number of entries/);
    await expect(entriesOf([...chunks, chunks[0]!])).rejects.toThrow(/after its trailer/);
    const flipped = chunks.map((chunk) => Uint8Array.from(chunk));
    flipped[0]![50]! ^= 1;
    await expect(entriesOf(flipped)).rejects.toThrow(/checksum/);
  });
});
