// When a leader that cannot serve tries to transfer its leadership.
import { expect, it } from '@jest/globals';
import { MemberHealth } from '../../../store/member/health.js';

it('tries again at the next poll if no voter was active, and later once a transfer has started', async () => {
  let nowMs = 0;
  const clock = {
    monotonic: () => nowMs,
    after(delayMs, task) {
      const immediate = setImmediate(() => {
        nowMs += delayMs;
        task();
      });
      return () => clearImmediate(immediate);
    },
  };
  const stop = new AbortController();
  const attemptsMs = [];
  const replica = {
    isLeader: true,
    machine: { memberAlarms: [] },
    transferToBestVoter() {
      attemptsMs.push(nowMs);
      if (attemptsMs.length === 3) stop.abort();
      return attemptsMs.length > 1;
    },
  };
  const health = new MemberHealth(replica, { electionMs: 1_000 });
  health.hasDifferentData = true;
  await health.run(clock, stop.signal);
  expect(attemptsMs).toEqual([500, 1_000, 8_000]);
});
