import { AutoCompaction } from '../../../../store/member/leader/auto-compaction.ts';
import { parseRevisionKey } from '../../../../store/state/mvcc/revision.ts';
import { memoryBackend, type Backend } from '../../../../store/backend/backend.ts';
import { deleteOp, plainRange, putOp } from '../../../contracts/operations.ts';
import {
  apply,
  command,
  contents,
  finishCompaction,
  openMachine,
  recordCommits,
  withLmdb,
} from '../machines.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

const revisionsIn = (backend: Backend): string[] =>
  [...backend.scan('key')].map(({ key }) => {
    const { main, sub, tombstone } = parseRevisionKey(key);
    return `${main}.${sub}${tombstone ? 't' : ''}`;
  });

describe('compaction', () => {
  it.each([
    { keysPerBatch: 2, revisionsPerBatch: 99, isResumed: false },
    { keysPerBatch: 99, revisionsPerBatch: 2, isResumed: false },
    { keysPerBatch: 2, revisionsPerBatch: 99, isResumed: true },
  ])('goes from the lowest key to the highest at the pace %j', async ({ isResumed, ...pace }) => {
    const [backend, clock] = [memoryBackend(), new SteppedClock()];
    const open = () =>
      openMachine(
        { ...recordCommits(backend).backend, close: () => Promise.resolve() },
        { clock, compaction: { ...pace, pauseMs: 10 } },
      );
    let machine = open();
    const puts = command(...Array.from('\0/Aa\xff', (key) => putOp(key)));
    // The second compaction must not start a pass beside the first.
    apply(
      machine,
      puts,
      puts,
      command(putOp('z')),
      { type: 'compact', revision: 3 },
      { type: 'compact', revision: 4 },
    );
    await clock.settle(0);
    if (isResumed) {
      await machine.close();
      expect(clock.timerCount).toBe(0);
      machine = open();
    }
    for (const remaining of [9, 7, 6]) {
      await clock.settle(10);
      await machine.flush();
      expect(revisionsIn(backend)).toHaveLength(remaining);
    }
    await finishCompaction(machine, clock);
    await machine.close();
    open();
    expect(clock.timerCount).toBe(0);
  });

  it('starts no batch if the store closes while the hash is computed', async () => {
    const clock = new SteppedClock();
    const machine = openMachine(memoryBackend(), { clock });
    apply(machine, command(putOp('a')), { type: 'compact', revision: 2 });
    await machine.close();
    await clock.settle(0);
    expect(clock.timerCount).toBe(0);
  });

  it('removes exactly the key versions that no retained revision needs', async () => {
    const clock = new SteppedClock();
    const backend = memoryBackend();
    const machine = openMachine(backend, { clock });
    apply(machine, command(putOp('old', '1'))); // 2: superseded at 6
    apply(machine, command(putOp('gone', '1'))); // 3: deleted at 4
    apply(machine, command(deleteOp('gone'))); // 4
    apply(machine, command(putOp('later', '1'))); // 5: newest at 7
    apply(machine, command(putOp('old', '2'))); // 6: newest at 7
    apply(machine, command(putOp('at', '1'))); // 7 … and deleted after
    apply(machine, command(putOp('later', '2'))); // 8
    apply(machine, command(deleteOp('at'))); // 9
    apply(machine, { type: 'compact', revision: 7 });
    await finishCompaction(machine, clock);
    await machine.flush();
    expect(revisionsIn(backend)).toEqual(['5.0', '6.0', '7.0', '8.0', '9.0t']);
  });

  it('keeps a tombstone at the compacted revision until the next compaction', async () => {
    const clock = new SteppedClock();
    const backend = memoryBackend();
    const machine = openMachine(backend, { clock });
    apply(machine, command(putOp('a', '1')), command(deleteOp('a')), command(putOp('b', '1')));
    apply(machine, { type: 'compact', revision: 3 });
    await finishCompaction(machine, clock);
    await machine.flush();
    expect(revisionsIn(backend)).toEqual(['3.0t', '4.0']);
    apply(machine, { type: 'compact', revision: 4 });
    await finishCompaction(machine, clock);
    await machine.flush();
    expect(revisionsIn(backend)).toEqual(['4.0']);
    expect(machine.status().keys).toBe(1);
  });

  it("runs in small, paced batches, even within one key's history", async () => {
    const clock = new SteppedClock();
    const backend = memoryBackend();
    const pace = { keysPerBatch: 3, revisionsPerBatch: 10, pauseMs: 10 };
    const machine = openMachine(backend, { clock, compaction: pace });
    for (let i = 0; i < 95; i++) apply(machine, command(putOp('much', `${i}`)));
    apply(machine, command(deleteOp('much')), command(putOp('a', '1')));
    apply(machine, { type: 'compact', revision: machine.revision });
    await machine.reader.hashKv(machine.revision); // Computed before the first batch.
    const sizes: number[] = [];
    for (let i = 0; i < 11; i++) {
      clock.advance(10);
      sizes.push(machine.status().sizeBytes);
    }
    expect(new Set(sizes.slice(0, 10)).size).toBe(10); // Each batch removed something.
    await machine.flush();
    expect(revisionsIn(backend)).toEqual(['98.0']);
  });

  it('accepts another compaction while one is running', async () => {
    const clock = new SteppedClock();
    const backend = memoryBackend();
    const machine = openMachine(backend, {
      clock,
      compaction: { keysPerBatch: 1, revisionsPerBatch: 1, pauseMs: 10 },
    });
    for (let i = 0; i < 30; i++) apply(machine, command(putOp(`k${i % 3}`, `${i}`)));
    apply(machine, { type: 'compact', revision: 10 });
    await machine.reader.hashKv(10); // Computed before the first batch.
    clock.advance(25);
    apply(machine, { type: 'compact', revision: 31 });
    await finishCompaction(machine, clock);
    await machine.flush();
    expect(revisionsIn(backend)).toEqual(['29.0', '30.0', '31.0']);
  });

  it('resumes after a crash at any commit without the revision regressing (#17780)', async () => {
    const clock = new SteppedClock();
    const { backend, commits } = recordCommits(memoryBackend());
    const pace = { keysPerBatch: 1, revisionsPerBatch: 2, pauseMs: 100 };
    const machine = openMachine(backend, { clock, compaction: pace });
    for (let i = 0; i < 12; i++) apply(machine, command(putOp(`k${i % 4}`, `${i}`)));
    // The newest entries are tombstones that are removed too, so only the compaction metadata
    // records the revision.
    apply(machine, command(deleteOp('k', 'l')));
    apply(
      machine,
      command(deleteOp('nothing')),
      command(putOp('end', '')),
      command(deleteOp('end')),
    );
    const { revision, appliedIndex } = machine;
    apply(machine, { type: 'compact', revision });
    for (let i = 0; i < 40; i++) await clock.settle(100);
    await machine.flush();
    const before = plainRange(contents(machine));
    const firstCommitWithAll = commits.findIndex((writes) =>
      writes.some(({ key }) => Buffer.from(key).toString() === 'scheduledCompactRev'),
    );
    expect(firstCommitWithAll).toBeGreaterThanOrEqual(0);
    for (let cut = firstCommitWithAll + 1; cut <= commits.length; cut++) {
      const rest = memoryBackend();
      for (const writes of commits.slice(0, cut)) await rest.commit(writes);
      const clockAgain = new SteppedClock();
      const again = openMachine(rest, { clock: clockAgain, compaction: pace });
      expect({ cut, applied: again.appliedIndex }).toEqual({ cut, applied: appliedIndex + 1 });
      expect(plainRange(contents(again))).toEqual(before);
      await finishCompaction(again, clockAgain);
      await again.flush();
      expect(revisionsIn(rest)).toEqual(revisionsIn(backend));
      await again.close();
    }
  });

  it('resumes on LMDB', async () => {
    await withLmdb(async (open) => {
      const machine = openMachine(await open());
      for (let i = 0; i < 20; i++) apply(machine, command(putOp('a', `${i}`)));
      apply(machine, { type: 'compact', revision: 21 });
      await machine.close(); // Before any batch has run.
      const clock = new SteppedClock();
      const backend = await open();
      const again = openMachine(backend, { clock });
      expect(() => again.reader.range({ key: Buffer.from('a'), revision: 20 })).toThrow(
        'compacted',
      );
      await finishCompaction(again, clock);
      await again.flush();
      expect(revisionsIn(backend)).toEqual(['21.0']);
      await again.close();
    });
  });

  it('preserves HashKV at this and earlier compaction revisions', async () => {
    const clock = new SteppedClock();
    const machine = openMachine(memoryBackend(), { clock });
    for (let i = 0; i < 20; i++) apply(machine, command(putOp(`k${i % 3}`, `${i}`)));
    apply(machine, command(deleteOp('k1')));
    const before = [await machine.reader.hashKv(8), await machine.reader.hashKv(22)];
    apply(machine, { type: 'compact', revision: 8 });
    // The hash is the same before and after the old versions are removed.
    expect(await machine.reader.hashKv(8)).toEqual(before[0]);
    apply(machine, { type: 'compact', revision: 22 });
    await finishCompaction(machine, clock);
    expect(await machine.reader.hashKv(8)).toEqual(before[0]);
    expect(await machine.reader.hashKv(22)).toEqual({
      ...before[1],
      hash: expect.any(Number),
      compactRevision: 8,
    });
    expect(await machine.reader.hashKv(22)).not.toEqual(await machine.reader.hashKv(0));
    await expect(machine.reader.hashKv(9)).rejects.toMatchObject({ code: 'compacted' });
  });

  it('resolves waiters when the store closes first', async () => {
    const machine = openMachine(memoryBackend());
    apply(machine, command(putOp('a', '1')), { type: 'compact', revision: 2 });
    const done = machine.compactionDone().then(() => 'resolved');
    await machine.close();
    const nextIteration = new Promise((resolve) => setImmediate(resolve, 'pending'));
    expect(await Promise.race([done, nextIteration])).toBe('resolved');
  });
});

