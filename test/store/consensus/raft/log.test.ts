// Compares ReplicatedLog with a plain array, wherever the saved part ends, and overwrites entries
// while their saves are in progress.
import { ReplicatedLog } from '../../../../store/consensus/raft/log.ts';
import type { Entry } from '../../../../store/consensus/raft/message.ts';
import { MemoryDisk } from '../../../../console/lab/member.ts';
import { change, changeEntry, entry, threeVoters } from './scripted-member.ts';

const entries = [entry(2, 2, 32), entry(3, 2, 96), entry(4, 4), entry(5, 4), entry(6, 5, 32)];
const indexes = [2, 3, 4, 5, 6, 7];
const snapshotAt = (index: number) => ({ index, term: 7, membership: threeVoters });

function openLog(savedCount: number, all: readonly Entry[] = entries): ReplicatedLog {
  const disk = new MemoryDisk(threeVoters);
  disk.write({ entries: all.slice(0, savedCount) }, new Map());
  const log = new ReplicatedLog(disk, 1, 1);
  log.accept(all);
  return log;
}

describe.each([0, 1, 2, 3, 5])('a log with %i of 5 entries saved', (savedCount) => {
  it('returns the longest prefix of a range that fits the limit, and at least one entry', () => {
    const log = openLog(savedCount);
    const queries = indexes.flatMap((from) =>
      indexes.flatMap((to) =>
        [0, 64, 96, 160, 192, 224, Infinity].map((maxBytes) => ({ from, to, maxBytes })),
      ),
    );
    const format = (found: readonly Entry[]) => found.map(({ index }) => index).join();
    const wrong = queries.filter(({ from, to, maxBytes }) => {
      let bytes = 0;
      const expected = entries
        .filter(({ index }) => index >= from && index < to)
        .filter(({ data }, at) => (bytes += data.length + 32) <= maxBytes || at === 0);
      return format(log.entries(from, to, maxBytes)) !== format(expected);
    });
    expect(wrong).toEqual([]);
  });

  it('knows the terms from the snapshot to its end, and finds where each ends', () => {
    const log = openLog(savedCount);
    expect([0, 1, ...indexes].map((index) => log.term(index))).toEqual([
      undefined,
      1,
      2,
      2,
      4,
      4,
      5,
      undefined,
    ]);
    expect([0, 1, 2, 3, 4, 5].map((term) => log.findLastWithTermAtMost(term, 1, 6))).toEqual([
      undefined,
      1,
      3,
      3,
      5,
      6,
    ]);
    expect(log.findLastWithTermAtMost(9, 3, 2)).toBeUndefined();
  });

  it('does not count an entry as saved by the save of the entry that it replaced', () => {
    for (const index of indexes) {
      const log = openLog(savedCount);
      log.takeUnsaved();
      log.accept([entry(index, 7)]);
      expect(log.stableIndex).toBe(Math.min(1 + savedCount, index - 1));
      expect(log.takeUnsaved().entries).toEqual([entry(index, 7)]);
      log.saveFinished();
      expect([log.stableIndex, log.lastIndex, log.lastTerm]).toEqual([index - 1, index, 7]);
      log.saveFinished();
      expect([log.stableIndex, log.hasUnsaved]).toEqual([index, false]);
    }
  });

  it('is replaced by the latest snapshot, whichever saves are in progress', () => {
    const log = openLog(savedCount);
    log.takeUnsaved();
    for (const index of [3, 4]) {
      log.restore(snapshotAt(index));
      expect(log.takeUnsaved()).toEqual({ entries: [], snapshot: snapshotAt(index) });
    }
    log.append(entry(5, 8));
    expect(log.takeUnsaved()).toEqual({ entries: [entry(5, 8)] });
    log.saveFinished();
    log.saveFinished();
    expect(log).toMatchObject({
      hasUnsavedSnapshot: true,
      firstIndex: 5,
      stableIndex: 4,
      lastIndex: 5,
    });
    expect([3, 4, 5].map((index) => log.term(index))).toEqual([undefined, 7, 8]);
    log.saveFinished();
    expect(log).toMatchObject({ hasUnsavedSnapshot: false, stableIndex: 4 });
  });
});

describe('ReplicatedLog', () => {
  it('only advances its commit index', () => {
    const log = openLog(5);
    expect([3, 3, 2].map((index) => log.commitTo(index))).toEqual([true, false, false]);
    expect(log.commit).toBe(3);
  });

  it('finds a membership change behind large entries, from its commit until it is applied', () => {
    const log = openLog(4, [
      entry(2, 2, 1 << 20),
      entry(3, 2),
      changeEntry(4, 2, change('remove', 3n)),
      entry(5, 2),
    ]);
    log.commitTo(3);
    expect(log.hasUnappliedConfChange()).toBe(false);
    log.commitTo(4);
    expect(log.hasUnappliedConfChange()).toBe(true);
    log.takeApplicable(Infinity);
    log.commitTo(5);
    expect(log.hasUnappliedConfChange()).toBe(false);
  });

  it.each<[string, (log: ReplicatedLog) => unknown]>([
    [
      'a log has no gaps',
      (log) => {
        log.append(entry(8, 5));
      },
    ],
    [
      'a committed entry is never overwritten',
      (log) => {
        log.accept([entry(3, 7)]);
      },
    ],
    [
      'a snapshot must be ahead',
      (log) => {
        log.restore(snapshotAt(3));
      },
    ],
    [
      'only an emitted save',
      (log) => {
        log.saveFinished();
      },
    ],
    ['the term at index 0 must be known', (log) => log.findLastWithTermAtMost(1, 0, 3)],
    ['must still be stored', () => new ReplicatedLog(new MemoryDisk(threeVoters), 1, 0)],
    ['must not be lost', () => new ReplicatedLog(new MemoryDisk(threeVoters), 2, 1)],
    ['entry 7 of this member, whose log ends at 6', (log) => log.commitTo(7)],
    [
      'entry 3 of term 7, where one of term 2',
      (log) => {
        log.checkCommitted(3, 7);
      },
    ],
  ])('aborts with "%s"', (message, violate) => {
    const log = openLog(5);
    log.commitTo(3);
    expect(() => violate(log)).toThrow(message);
  });
});
