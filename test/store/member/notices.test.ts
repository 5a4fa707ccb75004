import { reportSpace, SlowSyncReporter } from '../../../store/member/notices.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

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

it('a store that is near its quota warns hourly, before its NOSPACE alarm', async () => {
  const clock = new SteppedClock();
  const notices = [];
  const options = { quotaBytes: 1000, onNotice: (message) => notices.push(message) };
  const proposer = { usedBytes: 800 };
  const machine = { hasAlarm: () => proposer.usedBytes >= 1000 };
  const stopping = new AbortController();
  void reportSpace({ options, machine, proposer, clock }, stopping.signal);
  await clock.settle(1000);
  expect(notices).toEqual([]);
  proposer.usedBytes = 801;
  await clock.settle(5000);
  expect(notices).toEqual(['store quota is near']);
  clock.advance(3_600_000);
  await clock.settle(1000);
  proposer.usedBytes = 1000;
  await clock.settle(1000);
  stopping.abort();
  expect(notices.slice(1)).toEqual(['store quota is near', 'NOSPACE alarm is active']);
});
