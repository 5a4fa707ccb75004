// Converts the state of the lab's cluster to plain data, with names in place of member IDs.
import assert from 'node:assert/strict';
import { fieldsOf } from '../../store/consensus/raft/inspect.ts';
import type { Entry, MemberId, Message } from '../../store/consensus/raft/message.ts';
import { quorumIndex } from '../../store/consensus/raft/quorum.ts';
import type { Raft } from '../../store/consensus/raft/raft.ts';
import type { MessageFields, RaftState, Verdict } from '../../store/consensus/raft/report.ts';

export interface LabEntry {
  readonly index: number;
  readonly term: number;
  /** A write such as `x=1`, or `empty`. */
  readonly content: string;
}

export interface LabMessage {
  readonly sender: string;
  readonly to: string;
  readonly message: MessageFields;
  /** In the lab, an append carries at most one entry. */
  readonly entry: LabEntry | undefined;
}

export interface PendingMessage extends LabMessage {
  readonly id: string;
}

export interface MemberState extends RaftState<string> {
  readonly name: string;
  /** For a leader, the last index that it knows a majority to have. Otherwise 0. */
  readonly majorityIndex: number;
}

export interface LabMember extends MemberState {
  readonly id: MemberId;
  readonly isRunning: boolean;
  /** The members that are cut off reach each other, but none of the rest. */
  readonly isCutOff: boolean;
  readonly entries: readonly LabEntry[];
  /** The last write that it has applied. */
  readonly value: string | undefined;
  readonly ticksUntilTimeout: number;
  /** The votes that it has received as a candidate in this term, including its own. */
  readonly voteCount: number;
}

/** Everything that the picture shows. */
export interface LabState {
  readonly members: readonly LabMember[];
  readonly messages: readonly PendingMessage[];
  readonly isRuleOn: boolean;
}

export interface Delivery extends LabMessage {
  readonly type: 'delivered';
  readonly receipt: { readonly outcome: Verdict; readonly state: MemberState };
}

export type LabEvent =
  | Delivery
  /** An unreachable receiver is down, and a partitioned one is on the other side. */
  | ({ readonly type: 'dropped' | 'unreachable' | 'partitioned' } & LabMessage)
  | { readonly type: 'command'; readonly command: string }
  | { readonly type: 'changed'; readonly before: MemberState; readonly after: MemberState }
  /** The member's Raft core found that a committed entry is lost. */
  | { readonly type: 'stopped'; readonly name: string };

const decoder = new TextDecoder();

export const nameOf = (id: MemberId | string): string => `S${id}`;

export const toLabEntry = ({ index, term, data }: Entry): LabEntry => ({
  index,
  term,
  content: data.length === 0 ? 'empty' : decoder.decode(data),
});

export function toLabMessage(sent: Message): LabMessage {
  const message = fieldsOf(sent);
  assert(message !== undefined, 'the lab has no reads and no leadership transfers');
  const [entry] = sent.type === 'append' ? sent.entries.map(toLabEntry) : [];
  return { sender: nameOf(sent.from), to: nameOf(sent.to), message, entry };
}

/** During a partition, an earlier or a later term can have a leader too. */
export const findLeaderOf = (
  { term }: LabMember,
  members: readonly LabMember[],
): LabMember | undefined =>
  members.find((it) => it.isRunning && it.role === 'leader' && it.term === term);

export function majorityIndexOf(raft: Raft): number {
  const matches = new Map(raft.progress().map(({ member, match }) => [member, match]));
  // In the lab, a member's whole log is on its disk.
  matches.set(raft.id, raft.lastIndex);
  return quorumIndex(raft.membership.voters, (voter) => matches.get(voter) ?? 0);
}

export function toMemberState(raft: Raft): MemberState {
  const { role, term, commit, log, vote, leader, progress } = raft.describe();
  return {
    role,
    term,
    commit,
    log,
    name: nameOf(raft.id),
    vote: vote === undefined ? undefined : nameOf(vote),
    leader: leader === undefined ? undefined : nameOf(leader),
    progress: progress.map(({ member, match, next }) => ({ member: nameOf(member), match, next })),
    majorityIndex: majorityIndexOf(raft),
  };
}
