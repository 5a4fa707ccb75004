import { BookmarkSchedule } from '../../../../apiserver/storage/cache/bookmark-schedule.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

it('serves the recipients of one second with one timer, which ends with the last of them', () => {
  const clock = new SteppedClock();
  const schedule = new BookmarkSchedule(clock);
  const served = [];
  const add = (name, delayMs) => {
    const recipient = { onBookmarkDue: () => served.push(`${name} at ${clock.now()}`) };
    const second = schedule.secondAfter(delayMs);
    schedule.add(second, recipient);
    return () => schedule.delete(second, recipient);
  };
  add('a', 1000);
  add('b', 1);
  add('c', 500)();
  const deleteLater = add('d', 1001);
  expect(clock.timerCount).toBe(2);
  deleteLater();
  expect(clock.timerCount).toBe(1);
  clock.advanceTo(5000);
  expect(served).toEqual(['a at 1000', 'b at 1000']);
});
