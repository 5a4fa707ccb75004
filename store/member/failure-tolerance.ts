// Counts how many more voters may fail. After any such failures, one of the remaining voters must
// be connected to a quorum, or no leader can be elected.
import type { MemberStatus } from '../cluster-operations.ts';

/** @param dependable the voters that count toward a quorum, of `voterCount` in all. */
export function computeFailureTolerance(
  dependable: readonly MemberStatus[],
  voterCount: number,
): number {
  const quorum = Math.floor(voterCount / 2) + 1;
  const isFullyConnected = dependable.every(
    (one) => countReached(one, dependable) === dependable.length,
  );
  if (isFullyConnected) return Math.max(0, dependable.length - quorum);
  const survives = (voters: readonly MemberStatus[], failures: number): boolean =>
    failures === 0
      ? voters.some((leader) => countReached(leader, voters) >= quorum)
      : voters.every((failed) =>
          survives(
            voters.filter((it) => it !== failed),
            failures - 1,
          ),
        );
  let tolerance = 0;
  while (tolerance < dependable.length - quorum && survives(dependable, tolerance + 1)) tolerance++;
  return tolerance;
}

/** Includes `member` itself. Raft needs the connections in both directions. */
const countReached = (member: MemberStatus, voters: readonly MemberStatus[]): number =>
  voters.filter(
    (other) =>
      !member.disconnectedFrom?.includes(other.id) && !other.disconnectedFrom?.includes(member.id),
  ).length;
