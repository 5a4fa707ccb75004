import { ExpiringMap } from '../../../../apiserver/storage/cache/expiring-map.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

it('ExpiringMap drops each key a fixed time after it was last set, with one timer', () => {
  const clock = new SteppedClock(1000);
  const map = new ExpiringMap(clock, new Memory(), 10);
  for (const key of 'abca') {
    map.set(key, key);
    clock.advance(2);
  }
  for (const [ms, keys] of [
    [3, 'bca'],
    [1, 'ca'],
    [2, 'a'],
    [2, ''],
  ]) {
    expect(clock.timerCount).toBe(1);
    clock.advance(ms);
    expect([[...map.values()].join(''), map.size]).toEqual([keys, keys.length]);
  }
  expect(clock.timerCount).toBe(0);
});

it.each([
  ['cleared', (map) => map.clear(), 0],
  ['reclaimed', (_, memory) => memory.reclaim(), 1],
])('ExpiringMap is empty and usable after it was %s', (_, empty, timerCount) => {
  const clock = new SteppedClock();
  const memory = new Memory();
  const map = new ExpiringMap(clock, memory, 10);
  map.set('a', 1);
  empty(map, memory);
  map.deleteOldest();
  expect([map.get('a'), map.size, [...map.values()], clock.timerCount]).toEqual([
    undefined,
    0,
    [],
    timerCount,
  ]);
  clock.advance(10);
  map.set('b', 1);
  clock.advance(10);
  expect(map.size).toBe(0);
});
