// The state that all Raft roles share: ID, term, vote, log, and the output for the next Ready. A
// role updates this state and requests transitions, which raft.ts performs.

import assert from 'node:assert/strict';
import { ReplicatedLog } from './log.ts';
import { changeMembership } from './membership.ts';
import { noMember } from './message.ts';
import type {
  ConfChange,
  Entry,
  HardState,
  MemberId,
  Membership,
  Message,
  RaftConfig,
  ReadState,
  Role,
  StableLog,
} from './message.ts';

type WithoutEnvelope<M> = M extends Message ? Omit<M, 'from' | 'to' | 'term'> : never;
export type MessageBody = WithoutEnvelope<Message>;

/**
 * A 'transfer' election is requested by the leader. It skips the pre-vote and overrides the leader
 * lease (dissertation §3.10).
 */
export type Campaign = 'pre-vote' | 'vote' | 'transfer';

export interface Transitions {
  /** `term` must not be lower than the current term. */
  readonly follow: (term: number) => void;
  readonly campaign: (campaign: Campaign) => void;
  readonly lead: () => void;
}

export interface RoleBehavior {
  readonly name: Role;
  tick(): void;
  /**
   * Handles a message of the current term. Raft.step() has already handled terms and vote requests.
   */
  step(message: Message): void;
  requestRead(id: bigint): void;
  /** Turns all queued reads into messages at once. */
  flushReads(): void;
  /** Called with the committed entries that are being emitted for applying. */
  onEntriesEmitted(entries: readonly Entry[]): void;
  /** Called when this member's log or vote has been persisted. */
  saved(): void;
  /** Called when the role ends. Drops the reads that it can no longer serve. */
  stop(): void;
}

export class Core {
  readonly id: MemberId;
  readonly config: RaftConfig;
  readonly log: ReplicatedLog;
  readonly transitions: Transitions;
  term: number;
  vote: MemberId;
  leader: MemberId = noMember;
  membership: Membership;
  /** The last term in which this member's vote for itself is known to be persisted. */
  ownVoteSavedIn = 0;
  /** Ticks since the last message from the leader or, on the leader, since the last CheckQuorum. */
  electionElapsed = 0;
  electionTimeoutTicks = 0;
  send: Message[] = [];
  sendAfterSave: Message[] = [];
  reads: ReadState[] = [];
  droppedReads: bigint[] = [];
  /** Membership changes emitted for applying but not yet passed to applyConfChange. */
  #pendingConfChanges = 0;
  /** How many of the pending changes are already included in a restored snapshot's membership. */
  #supersededConfChanges = 0;

  constructor(config: RaftConfig, stable: StableLog, transitions: Transitions) {
    this.id = config.id;
    this.config = config;
    this.transitions = transitions;
    this.membership = config.membership;
    this.log = new ReplicatedLog(stable, config.hardState.commit, config.applied);
    // A crash may tear a save after its entries and before its hard state. The term is then taken
    // from the entries. No vote was sent in that term, because votes wait for the whole save.
    const isTorn = this.log.lastTerm > config.hardState.term;
    this.term = isTorn ? this.log.lastTerm : config.hardState.term;
    this.vote = isTorn ? noMember : config.hardState.vote;
    this.resetElectionTimer();
  }

  get hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.commit };
  }

  get isVoter(): boolean {
    return this.membership.voters.includes(this.id);
  }

  get isOnlyVoter(): boolean {
    return this.isVoter && this.membership.voters.length === 1;
  }

  /** All voters and learners except this member. */
  get peers(): readonly MemberId[] {
    const { voters, learners } = this.membership;
    return [...voters, ...learners].filter((member) => member !== this.id);
  }

  /**
   * Whether this member may start an election. It may not while it knows that its membership is
   * stale, because the quorums of memberships that are two changes apart need not overlap
   * (dissertation §4.1).
   */
  get mayCampaign(): boolean {
    return (
      this.isVoter &&
      !this.log.hasUnsavedSnapshot &&
      this.#pendingConfChanges === 0 &&
      !this.log.hasUnappliedConfChange()
    );
  }

  /** Returns true if everything up to `index` has been applied, including membership changes. */
  hasApplied(index: number): boolean {
    return this.#pendingConfChanges === 0 && this.log.applied >= index;
  }

  enterTerm(term: number): void {
    assert(term >= this.term, 'the term never goes back (Raft §5.1)');
    if (term > this.term) {
      this.term = term;
      this.vote = noMember;
    }
    this.leader = noMember;
    this.resetElectionTimer();
  }

  voteFor(member: MemberId): void {
    assert(
      this.vote === noMember || this.vote === member,
      'at most one vote in a term (Election Safety, Raft §5.2)',
    );
    this.vote = member;
  }

  /**
   * Randomizes the timeout in [electionTicks, 2 * electionTicks) to avoid split votes (Raft §5.2).
   */
  resetElectionTimer(): void {
    const { electionTicks, random } = this.config;
    this.electionElapsed = 0;
    this.electionTimeoutTicks = electionTicks + Math.floor(random() * electionTicks);
  }

  heardFromLeader(leader: MemberId): void {
    assert(
      this.leader === noMember || this.leader === leader,
      'at most one leader in a term (Election Safety, Raft §5.2)',
    );
    this.leader = leader;
    this.electionElapsed = 0;
  }

  /** Queues a message that does not depend on persisted state and can be sent immediately. */
  sendNow(to: MemberId, body: MessageBody, term = this.term): void {
    assert(to !== this.id, 'a member does not send messages to itself');
    this.send.push({ from: this.id, to, term, ...body });
  }

  /** Queues a message that is sent only after all state changes so far are persisted. */
  sendWhenSaved(to: MemberId, body: MessageBody, term = this.term): void {
    assert(to !== this.id, 'a member does not send messages to itself');
    this.sendAfterSave.push({ from: this.id, to, term, ...body });
  }

  takeApplicable(maxBytes: number): readonly Entry[] {
    const entries = this.log.takeApplicable(maxBytes);
    for (const entry of entries) if (entry.type === 'conf-change') this.#pendingConfChanges++;
    return entries;
  }

  /** Activates a membership change whose entry was emitted for applying. */
  applyConfChange(change: ConfChange): void {
    assert(this.#pendingConfChanges > 0, 'a membership change comes from a committed entry');
    this.#pendingConfChanges--;
    if (this.#supersededConfChanges > 0) this.#supersededConfChanges--;
    else this.membership = changeMembership(this.membership, change);
  }

  restoreMembership(membership: Membership): void {
    this.#supersededConfChanges = this.#pendingConfChanges;
    this.membership = membership;
  }
}
