import { memoryBackend } from '../../../../store/backend/backend.ts';
import { RangeCountCache } from '../../../../store/state/mvcc/range-count-cache.ts';
import { between, bytes, putOp, rangeOp } from '../../../contracts/operations.ts';
import { apply, command, openMachine } from '../machines.ts';

describe('RangeCountCache', () => {
  const firstPage = between('a', 'z');

  it('answers only for the next page of the same range at the same revision', () => {
    const cache = new RangeCountCache();
    cache.remember(firstPage, 5, bytes('b'), 2_000);
    cache.remember({ key: bytes('a') }, 5, bytes('b'), 3_000);
    expect(cache.find(between('b\0', 'z'), 5)).toBe(2_000);
    expect(cache.find(between('b\0', 'z'), 6)).toBeUndefined();
    for (const other of [
      between('b', 'z'),
      between('b\0', 'y'),
      between('b', '\0z'),
      { key: bytes('b\0') },
    ])
      expect(cache.find(other, 5)).toBeUndefined();
  });

  it.each([
    [1_000, 999, 1_000],
    [999, 999, undefined],
    [1_000, 1_000, undefined],
  ])('keeps a count of %i after a key of %i bytes as %s', (count, length, expected) => {
    const [cache, last] = [new RangeCountCache(), 'b'.repeat(length)];
    cache.remember(firstPage, 5, bytes(last), count);
    expect(cache.find(between(`${last}\0`, 'z'), 5)).toBe(expected);
  });

  it('keeps the latest 1,000 counts', () => {
    const cache = new RangeCountCache();
    for (let revision = 0; revision <= 1_000; revision++)
      cache.remember(firstPage, revision, bytes('b'), 2_000);
    expect([0, 1].map((revision) => cache.find(between('b\0', 'z'), revision))).toEqual([
      undefined,
      2_000,
    ]);
  });

  it('lets the next page at the current revision finish in one slice', () => {
    const machine = openMachine(memoryBackend(), { sliceBudget: 100 });
    apply(machine, command(...Array.from({ length: 1_001 }, (_, i) => putOp(`k${i}`))));
    machine.reader.range({ ...firstPage, limit: 1 });
    const nextPage = command(rangeOp('k0\0', { end: bytes('z'), limit: 1 }));
    expect(machine.applySteps(2, 1, [nextPage]).next()).toMatchObject({
      done: true,
      value: [{ result: { responses: [{ count: 1_000, more: true }] } }],
    });
  });

  it('is not used for a revision that a transaction is still writing', () => {
    const machine = openMachine(memoryBackend());
    const puts = Array.from({ length: 1_001 }, (_, i) => putOp(`k${i}`));
    apply(machine, command(...puts, rangeOp('a', { ...firstPage, limit: 1 }), putOp('last')));
    expect(machine.reader.range({ ...between('k0\0', 'z'), limit: 1 }).count).toBe(1_001);
  });
});
