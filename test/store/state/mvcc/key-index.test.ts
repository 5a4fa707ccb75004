import { sortedMap } from '../../../../store/backend/sorted-map.ts';
import { KeyIndex } from '../../../../store/state/mvcc/key-index.ts';

/** Returns an index of one key. In its history, a negative number is the revision of a delete. */
function indexOf(history: readonly number[]): KeyIndex {
  const index = new KeyIndex();
  for (const [sub, revision] of history.entries()) {
    const record = {
      main: Math.abs(revision),
      sub,
      create: 2,
      version: Number(revision > 0),
      lease: 0n,
      bytes: 1,
    };
    index.add('k', record, index.get('k'));
  }
  return index;
}

describe('KeyIndex', () => {
  it.each([
    [256, 1_024, 256],
    [257, 3, 2 * 257],
    [1, 1_025, 2],
  ])(
    'looks up %i keys of %i bytes twice with %i searches of the tree',
    (count, length, searches) => {
      const index = new KeyIndex();
      const keys = Array.from({ length: count }, (_, i) => `${i}`.padEnd(length));
      const search = jest.spyOn(Object.getPrototypeOf(sortedMap()) as Map<string, unknown>, 'get');
      for (const key of [...keys, ...keys]) index.get(key);
      const calls = search.mock.calls.length;
      search.mockRestore();
      expect(calls).toBe(searches);
    },
  );

  it.each([
    [[2, 4], 1, 0],
    [[2, 4], 3, 0],
    [[2, 4], 4, 1],
    [[2, 4], 5, 1],
    [[2, -4], 4, 1],
    [[2, -4], 5, 2],
    [[2, 3, -4], 5, 3],
    [[2, -4, 6], 5, 2],
    [[2, 4, -4], 4, 1],
  ])(
    'compacts %j at %i by its oldest %i records, in batches of any size',
    (history, revision, count) => {
      for (const limit of [1, 2, 9]) {
        const index = indexOf(history);
        expect(index.get('k')?.sub).toBe(history.length - 1);
        const batches = [1, 2, 3, 4].map(() => index.compactKey('k', revision, limit));
        expect(batches[0]).toHaveLength(Math.min(limit, count));
        expect(batches.flat().map(({ main }) => main)).toEqual(
          history.slice(0, count).map(Math.abs),
        );
        expect(index.get('k') === undefined).toBe(count === history.length);
        expect(index.liveCount).toBe(Number(history.at(-1)! > 0));
      }
    },
  );
});
