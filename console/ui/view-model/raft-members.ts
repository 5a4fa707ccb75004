// Computes the heads of the Raft view's columns: each member's role, term and log, as that member
// itself knows them.
import type { MemberRaftState, TermRun } from '../../events.ts';
import { formatDuration } from '../captions/format.ts';
import type { Flight } from '../playback/raft-steps.ts';
import { currentOf } from '../playback/schedule.ts';
import type { EventStore } from '../state/event-store.ts';
import type { EntryState, Frame, PlaybackData } from './frame.ts';
import { isResponsive, isVoter, leaderOf, membersAt, type MemberView } from './members.ts';
import { findConflict, lastIndexOf, lastTermOf, termAt } from './raft-log.ts';
import { listArrived } from './raft-rows.ts';

export interface LogCell {
  readonly index: number;
  readonly term: number;
  readonly state: EntryState;
}

export interface RaftMember extends Omit<MemberView, 'role'> {
  readonly role: MemberRaftState['role'] | undefined;
  /** The last entries of its log. */
  readonly cells: readonly LogCell[];
  /** The last index in any member's log, by which the logs are aligned. */
  readonly highestIndex: number;
  /** A short remark, such as its count of votes or of missing entries. */
  readonly note: string;
  /** The time that its disk took for the last entry, if that is known. */
  readonly diskTime: string;
}

export const maxCells = 12;

/** Without `--console=control`, a member reports its entries and its status, but no Raft state. */
function deriveState(eventStore: EventStore, member: MemberView, at: number): MemberRaftState {
  const { received, committed } = eventStore.member(member.name);
  const last = Math.max(member.saved, received.valueAt(at) ?? 0);
  const log = Array.from({ length: maxCells }, (_, n) => last - maxCells + 1 + n).flatMap(
    (index): TermRun[] => {
      const term = eventStore.column(eventStore.columnNumberOfEntry(index))?.term;
      return term === undefined ? [] : [{ first: index, last: index, term }];
    },
  );
  const { role = 'follower', term } = member;
  return {
    role,
    term,
    vote: undefined,
    leader: undefined,
    commit: committed.valueAt(at) ?? 0,
    log,
    progress: [],
  };
}

function cellsOf({ log, commit }: MemberRaftState, saved: number, conflict: number): LogCell[] {
  const stateOf = (index: number): EntryState => {
    if (index >= conflict) return 'conflicting';
    if (index <= commit) return 'committed';
    return index <= saved ? 'disk' : 'sent';
  };
  return Array.from({ length: maxCells }, (_, n) => lastIndexOf(log) - maxCells + 1 + n).flatMap(
    (index) => {
      const term = termAt(log, index);
      return term === undefined ? [] : [{ index, term, state: stateOf(index) }];
    },
  );
}

/** Counts the members from which such a reply has reached the member. */
function countReplies(
  arrived: readonly Flight[],
  member: string,
  isReply: (message: Flight['message']) => boolean,
): number {
  const replies = arrived.filter(({ to, message }) => to === member && isReply(message));
  return new Set(replies.map(({ sender }) => sender)).size;
}

/** Says how far a candidate or a leader is from a quorum. */
function describeQuorum(
  { name, saved }: MemberView,
  { role, term, log, commit }: MemberRaftState,
  arrived: readonly Flight[],
  memberCount: number,
): string {
  if (role === 'candidate') {
    const isVote = (it: Flight['message']): boolean =>
      it.type === 'vote-reply' && it.granted && it.term === term;
    return `votes: ${1 + countReplies(arrived, name, isVote)} of ${memberCount}`;
  }
  const last = lastIndexOf(log);
  if (role !== 'leader' || commit >= last) return '';
  const isAck = (it: Flight['message']): boolean =>
    it.type === 'append-reply' && !it.rejected && it.term === term && it.index >= last;
  return `entry ${last}: ${Number(saved >= last) + countReplies(arrived, name, isAck)} of ${memberCount}`;
}

function describeDiskTime(eventStore: EventStore, name: string, index: number, at: number): string {
  const addedAt = eventStore.column(eventStore.columnNumberOfEntry(index))?.at;
  const savedAt = eventStore.member(name).saved.whenReached(index) ?? Infinity;
  if (addedAt === undefined || savedAt > at) return '';
  return `on disk after ${formatDuration(Math.max(0, savedAt - addedAt))}`;
}

export function raftMembersAt(
  data: PlaybackData,
  { playbackTime, realTime }: Pick<Frame, 'playbackTime' | 'realTime'>,
): RaftMember[] {
  const { eventStore, schedule } = data;
  const members = membersAt(eventStore, realTime);
  const voters = members.filter(isVoter).map(({ name }) => name);
  const arrived = listArrived(data, playbackTime).filter(({ sender }) => voters.includes(sender));
  const known = members.map((member) => {
    const report = currentOf(schedule.raftStates.get(member.name) ?? [], playbackTime);
    // A replacement has the name of the removed member, but not its log.
    const isReplaced = eventStore.memberships.some(
      ({ at, members: listed }) =>
        at > (report?.at ?? 0) &&
        at <= realTime &&
        !listed.some(({ name }) => name === member.name),
    );
    const reported = isReplaced ? undefined : report?.state;
    const raft = reported ?? deriveState(eventStore, member, realTime);
    if (!isReplaced) return { member, reported, raft };
    // A learner reports nothing, so its log is known only from what it has acknowledged to the leader.
    const leaders = schedule.raftStates.get(leaderOf(members)?.name ?? '') ?? [];
    const { term, commit, log } = currentOf(leaders, playbackTime)?.state ?? raft;
    const acknowledged = log
      .filter(({ first }) => first <= member.saved)
      .map((run) => ({ ...run, last: Math.min(run.last, member.saved) }));
    return {
      // Its first report comes some time after its promotion.
      member: { ...member, role: member.role ?? 'follower' },
      reported,
      raft: { ...raft, term, commit, log: acknowledged },
    };
  });
  // The most up-to-date log, in the order of Raft §5.4.1.
  const [newest = []] = known
    .map(({ raft }) => raft.log)
    .sort((a, b) => lastTermOf(b) - lastTermOf(a) || lastIndexOf(b) - lastIndexOf(a));
  return known.map(({ member, reported, raft }) => {
    const conflict = findConflict(raft.log, newest);
    const missing = lastIndexOf(newest) - lastIndexOf(raft.log);
    const notes = [
      conflict !== Infinity && `entry ${conflict} conflicts`,
      reported && isResponsive(member) && describeQuorum(member, raft, arrived, member.voterCount),
      isResponsive(member) && raft.role === 'follower' && member.silenceMs > 0 && 'no heartbeat',
      missing > 0 && `${missing} behind`,
    ];
    return {
      ...member,
      role: reported?.role ?? member.role,
      term: raft.term,
      cells: cellsOf(raft, member.saved, conflict),
      highestIndex: Math.max(...known.map((it) => lastIndexOf(it.raft.log))),
      note: notes.find((note): note is string => Boolean(note)) ?? '',
      diskTime: describeDiskTime(eventStore, member.name, lastIndexOf(raft.log), realTime),
      ...((member.membership === 'removed' || member.isUnstarted) && {
        term: 0,
        cells: [],
        note: '',
      }),
    };
  });
}
