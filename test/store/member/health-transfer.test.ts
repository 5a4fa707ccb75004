// When a leader that cannot serve tries to transfer its leadership.
import { MemberHealth } from '../../../store/member/health.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

it('tries again at the next poll if no voter was active, and later once a transfer has started', async () => {
  const clock = new SteppedClock();
  const stop = new AbortController();
  const attemptsMs = [];
  const replica = {
    isLeader: true,
    machine: { memberAlarms: [] },
    transferToBestVoter() {
      attemptsMs.push(clock.monotonic());
      return attemptsMs.length > 1;
    },
  };
  const health = new MemberHealth(replica, { electionMs: 1_000 });
  health.hasDifferentData = true;
  const running = health.run(clock, stop.signal);
  while (clock.monotonic() < 10_000) await clock.settle(500);
  stop.abort();
  await running;
  expect(attemptsMs).toEqual([500, 1_000, 8_000]);
});
