// Computes the members' state at a point in time: role, health and time since the last heartbeat.
import { pluralize } from '../../../runtime/text/pluralize.ts';
import { peersIn, type ListedMember, type MemberState, type Time } from '../../events.ts';
import type { EventStore } from '../state/event-store.ts';
import type { MemberRecord, MemberStatus } from '../state/records.ts';
import { lastIndexAtMost, latestAt } from '../state/monotonic-series.ts';

export interface MemberView {
  readonly name: string;
  readonly state: MemberState;
  readonly role: 'leader' | 'follower' | 'candidate' | undefined;
  readonly term: number;
  /** The time since the last contact with the leader, or 0 if heartbeats are arriving. */
  readonly silenceMs: number;
  readonly electionTimeoutMs: number;
  /** The index of the last persisted entry. */
  readonly saved: number;
  /** The members to which its link is cut. */
  readonly cutPeers: readonly string[];
  readonly membership: 'voter' | 'learner' | 'removed';
  /** True from its addition to the cluster until its first start. */
  readonly isUnstarted: boolean;
  /** The number of voters in its cluster, including added ones that have no process to draw. */
  readonly voterCount: number;
}

/** Returns true if the member responds to its peers, even if its disk is slow. */
export const isResponsive = ({ state }: Pick<MemberView, 'state'>): boolean =>
  state === 'running' || state === 'slow disk';

/**
 * While there is a leader, a heartbeat delay below this fraction of the election timeout is
 * attributed to machine load and not shown.
 */
export const lateHeartbeatFraction = 0.85;

type MembershipView = Pick<MemberView, 'membership' | 'isUnstarted' | 'voterCount'>;

function membershipOf(
  { members }: EventStore,
  listed: readonly ListedMember[] | undefined,
  name: string,
): MembershipView {
  if (listed === undefined)
    return { membership: 'voter', isUnstarted: false, voterCount: members.size };
  // The console of a single server knows nothing of some peers, and must not take them for down.
  const voterCount = listed.filter(
    (each) => !each.isLearner && (members.has(each.name) || !each.hasStarted),
  ).length;
  const own = listed.find((each) => each.name === name);
  if (own === undefined) return { membership: 'removed', isUnstarted: false, voterCount };
  return {
    membership: own.isLearner ? 'learner' : 'voter',
    isUnstarted: !own.hasStarted,
    voterCount,
  };
}

/** Returns the word that replaces a member's role or state, unless it is an ordinary voter. */
export function describeMembership({
  membership,
  isUnstarted,
  state,
}: Pick<MemberView, 'membership' | 'isUnstarted' | 'state'>): string | undefined {
  if (membership === 'removed') return membership;
  if (isUnstarted && state === 'down') return 'unstarted';
  return membership === 'learner' && state === 'running' ? membership : undefined;
}

function memberAt(
  member: MemberRecord,
  at: Time,
  cutPeers: readonly string[],
): Omit<MemberView, keyof MembershipView> {
  const { name, raftStatuses, states, saved } = member;
  const stateIndex = lastIndexAtMost(states, at, (item) => item.at);
  const state = states[stateIndex]?.state ?? 'running';
  const last = latestAt(raftStatuses, at);
  // Ignore a status that the member reported before it was restarted.
  const lastDeath = states.findLast((item, n) => n <= stateIndex && item.state === 'down');
  const raftStatus = state !== 'down' && last && last.at < (lastDeath?.at ?? 0) ? undefined : last;
  const isSilent =
    raftStatus !== undefined && raftStatus.sinceHeartbeatMs > 0 && raftStatus.role !== 'leader';
  const silenceMs = isSilent ? raftStatus.sinceHeartbeatMs + Math.min(1000, at - raftStatus.at) : 0;
  return {
    name,
    state,
    silenceMs,
    cutPeers,
    role: raftStatus?.role,
    term: raftStatus?.term ?? 0,
    electionTimeoutMs: raftStatus?.electionTimeoutMs ?? 0,
    saved: saved.valueAt(at) ?? 0,
  };
}

