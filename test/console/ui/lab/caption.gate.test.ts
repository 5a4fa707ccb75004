import { expect, it } from '@jest/globals';
import { captionOf } from '../../../../console/ui/lab/caption.js';
import { labAt } from '../../lab/positions.js';

it('a pre-candidate with one granted pre-vote is said to need more', () => {
  expect(captionOf(labAt('5', 0, 'wait', 'deliver ->2', 'deliver ->1')).text).toBe(
    'S1 starts an election only when 3 members, including itself, would vote for it.',
  );
});

it.each([
  [['restart 3'], 'S2 leads, and its regular heartbeats restart the timers of its followers.'],
  [['restart 3', 'separate 3'], 'S3 gets no heartbeats, so its timer runs down.'],
])('a member of an earlier term gets heartbeats unless it is cut off: %j', (commands, text) => {
  const missedTerm = ['timeout 1', 'stabilize', 'crash 3', 'timeout 2', 'stabilize'];
  expect(captionOf(labAt('3', 0, ...missedTerm, ...commands, 'tick')).text).toBe(text);
});
