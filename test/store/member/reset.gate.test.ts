import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  openMember,
  StoreError,
  type Member,
  type MemberOptions,
  type WatchBatch,
} from '../../../store/index.ts';
import { all, bytes, deleteOp, putOp, range, txnOf } from '../../contracts/operations.ts';

const keyValue = (key: string, value = 'seed') => ({ key: bytes(key), value: bytes(value) });

describe('Member.reset', () => {
  const opened: Member[] = [];
  const dir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-reset-'));
  const open = async (dataDir?: string, options: Partial<MemberOptions> = {}): Promise<Member> => {
    const member = await openMember({
      ...options,
      ...(dataDir !== undefined && { dataDir }),
      onFatal: (error) => {
        throw error;
      },
    });
    opened.push(member);
    return member;
  };
  afterEach(async () => {
    await Promise.all(opened.splice(0).map((member) => member.close()));
    fs.rmSync(dir, { recursive: true, force: true });
  });

  it('replaces all keys with the seed keys, each at version 1', async () => {
    const member = await open();
    await member.store.txn(txnOf([putOp('a', '1'), putOp('b', '1')]));
    await member.store.txn(txnOf([putOp('a', '2')]));
    const revision = await member.reset([keyValue('a'), keyValue('c')]);
    const { kvs, ...rest } = await member.store.range(all);
    expect(rest).toMatchObject({ revision, count: 2 });
    expect(kvs.map(({ key, version }) => [Buffer.from(key).toString(), version])).toEqual([
      ['a', 1],
      ['c', 1],
    ]);
  });

  it('does not rewrite keys that already have the seed value', async () => {
    const member = await open();
    const { revision: before } = await member.store.txn(txnOf([putOp('a', '1'), putOp('b', '1')]));
    const revision = await member.reset([keyValue('a', '1'), keyValue('b', '2')]);
    const { kvs } = await member.store.range(all);
    expect(kvs.map(({ modRevision }) => modRevision)).toEqual([before, revision - 1]);
  });

  it('accepts a seed of any size in memory, but applies the request limit on disk', async () => {
    const kvs = Array.from({ length: 40 }, (_, i) => ({
      key: bytes(`k${i}`),
      value: Buffer.alloc(1 << 20, i),
    }));
    const member = await open();
    await member.store.txn(txnOf([putOp('a')]));
    await member.reset(kvs);
    expect((await member.store.range({ ...all, countOnly: true })).count).toBe(40);
    const durable = await open(dir);
    await expect(durable.reset(kvs)).rejects.toMatchObject({ code: 'request-too-large' });
  });

  it('restores the full capacity of a store that reached its quota', async () => {
    const member = await open(undefined, { quotaBytes: 4 << 20 });
    const fill = async (): Promise<number> => {
      for (let i = 0; ; i++) {
        const put = putOp(`k${i}`, 'v'.repeat(100_000));
        try {
          await member.store.txn(txnOf([put]));
        } catch (error) {
          if (error instanceof StoreError && error.code === 'no-space') return i;
          throw error;
        }
      }
    };
    const first = await fill();
    await member.reset([keyValue('a')]);
    expect(await member.maintenance.alarms()).toEqual([]);
    expect(await fill()).toBe(first);
  });

  it('advances the revision and compacts all earlier ones, even on an empty store', async () => {
    const member = await open();
    const first = await member.reset();
    const second = await member.reset([keyValue('a')]);
    expect(second).toBeGreaterThan(first);
    for (const revision of [first, second - 1])
      await expect(member.store.range({ ...all, revision })).rejects.toMatchObject({
        code: 'compacted',
      });
    expect((await member.store.range({ ...all, revision: second })).count).toBe(1);
    expect((await member.store.txn(txnOf([putOp('b', '1')]))).revision).toBe(second + 1);
  });

  it("sends each key's change to open watches, which continue", async () => {
    const member = await open();
    await member.store.txn(txnOf([putOp('changed', '1'), putOp('gone', '1'), putOp('kept', '1')]));
    const watch = member.store.watch(all, new AbortController().signal)[Symbol.asyncIterator]();
    const next = async (): Promise<string[]> => {
      // Safe because the watch is still open.
      const batch = (await watch.next()).value as WatchBatch;
      return batch.events.map(({ type, kv }) => `${type} ${Buffer.from(kv.key).toString()}`);
    };
    await member.reset([keyValue('changed', '2'), keyValue('kept', '1'), keyValue('new')]);
    expect(await next()).toEqual(['delete gone', 'put changed', 'put new']);
    await member.store.txn(txnOf([deleteOp('new')]));
    expect(await next()).toEqual(['delete new']);
  });

  it('cancels a watch from an earlier revision with "compacted"', async () => {
    const member = await open();
    const { revision: before } = await member.store.txn(txnOf([putOp('a', '1')]));
    const { signal } = new AbortController();
    const revision = await member.reset([keyValue('a')]);
    const late = member.store.watch({ ...all, startRevision: before + 1 }, signal);
    await expect(late[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: 'compacted' });
    const next = member.store.watch({ ...all, startRevision: revision + 1 }, signal);
    await member.store.txn(txnOf([deleteOp('a')]));
    // Safe because the watch is still open.
    const batch = (await next[Symbol.asyncIterator]().next()).value as WatchBatch;
    expect(batch.events.map(({ type }) => type)).toEqual(['delete']);
  });

  it('supports HashKV at its revision and later', async () => {
    const member = await open();
    const revision = await member.reset([keyValue('a')]);
    const { hash } = await member.maintenance.hashKv(revision);
    await member.store.txn(txnOf([putOp('b', '1')]));
    expect(await member.maintenance.hashKv(revision)).toMatchObject({ hash });
    expect((await member.maintenance.hashKv(0)).hash).not.toBe(hash);
  });

  it('revokes all leases', async () => {
    const member = await open();
    const { id } = await member.store.grantLease(60);
    await member.store.txn(txnOf([putOp('a', '1', { lease: id })]));
    await member.reset([keyValue('a')]);
    expect(await member.store.leases()).toEqual([]);
    await expect(member.store.revokeLease(id)).rejects.toMatchObject({ code: 'lease-not-found' });
    expect((await member.store.range(range('a'))).kvs[0]?.lease).toBe(0n);
  });

  it('survives a restart', async () => {
    const member = await open(dir);
    await member.store.txn(txnOf([putOp('a', '1'), putOp('b', '1')]));
    const revision = await member.reset([keyValue('b')]);
    await member.close();
    const again = await open(dir);
    const { kvs, ...rest } = await again.store.range(all);
    expect([rest.revision, kvs.length]).toEqual([revision, 1]);
    await expect(again.store.range({ ...all, revision: revision - 1 })).rejects.toMatchObject({
      code: 'compacted',
    });
  });
});
