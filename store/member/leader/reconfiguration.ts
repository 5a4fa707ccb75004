// When members may come, go and vote (etcd's --strict-reconfig-check): a change must never cost the cluster its quorum. Each change is judged
// by the voters that there will be: enough of them must have started, and enough of them must be up.
import { StoreError, type StoreErrorCode } from '../../errors.js';
import type { MemberInfo } from '../../member-api.js';

/** As the leader, who asks, sees it. */
export interface Health {
  readonly self: bigint;
  /** Undefined: messages do not reach it. */
  readonly connectedForMs: (id: bigint) => number | undefined;
}

/** How far a learner's log is, and the leader's: indexes of the log. */
export interface LogMatch {
  readonly learner: number;
  readonly leader: number;
}

type Test = (member: MemberInfo) => boolean;

/** A connection that holds for so long is more than an attempt. */
const healthySinceMs = 5_000;

/** It has told its name, which it does as soon as it runs. */
const hasStarted: Test = ({ name }) => name !== '';

const isUp =
  ({ self, connectedForMs }: Health): Test =>
  ({ id }) =>
    id === self || (connectedForMs(id) ?? 0) >= healthySinceMs;

const votersAmong = (members: readonly MemberInfo[]): readonly MemberInfo[] =>
  members.filter(({ isLearner }) => !isLearner);

/** Refuses unless more than half of `total` are members that pass the test. */
function demandQuorum(
  voters: readonly MemberInfo[],
  test: Test,
  total: number,
  refusal: StoreErrorCode,
): void {
  if (voters.filter(test).length * 2 <= total) throw new StoreError(refusal);
}

function memberOf(members: readonly MemberInfo[], id: bigint): MemberInfo {
  const member = members.find((each) => each.id === id);
  if (member === undefined) throw new StoreError('member-not-found');
  return member;
}

/** The new one is down until somebody starts it. Throws StoreError. */
export function checkAdd(members: readonly MemberInfo[], isLearner: boolean, health: Health): void {
  const voters = votersAmong(members);
  const total = voters.length + 1;
  if (isLearner && voters.length < members.length) throw new StoreError('too-many-learners');
  // There is no way from one member to three but by way of two.
  const isAlone = voters.length === 1;
  if (!isLearner && !(isAlone && voters.every(hasStarted)))
    demandQuorum(voters, hasStarted, total, 'not-enough-started');
  if (!isAlone) demandQuorum(voters, isUp(health), total, 'unhealthy');
}

/** Learners may always go, and who is down already takes nobody's vote away. Throws StoreError. */
export function checkRemove(members: readonly MemberInfo[], id: bigint, health: Health): void {
  if (memberOf(members, id).isLearner) return;
  const rest = votersAmong(members).filter((voter) => voter.id !== id);
  demandQuorum(rest, hasStarted, rest.length, 'not-enough-started');
  if (id === health.self || health.connectedForMs(id) !== undefined)
    demandQuorum(rest, isUp(health), rest.length, 'unhealthy');
}

/** `match`: undefined where the leader has not heard of the learner's log. Throws StoreError. */
export function checkPromote(
  members: readonly MemberInfo[],
  id: bigint,
  match: LogMatch | undefined,
): void {
  const learner = memberOf(members, id);
  if (!learner.isLearner) throw new StoreError('member-not-learner');
  if (match === undefined || match.learner * 10 < match.leader * 9)
    throw new StoreError('learner-not-ready');
  const voters = [...votersAmong(members), learner];
  demandQuorum(voters, hasStarted, voters.length, 'not-enough-started');
}
