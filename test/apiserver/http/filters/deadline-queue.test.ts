import { DeadlineQueue } from '../../../../apiserver/http/filters/deadline-queue.ts';
import { SlotArray } from '../../../../apiserver/http/filters/slot-array.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

describe('DeadlineQueue', () => {
  it('expires each deadline at its own time, with one timer for all', () => {
    const clock = new SteppedClock();
    const queue = new DeadlineQueue(100);
    const expired: string[] = [];
    for (const [atMs, name] of [
      [0, 'a'],
      [10, 'b'],
      [60, 'c'],
    ] as const) {
      clock.advanceTo(atMs);
      queue.add(clock, () => expired.push(`${name} at ${clock.now()}`));
    }
    expect(clock.timerCount).toBe(1);
    clock.advanceTo(120);
    expect(expired).toEqual(['a at 100', 'b at 110']);
    clock.advanceTo(1000);
    expect(expired).toEqual(['a at 100', 'b at 110', 'c at 160']);
    expect([queue.size, clock.timerCount]).toEqual([0, 0]);
  });

  it('skips cancelled deadlines, and ignores late or repeated cancellation', () => {
    const clock = new SteppedClock();
    const queue = new DeadlineQueue(100);
    const expired: string[] = [];
    const cancelFirst = queue.add(clock, () => expired.push('first'));
    const cancelSecond = queue.add(clock, () => expired.push('second'));
    cancelFirst();
    cancelFirst();
    clock.advanceTo(200);
    cancelSecond();
    queue.add(clock, () => expired.push('third'));
    cancelSecond();
    cancelFirst();
    clock.advanceTo(400);
    expect(expired).toEqual(['second', 'third']);
  });

  it('skips a deadline cancelled by an expiry callback and still expires later ones', () => {
    const clock = new SteppedClock();
    const queue = new DeadlineQueue(100);
    const expired: string[] = [];
    queue.add(clock, () => {
      cancel();
    });
    const cancel = queue.add(clock, () => expired.push('cancelled'));
    clock.advanceTo(100);
    queue.add(clock, () => expired.push('next'));
    clock.advanceTo(200);
    expect(expired).toEqual(['next']);
  });

  it('expires existing deadlines on time when a callback adds a new one', () => {
    const clock = new SteppedClock();
    const queue = new DeadlineQueue(100);
    const expired: string[] = [];
    const again = (): void => {
      expired.push(`again at ${clock.now()}`);
      if (clock.now() < 200) queue.add(clock, again);
    };
    queue.add(clock, again);
    clock.advanceTo(10);
    queue.add(clock, () => expired.push(`other at ${clock.now()}`));
    clock.advanceTo(300);
    expect(expired).toEqual(['again at 100', 'other at 110', 'again at 200']);
  });
});

describe('Slots', () => {
  it('reuses free slots and tracks its size', () => {
    const slots = new SlotArray<{ name: string }>();
    const first = slots.add({ name: 'a' });
    slots.add({ name: 'b' });
    slots.delete(first);
    expect(slots.add({ name: 'c' })).toBe(first);
    expect(slots.size).toBe(2);
    expect(slots.items().map(({ name }) => name)).toEqual(['c', 'b']);
  });
});
