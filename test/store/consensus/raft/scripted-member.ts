// Member 1 of a cluster whose other members the test plays, and builders for their messages.
import type { MessageBody } from '../../../../store/consensus/raft/core.ts';
import { encodeConfChange } from '../../../../store/consensus/raft/membership.ts';
import type {
  ConfChange,
  Entry,
  Membership,
  Message,
} from '../../../../store/consensus/raft/message.ts';
import {
  defaultSettings,
  Member,
  MemoryDisk,
  type Settings,
} from '../../../../console/lab/member.ts';

export const threeVoters: Membership = { voters: [1n, 2n, 3n], learners: [] };
/** The election timeout that results from `defaultSettings`. */
export const timeoutTicks = 15;

export const entry = (index: number, term: number, bytes = 0): Entry => ({
  index,
  term,
  type: 'normal',
  data: new Uint8Array(bytes),
});

export const change = (type: ConfChange['type'], member: bigint): ConfChange => ({
  type,
  member,
  context: new Uint8Array(0),
});

export const changeEntry = (index: number, term: number, confChange: ConfChange): Entry => ({
  index,
  term,
  type: 'conf-change',
  data: encodeConfChange(confChange),
});

export const append = (
  prevIndex: number,
  prevTerm: number,
  entries: readonly Entry[] = [],
  commit = 1,
): MessageBody => ({ type: 'append', prevIndex, prevTerm, entries, commit });

export const acceptance = (index: number): MessageBody => ({
  type: 'append-reply',
  index,
  rejected: false,
  hintIndex: 0,
  hintTerm: 0,
});

export const rejection = (index: number, hintIndex: number, hintTerm: number): MessageBody => ({
  type: 'append-reply',
  index,
  rejected: true,
  hintIndex,
  hintTerm,
});

export const heartbeat = (commit = 1): MessageBody => ({
  type: 'heartbeat',
  commit,
  readContext: 0n,
});

export const heartbeatReply = (readContext = 0n): MessageBody => ({
  type: 'heartbeat-reply',
  readContext,
});

export const snapshot = (index: number, term: number, membership = threeVoters): MessageBody => ({
  type: 'snapshot',
  snapshot: { index, term, membership },
});

export const voteRequest = (
  lastIndex: number,
  lastTerm: number,
  type: 'vote' | 'pre-vote' = 'vote',
): MessageBody => ({ type, lastIndex, lastTerm, transfer: false, commit: 0, commitTerm: 0 });

export const voteReply = (
  type: 'vote-reply' | 'pre-vote-reply',
  granted: boolean,
  known = { commit: 0, commitTerm: 0 },
): MessageBody => ({ type, granted, ...known });

interface StartOptions extends Partial<Settings> {
  /** The entries after index 1, which has term 1 and is the only committed one. */
  readonly entries?: readonly Entry[];
  readonly membership?: Membership;
}

export class ScriptedMember extends Member {
  override defersCommit = true;

  /** Delivers a message, by default in the member's own term, and takes no Ready. */
  step(from: bigint, body: MessageBody, term = this.raft.term): void {
    const message = { from, to: 1n, term, ...body };
    if (message.type !== 'snapshot') this.receive({ message });
    else this.receive({ message, checkpoint: { mark: message.snapshot, state: [] } });
  }

  /** Completes all saves, and returns the messages that the member sends. */
  settle(): Message[] {
    const packets = this.collect();
    while (this.unsaved.length > 0) packets.push(...this.finishSave(), ...this.collect());
    return packets.map(({ message }) => message);
  }

  deliver(from: bigint, body: MessageBody, term?: number): Message[] {
    this.step(from, body, term);
    return this.settle();
  }

  tick(count = 1): Message[] {
    for (let i = 0; i < count; i++) this.raft.tick();
    return this.settle();
  }

  propose(bytes = 1): Message[] {
    this.raft.propose(new Uint8Array(bytes));
    return this.settle();
  }

  read(id: bigint): Message[] {
    this.raft.requestRead(id);
    return this.settle();
  }
}

/** Starts a follower in term 5, without a vote or a leader. */
export function startFollower({
  entries = [],
  membership = threeVoters,
  ...settings
}: StartOptions = {}): ScriptedMember {
  const disk = new MemoryDisk(membership);
  disk.write({ entries, hardState: { term: 5, vote: 0n, commit: 1 } }, new Map());
  return new ScriptedMember(1n, disk, { ...defaultSettings, ...settings });
}

/** Starts a candidate in term 6, whose own vote is saved. */
export function startCandidate(options?: StartOptions): ScriptedMember {
  const member = startFollower(options);
  member.raft.forceElection();
  member.settle();
  return member;
}

/** Starts the leader of term 6. No follower has acknowledged its first entry yet. */
export function startNewLeader(options?: StartOptions): ScriptedMember {
  const member = startCandidate(options);
  for (const voter of member.raft.membership.voters.slice(1))
    member.deliver(voter, voteReply('vote-reply', true));
  return member;
}

/** Starts the leader of term 6, with its whole log committed and no append in flight. */
export function startLeader(options?: StartOptions): ScriptedMember {
  const leader = startNewLeader(options);
  const followers = leader.raft.progress().map(({ member }) => member);
  // The second acknowledgement is for the append that announces the commit index.
  for (const id of [...followers, ...followers])
    leader.deliver(id, acceptance(leader.raft.lastIndex));
  return leader;
}

/** Returns the receivers of the messages of one type. */
export const receiversOf = (type: Message['type'], messages: readonly Message[]): bigint[] =>
  messages.filter((message) => message.type === type).map(({ to }) => to);