/**
 * Returns the members with at most one leader. A partitioned leader may not know yet that it has
 * been replaced.
 */
export function membersAt(eventStore: EventStore, at: Time): readonly MemberView[] {
  const cut = latestAt(eventStore.links, at)?.cut ?? [];
  const listed = latestAt(eventStore.memberships, at)?.members;
  const all = [...eventStore.members.values()].map((member) => ({
    ...memberAt(member, at, peersIn(cut, member.name)),
    ...membershipOf(eventStore, listed, member.name),
  }));
  const hasLeader = leaderOf(all) !== undefined;
  const members = all.map((member) =>
    hasLeader && member.silenceMs < member.electionTimeoutMs * lateHeartbeatFraction
      ? { ...member, silenceMs: 0 }
      : member,
  );
  const leader = leaderOf(members)?.name ?? reportedLeader(eventStore, at);
  return members.map((member) => {
    if (member.role === 'leader' && member.name !== leader) return { ...member, role: undefined };
    // The role of a member that sends no events is inferred from the other members' reports.
    const sendsNoEvents = eventStore.members.get(member.name)?.raftStatuses.length === 0;
    if (!sendsNoEvents || leader === undefined) return member;
    return { ...member, role: member.name === leader ? 'leader' : 'follower' };
  });
}

export const statusesAt = ({ members }: EventStore, at: Time): MemberStatus[] =>
  [...members.values()].flatMap(({ raftStatuses }) => latestAt(raftStatuses, at) ?? []);

/** Returns true if any member knows at that time that the entry is committed. */
export const isCommittedAt = ({ members }: EventStore, index: number, at: Time): boolean =>
  [...members.values()].some(({ committed }) => (committed.valueAt(at) ?? 0) >= index);

/** Returns the leader that the status with the highest term names, if it sends no events. */
function reportedLeader(eventStore: EventStore, at: Time): string | undefined {
  const [status] = statusesAt(eventStore, at).sort((a, b) => b.term - a.term);
  const { leader, member, sinceHeartbeatMs = 0 } = status ?? {};
  const sendsNoEvents = eventStore.members.get(leader ?? '')?.raftStatuses.length === 0;
  return leader !== member && sinceHeartbeatMs === 0 && sendsNoEvents ? leader : undefined;
}

export const leaderOf = (members: readonly MemberView[]): MemberView | undefined =>
  members
    .filter((member) => member.role === 'leader' && isResponsive(member))
    .sort((a, b) => b.term - a.term)[0];

export const countVoters = (members: readonly MemberView[]): number => members[0]?.voterCount ?? 0;

export const isVoter = (member: MemberView | undefined): boolean => member?.membership === 'voter';

export const quorumSize = (members: number): number => Math.floor(members / 2) + 1;

/** Counts the responsive voters that have a link to this one, including itself. */
export function countReachable(members: readonly MemberView[], name: string): number {
  const responsive = members.filter(isVoter).filter(isResponsive);
  if (!responsive.some((member) => member.name === name)) return 0;
  return responsive.filter(({ cutPeers }) => !cutPeers.includes(name)).length;
}

/** Returns true if enough members respond to elect a leader and commit entries. */
export const hasQuorum = (members: readonly MemberView[]): boolean =>
  members.some(({ name }) => countReachable(members, name) >= quorumSize(countVoters(members)));

/** Returns "3 members", or "2 voters" if the picture also has a member without a vote. */
export function describeVoters(members: readonly MemberView[]): string {
  const count = countVoters(members);
  return pluralize(count, count < members.length ? 'voter' : 'member');
}

/** Returns a clause such as "1 of 3 members is up". */
export function describeAvailability(members: readonly MemberView[]): string {
  const count = Math.max(0, ...members.map(({ name }) => countReachable(members, name)));
  // A member that is cut off is up, but does not count.
  const condition = members.some(
    ({ state, cutPeers }) => state === 'cut off' || cutPeers.length > 0,
  )
    ? 'reachable'
    : 'up';
  return `${count} of ${describeVoters(members)} ${count === 1 ? 'is' : 'are'} ${condition}`;
}
