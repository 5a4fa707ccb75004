import { memoryBackend } from '../../../../store/backend/backend.ts';
import {
  defaultRecentLimits,
  recentChangeBytes,
  RecentRevisions,
} from '../../../../store/state/mvcc/recent-revisions.ts';
import { bytes, putOp } from '../../../contracts/operations.ts';
import { apply, command, contents, openMachine } from '../machines.ts';

describe('RecentRevisions', () => {
  it.each([
    ['its count limit', { maxRevisions: 3, maxBytes: 999 }, 0, 3],
    ['its size limit', { maxRevisions: 99, maxBytes: 40 }, 0, 4],
    ['every uncommitted revision', { maxRevisions: 1, maxBytes: 1 }, 5, 5],
    ['all small revisions by default', defaultRecentLimits, 0, 20],
  ])('keeps %s', (_name, limits, commitLag, count) => {
    const recent = new RecentRevisions(10, limits);
    const added = Array.from({ length: 20 }, (_, i) => ({ revision: 11 + i, changes: [] }));
    for (const [at, { revision, changes }] of added.entries()) {
      recent.add(revision, changes, 10);
      recent.trim(revision - commitLag);
      const kept = added.filter((each) => recent.changes(each.revision) !== undefined);
      expect(kept).toEqual(added.slice(0, at + 1).slice(-count));
      expect(recent.changes(recent.first)).toBe(kept[0]?.changes);
    }
  });

  it('counts the key and the value of a change', () => {
    expect(recentChangeBytes('key', bytes('value')) - recentChangeBytes('', bytes(''))).toBe(8);
  });

  it('aborts at a gap', () => {
    expect(() => {
      new RecentRevisions(1, defaultRecentLimits).add(3, [], 0);
    }).toThrow('no gaps');
  });

  it('leaves a read to the backend only after the size limit has evicted the value', async () => {
    const backend = memoryBackend();
    const machine = openMachine(backend, { recent: { maxRevisions: 99, maxBytes: 3_000 } });
    for (const key of 'abcde') apply(machine, command(putOp(key, 'v'.repeat(1_000))));
    await machine.flush();
    const backendReads = jest.spyOn(backend, 'get');
    expect(contents(machine).count).toBe(5);
    expect(backendReads).toHaveBeenCalledTimes(3);
  });
});
