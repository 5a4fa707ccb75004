// Implements etcd's --strict-reconfig-check, which rejects membership changes that could lose the
// quorum. A majority of the resulting voters must have started and must be reachable.
import { StoreError, type StoreErrorCode } from '../../errors.ts';
import type { MemberInfo } from '../../member-api.ts';

/** The connectivity of the members as seen by the leader, `self`. */
export interface Health {
  readonly self: bigint;
  /** Returns undefined if the member is unreachable. */
  readonly connectedForMs: (id: bigint) => number | undefined;
}

/** The learner's match index and the leader's commit index. */
export interface LogMatch {
  readonly learner: number;
  readonly leader: number;
}

type MemberPredicate = (member: MemberInfo) => boolean;

/** A member counts as healthy once it has been connected for this long. */
export const healthySinceMs = 5_000;

/** A member publishes its name as soon as it starts. */
const hasStarted: MemberPredicate = ({ name }) => name !== '';

const isUp =
  ({ self, connectedForMs }: Health): MemberPredicate =>
  ({ id }) =>
    id === self || (connectedForMs(id) ?? 0) >= healthySinceMs;

const votersAmong = (members: readonly MemberInfo[]): readonly MemberInfo[] =>
  members.filter(({ isLearner }) => !isLearner);

/** Throws unless the voters that satisfy `predicate` are a majority of `total`. */
function requireQuorum(
  voters: readonly MemberInfo[],
  predicate: MemberPredicate,
  total: number,
  errorCode: StoreErrorCode,
): void {
  if (voters.filter(predicate).length * 2 <= total) throw new StoreError(errorCode);
}

function requireMember(members: readonly MemberInfo[], id: bigint): MemberInfo {
  const member = members.find((each) => each.id === id);
  if (member === undefined) throw new StoreError('member-not-found');
  return member;
}

/** Checks a member addition, counting the new member as not started. Throws StoreError. */
export function checkAdd(members: readonly MemberInfo[], isLearner: boolean, health: Health): void {
  const voters = votersAmong(members);
  const total = voters.length + 1;
  // A cluster may have only one learner.
  if (isLearner && voters.length < members.length) throw new StoreError('too-many-learners');
  // A single member must be able to grow to two in order to reach three.
  const isAlone = voters.length === 1;
  if (!isLearner && !(isAlone && voters.every(hasStarted)))
    requireQuorum(voters, hasStarted, total, 'not-enough-started');
  if (!isAlone) requireQuorum(voters, isUp(health), total, 'unhealthy');
}

/**
 * Checks a member removal. Removing a learner is always safe, and removing an unreachable voter
 * does not reduce availability. Throws StoreError.
 */
export function checkRemove(members: readonly MemberInfo[], id: bigint, health: Health): void {
  if (requireMember(members, id).isLearner) return;
  const rest = votersAmong(members).filter((voter) => voter.id !== id);
  requireQuorum(rest, hasStarted, rest.length, 'not-enough-started');
  if (id === health.self || health.connectedForMs(id) !== undefined)
    requireQuorum(rest, isUp(health), rest.length, 'unhealthy');
}

/**
 * Checks a learner promotion. `match` is undefined if its progress is unknown. Throws StoreError.
 */
export function checkPromote(
  members: readonly MemberInfo[],
  id: bigint,
  match: LogMatch | undefined,
): void {
  const learner = requireMember(members, id);
  if (!learner.isLearner) throw new StoreError('member-not-learner');
  // As in etcd, the learner must have at least 90% of the log.
  if (match === undefined || match.learner * 10 < match.leader * 9)
    throw new StoreError('learner-not-ready');
  const voters = [...votersAmong(members), learner];
  requireQuorum(voters, hasStarted, voters.length, 'not-enough-started');
}
