import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openMember, type Member, type MemberOptions } from '../../store/index.ts';
import { SteppedClock } from '../support/clocks/stepped-clock.ts';
import { until } from '../support/until.ts';
import { Memory } from '../../runtime/memory/memory.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);

describe('a durable member', () => {
  let dataDir: string;
  let open: Member[] = [];
  beforeEach(() => {
    dataDir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-member-'));
  });
  afterEach(async () => {
    await Promise.all(open.map((member) => member.close()));
    open = [];
    fs.rmSync(dataDir, { recursive: true, force: true });
  });

  const start = async (options: Partial<MemberOptions> = {}): Promise<Member> => {
    const member = await openMember({
      dataDir,
      onFatal: (error) => {
        throw error;
      },
      ...options,
    });
    open.push(member);
    return member;
  };
  const put = (member: Member, key: string, value = 'v'): Promise<{ revision: number }> =>
    member.store.txn({
      compare: [],
      success: [{ type: 'put', key: bytes(key), value: bytes(value) }],
      failure: [],
    });

  it('starts empty at revision 1', async () => {
    const member = await start();
    expect((await member.store.range({ key: bytes('a') })).revision).toBe(1);
    expect(await member.store.status()).toMatchObject({
      revision: 1,
      hasLeader: true,
      isLeader: true,
    });
  });

  it('has the same data and revision after a restart', async () => {
    const first = await start();
    for (let i = 0; i < 50; i++) await put(first, `key ${i}`);
    const before = await first.store.range({ key: bytes('key'), end: bytes('kez') });
    await first.close();
    const second = await start();
    expect(await second.store.range({ key: bytes('key'), end: bytes('kez') })).toEqual(before);
    expect((await put(second, 'next')).revision).toBe(before.revision + 1);
  });

  it('preserves leases and their keys across a restart', async () => {
    const first = await start();
    const lease = await first.store.grantLease(1000);
    await first.store.txn({
      compare: [],
      success: [{ type: 'put', key: bytes('leased'), value: bytes('v'), lease: lease.id }],
      failure: [],
    });
    await first.close();
    const second = await start();
    await second.store.revokeLease(lease.id);
    expect((await second.store.range({ key: bytes('leased') })).count).toBe(0);
  });

  it('rejects a data directory that another member has locked', async () => {
    await start();
    await expect(start()).rejects.toThrow(/in use by process/);
  });

  it('fails to open a backend whose WAL is missing', async () => {
    const first = await start();
    await put(first, 'a');
    await first.close();
    fs.rmSync(join(dataDir, 'member', 'wal'), { recursive: true });
    await expect(start()).rejects.toThrow(/log files are missing/);
  });

  it('takes a renamed segment for a missing one', async () => {
    const first = await start();
    await put(first, 'a');
    await first.close();
    const wal = join(dataDir, 'member', 'wal');
    const segment = fs.readdirSync(wal).find((name) => name.endsWith('.wal'));
    fs.renameSync(join(wal, segment), join(wal, 'old.wal'));
    await expect(start()).rejects.toThrow(/log files are missing/);
  });

  it('rebuilds a missing backend from a WAL that has every write', async () => {
    const first = await start();
    await put(first, 'a');
    const before = await first.store.range({ key: bytes('a') });
    await first.close();
    fs.rmSync(join(dataDir, 'member', 'snap', 'db'));
    expect(await (await start()).store.range({ key: bytes('a') })).toEqual(before);
  });

  it.each([0, 1])('repairs the zeroed meta page %d, and reports it once', async (page) => {
    const first = await start();
    await put(first, 'a');
    await first.close();
    const path = join(dataDir, 'member/snap/db');
    const file = fs.readFileSync(path);
    const pageBytes = file.readUInt32LE(48);
    fs.writeFileSync(path, file.fill(0, page * pageBytes, (page + 1) * pageBytes));
    const notices = [];
    for (let round = 0; round < 2; round++) {
      const member = await start({ onNotice: (...notice) => notices.push(notice) });
      expect(await member.store.range({ key: bytes('a') })).toMatchObject({
        count: 1,
        revision: 2,
      });
      await member.close();
    }
    expect(notices.filter(([message]) => message.includes('meta page'))).toEqual([
      ['repaired a damaged meta page of the database', { path }],
    ]);
  });

  it.each([1, 2, 3])('starts if its first start left only %d pages of zeros', async (pages) => {
    fs.mkdirSync(join(dataDir, 'member/snap'), { recursive: true });
    fs.writeFileSync(join(dataDir, 'member/snap/db'), Buffer.alloc(pages * 4096));
    expect((await put(await start(), 'a')).revision).toBe(2);
  });

  it('reports a torn frame at the end of its WAL', async () => {
    await (await start()).close();
    const path = join(dataDir, 'member/wal', fs.readdirSync(join(dataDir, 'member/wal'))[0]);
    fs.writeFileSync(path, fs.readFileSync(path).fill('x', 8192, 8704));
    const notices = [];
    await start({ onNotice: (message, fields) => notices.push([message, fields.path]) });
    expect(notices).toContainEqual([expect.stringContaining('discarded a torn'), path]);
  });

  it('assigns each concurrent write its own revision', async () => {
    const member = await start();
    const results = await Promise.all(Array.from({ length: 200 }, (_, i) => put(member, `k${i}`)));
    expect(new Set(results.map((result) => result.revision)).size).toBe(200);
  });

  it('rejects an oversized request and accepts the next one', async () => {
    const member = await start();
    await expect(put(member, 'big', 'x'.repeat(1.6 * 2 ** 20))).rejects.toMatchObject({
      code: 'request-too-large',
    });
    expect((await put(member, 'small')).revision).toBe(2);
  });

  it('raises NOSPACE at the quota, rejecting puts but not deletes until it is disarmed', async () => {
    const member = await start({ quotaBytes: 20_000 });
    const fill = async (): Promise<void> => {
      for (let i = 0; i < 100; i++) await put(member, `fill ${i}`, 'x'.repeat(1000));
    };
    await expect(fill()).rejects.toMatchObject({ code: 'no-space' });
    expect((await member.store.status()).alarms).toEqual(['nospace']);
    await expect(put(member, 'a')).rejects.toMatchObject({ code: 'no-space' });
    const deletion = { type: 'delete' as const, key: bytes('fill'), end: bytes('film') };
    const { revision } = await member.store.txn({ compare: [], success: [deletion], failure: [] });
    await member.store.compact(revision);
    const { memberId } = member.header();
    await member.maintenance.deactivateAlarm({ memberId, alarm: 'nospace' });
    expect((await member.store.status()).alarms).toEqual([]);
  });

  it('rejects puts and raises NOSPACE for as long as the heap is full', async () => {
    const memory = new Memory({ isMonitored: true });
    memory.level = 'full';
    const member = await start({ memory, autoDisarmNoSpace: false });
    await expect(put(member, 'a')).rejects.toThrow(/space exceeded: .*--max-old-space-size/);
    await until(async () => (await member.store.status()).alarms.includes('nospace'));
    memory.level = 'normal';
    await until(async () => (await member.store.status()).alarms.length === 0);
    expect((await put(member, 'a')).revision).toBe(2);
  });

  it('clears NOSPACE on the first write that fits the quota again', async () => {
    const full = await start({ quotaBytes: 20_000 });
    const fill = async (): Promise<void> => {
      for (let i = 0; i < 100; i++) await put(full, `fill ${i}`, 'x'.repeat(1000));
    };
    await expect(fill()).rejects.toMatchObject({ code: 'no-space' });
    await full.close();
    const stillFull = await start({ quotaBytes: 20_000 });
    await expect(put(stillFull, 'a')).rejects.toMatchObject({ code: 'no-space' });
    await stillFull.close();
    const enlarged = await start({ quotaBytes: 200_000 });
    expect((await enlarged.store.status()).alarms).toEqual(['nospace']);
    await put(enlarged, 'a');
    expect((await enlarged.store.status()).alarms).toEqual([]);
  });

  it('compacts automatically according to the policy', async () => {
    const clock = new SteppedClock();
    const autoCompaction = { mode: 'revision' as const, retentionRevisions: 10 };
    const starting = start({ clock, autoCompaction });
    const member = await starting;
    for (let i = 0; i < 30; i++) await put(member, 'a');
    clock.advance(5 * 60_000);
    // The compaction precedes this write in the log.
    const { revision } = await put(member, 'b');
    const old = { key: bytes('a'), revision: revision - 20 };
    await expect(member.store.range(old)).rejects.toMatchObject({ code: 'compacted' });
    expect((await member.store.range({ key: bytes('a'), revision: revision - 5 })).count).toBe(1);
  });

  it('rejects requests with "stopped" after it closes', async () => {
    const member = await start();
    await member.close();
    await expect(put(member, 'late')).rejects.toMatchObject({ code: 'stopped' });
  });
});