describe('AutoCompaction', () => {
  const minute = 60_000;

  it('in revision mode retains the latest revisions and checks every five minutes', () => {
    const policy = new AutoCompaction({ mode: 'revision', retentionRevisions: 100 }, 0);
    expect(policy.checkEveryMs).toBe(5 * minute);
    expect(policy.check(0, 100)).toBeUndefined();
    expect(policy.check(5 * minute, 250)).toBe(150);
    policy.onCompacted(5 * minute, 150);
    expect(policy.check(10 * minute, 250)).toBeUndefined();
    expect(policy.check(15 * minute, 251)).toBe(151);
  });

  it('in periodic mode compacts to the revision of one retention period ago', () => {
    const policy = new AutoCompaction({ mode: 'periodic', retentionMs: 10 * minute }, 0);
    expect(policy.checkEveryMs).toBe(minute);
    const compactions: string[] = [];
    for (let at = 0; at <= 35; at++) {
      const revision = policy.check(at * minute, 100 + at);
      if (revision === undefined) continue;
      compactions.push(`${at}: ${revision}`);
      policy.onCompacted(at * minute, revision);
    }
    expect(compactions).toEqual(['10: 100', '20: 110', '30: 120']);
  });

  it('with a long retention compacts hourly after the first period', () => {
    const policy = new AutoCompaction({ mode: 'periodic', retentionMs: 180 * minute }, 0);
    const compactions: string[] = [];
    for (let at = 0; at <= 300; at += 6) {
      const revision = policy.check(at * minute, at + 1);
      if (revision === undefined) continue;
      compactions.push(`${at}: ${revision}`);
      policy.onCompacted(at * minute, revision);
    }
    expect(compactions).toEqual(['180: 1', '240: 61', '300: 121']);
  });

  it('retries a failed compaction at the next check, and skips when nothing was written', () => {
    const policy = new AutoCompaction({ mode: 'periodic', retentionMs: 10 * minute }, 0);
    for (let at = 0; at < 10; at++) policy.check(at * minute, 50);
    expect(policy.check(10 * minute, 50)).toBe(50);
    expect(policy.check(11 * minute, 50)).toBe(50);
    policy.onCompacted(11 * minute, 50);
    for (let at = 12; at < 40; at++) expect(policy.check(at * minute, 50)).toBeUndefined();
  });
});
