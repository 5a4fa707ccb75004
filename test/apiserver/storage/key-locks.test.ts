import { KeyLocks, LockHandle } from '../../../apiserver/storage/key-locks.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

it('a lock passes to its waiters in order, and a handle holds only one', async () => {
  const locks = new KeyLocks();
  const [first, second, third] = [1, 2, 3].map(() => new LockHandle(locks));
  await first.acquireIfContended('a');
  expect(locks.has('a')).toBe(false);
  expect(await first.acquire('a')).toBe(false);
  const waits = [second.acquire('a'), third.acquireIfContended('a')];
  expect(await first.acquire('a')).toBe(false);
  const holders = () => [first, second, third].map((handle) => !handle.isHeldByOthers('a'));
  expect(holders()).toEqual([true, false, false]);
  await first.acquire('b');
  expect([await waits[0], holders()]).toEqual([true, [false, true, false]]);
  second.release();
  second.release();
  await waits[1];
  expect(holders()).toEqual([false, false, true]);
  third.release();
  expect([locks.has('a'), locks.has('b')]).toEqual([false, true]);
});

it('a lock has at most 10,000 waiters', () => {
  const locks = new KeyLocks();
  for (let count = 0; count <= 10_000; count++) void locks.acquire('a');
  expect(() => locks.acquire('a')).toThrow('too many concurrent writes');
});

it('a handle gives up its lock if its work waits too long for another writer', async () => {
  const [locks, clock] = [new KeyLocks(), new SteppedClock()];
  const [holder, other] = [1, 2].map(() => new LockHandle(locks));
  await holder.acquire('a');
  await holder.holdDuring(Promise.resolve(), clock, 10);
  clock.advance(10);
  expect(other.isHeldByOthers('a')).toBe(true);
  const work = holder.holdDuring(other.acquire('a'), clock, 10);
  clock.advance(10);
  expect([await work, holder.isHeldByOthers('a')]).toEqual([true, true]);
});

it('a writer with slow admission keeps its lock after a few attempts', async () => {
  const [locks, clock] = [new KeyLocks(), new SteppedClock()];
  const handle = new LockHandle(locks);
  for (const isKept of [false, false, true]) {
    await handle.acquire('a');
    const work = handle.holdDuringAdmission(Promise.resolve(), clock);
    clock.advance(600);
    await work;
    expect(locks.has('a')).toBe(isKept);
  }
});
