// Pure functions that compute majority quorums over a set of voters.

import type { MemberId } from './message.ts';

export type VoteOutcome = 'won' | 'lost' | 'pending';

export function majority(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1;
}

/**
 * Returns the highest index that a majority has reached: 3 for [5, 5, 3, 2, 2]. Returns 0 if there
 * are no voters, so that an empty membership never commits anything.
 */
export function quorumIndex(
  voters: readonly MemberId[],
  reachedBy: (voter: MemberId) => number,
): number {
  const reached = voters.map(reachedBy).sort((a, b) => b - a);
  return reached[majority(voters.length) - 1] ?? 0;
}

export function countVotes(
  voters: readonly MemberId[],
  votes: ReadonlyMap<MemberId, boolean>,
): VoteOutcome {
  const needed = majority(voters.length);
  let granted = 0;
  let missing = 0;
  for (const voter of voters) {
    const vote = votes.get(voter);
    if (vote === undefined) missing++;
    else if (vote) granted++;
  }
  if (granted >= needed) return 'won';
  return granted + missing >= needed ? 'pending' : 'lost';
}
