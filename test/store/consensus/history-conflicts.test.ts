import { HistoryConflicts } from '../../../store/consensus/history-conflicts.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

it.each([
  [[1, 2, 3], [2, 3], true],
  [[1, 2, 3], [2, 2], false],
  [[1, 2, 3, 4], [3, 4], false],
  [[1, 2, 3], [8, 9], false],
])('among the voters %j, conflicts with %j outnumber a member: %s', (voters, peers, expected) => {
  const conflicts = new HistoryConflicts(new SteppedClock(), 1_000);
  for (const peer of peers) conflicts.record(BigInt(peer));
  expect(conflicts.isOutnumbered(voters.map(BigInt))).toBe(expected);
});

it.each([
  [100, 2_000],
  [5_000, 10_000],
])('with an election timeout of %d ms, a conflict counts for %d ms', (electionMs, ttlMs) => {
  const clock = new SteppedClock();
  const conflicts = new HistoryConflicts(clock, electionMs);
  conflicts.record(2n);
  clock.advance(ttlMs);
  expect(conflicts.peers).toEqual([2n]);
  clock.advance(1);
  expect(conflicts.peers).toEqual([]);
});
