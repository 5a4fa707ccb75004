import { expect, it } from '@jest/globals';
import { SlowSyncReporter } from '../../../store/member/notices.js';
import { SteppedClock } from '../../support/clocks/stepped-clock.js';

it('a slow fsync is reported with its duration, at most once a minute', async () => {
  const clock = new SteppedClock();
  const notices = [];
  const reporter = new SlowSyncReporter(clock, (...notice) => notices.push(notice));
  const sync = (ms) => reporter.measure(() => clock.settle(ms));
  for (const ms of [499, 700, 800, 900]) await sync(ms);
  clock.advance(60_000);
  for (const ms of [10, 1_200]) await sync(ms);
  expect(notices).toEqual([
    ['slow fdatasync', { tookMs: '700', count: '1' }],
    ['slow fdatasync', { tookMs: '1200', count: '3' }],
  ]);
});
