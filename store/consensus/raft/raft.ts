// Raft: the consensus algorithm as a pure state machine (Ongaro and Ousterhout 2014; Ongaro's dissertation), by which the
// members of a cluster agree on one log. No I/O, clock or randomness of its own: tick() is the clock, every effect
// leaves through takeReady().
//
// The driver: after any input calls takeReady() until it gives undefined, and for each Ready, in order,
// sends `send`, stores `save` as one unit, calls saved(ready), sends `sendAfterSave`, applies `apply`
// (each conf-change entry through applyConfChange) and serves `reads`. It may take the next Ready while an
// earlier one is still being saved; saves, saved() calls and sendAfterSave keep the order of the Readies.
//
// A membership change takes effect when applied, not when appended. Safe because a change is proposed only
// after the one before was applied by the leader, so whoever holds the second knows (and stores, along with
// it) that the first is committed, and nobody campaigns with a committed change unapplied.
// Roles: follower.ts, candidate.ts, leader.ts. Effects: ready.ts. Data: message.ts.

import assert from 'node:assert/strict';
import { Candidate } from './candidate.js';
import { Core } from './core.js';
import { Follower } from './follower.js';
import { Handover } from './ready.js';
import { Leader } from './leader.js';
import { encodeConfChange } from './membership.js';
import { isFromLeader, receptionOf } from './term-check.js';
import { answerVote, isVoteRequest } from './votes.js';
import type { Campaign, RoleBehaviour } from './core.js';
import type { ProposalOutcome } from './leader.js';
import type { ReplicationState } from './progress.js';
import type {
  ConfChange,
  MemberId,
  Membership,
  Message,
  RaftConfig,
  Ready,
  Role,
  StableLog,
} from './message.js';

/** The leader's view of another member, for status and metrics. */
export interface MemberProgress {
  readonly member: MemberId;
  readonly match: number;
  readonly next: number;
  readonly state: ReplicationState;
  readonly recentActive: boolean;
  readonly paused: boolean;
  readonly inflight: number;
}

export class Raft {
  private readonly core: Core;
  private readonly handover: Handover;
  private current: RoleBehaviour;
  constructor(config: RaftConfig, stable: StableLog) {
    checkConfig(config);
    this.core = new Core(config, stable, {
      follow: (term) => {
        this.follow(term);
      },
      campaign: (campaign) => {
        this.startCampaign(campaign);
      },
      lead: () => {
        this.lead();
      },
    });
    this.current = new Follower(this.core);
    this.handover = new Handover(this.core, config.hardState);
  }

  get id(): MemberId {
    return this.core.id;
  }

  get role(): Role {
    return this.current.name;
  }

  get leader(): MemberId {
    return this.core.leader;
  }

  get term(): number {
    return this.core.term;
  }

  get commit(): number {
    return this.core.log.commit;
  }

  get lastIndex(): number {
    return this.core.log.lastIndex;
  }

  get membership(): Membership {
    return this.core.membership;
  }

  /** Ticks since the leader was heard, and at which this member stands for election. */
  get patience(): { readonly elapsedTicks: number; readonly timeoutTicks: number } {
    const { electionElapsed, electionTimeoutTicks } = this.core;
    return { elapsedTicks: electionElapsed, timeoutTicks: electionTimeoutTicks };
  }

  /** Empty unless leader. */
  progress(): readonly MemberProgress[] {
    if (!(this.current instanceof Leader)) return [];
    return [...this.current.replication.progress].map(([member, progress]) => ({
      member,
      match: progress.match,
      next: progress.next,
      state: progress.state,
      recentActive: progress.isHeard,
      paused: progress.isPaused,
      inflight: progress.inflight,
    }));
  }

  /** One unit of the driver's time; electionTicks and heartbeatTicks count these. */
  tick(): void {
    this.current.tick();
  }

  /** Stands for election now instead of at the next timeout: how a single member starts at once. */
  campaign(): void {
    if (this.current.name !== 'leader') this.startCampaign('pre-vote');
  }

  step(message: Message): void {
    const { core } = this;
    assert.equal(message.to, core.id, 'messages are delivered to the member they name');
    const reception = receptionOf(core, message);
    if (reception === 'drop') return;
    if (reception === 'enter its term') this.follow(message.term);
    if (isVoteRequest(message)) {
      answerVote(core, message);
      this.giveUpUnapplied();
      return;
    }
    // Somebody else won the election this candidate stood for (Raft §5.2).
    if (isFromLeader(message) && this.current instanceof Candidate) this.follow(core.term);
    this.current.step(message);
  }

  propose(payload: Uint8Array): ProposalOutcome {
    if (!(this.current instanceof Leader)) return 'not-leader';
    return this.current.propose('normal', payload);
  }

  /** While another change is under way, an empty entry takes this one's place in the log. */
  proposeConfChange(change: ConfChange): ProposalOutcome {
    if (!(this.current instanceof Leader)) return 'not-leader';
    return this.current.proposeConfChange(encodeConfChange(change));
  }

  /** To be called for every conf-change entry given out in `apply`, in order. Gives the membership after it. */
  applyConfChange(change: ConfChange): Membership {
    const { core } = this;
    core.applyConfChange(change);
    if (this.current instanceof Leader) this.current.membershipChanged();
    else if (this.current instanceof Candidate && !core.isVoter) this.follow(core.term);
    return core.membership;
  }

  /** Comes back in a Ready's `reads` or `droppedReads`, unless the leader stays silent for good. */
  requestRead(id: bigint): void {
    this.current.requestRead(id);
  }

  /** Asks that `to` lead; given up after an election timeout. Until then proposals are refused. */
  transferLeader(to: MemberId): void {
    const { core } = this;
    if (this.current instanceof Leader) this.current.transfer(to);
    else if (core.leader !== 0n && core.leader !== core.id)
      core.sendNow(core.leader, { type: 'transfer-leader', transferee: to });
  }

  /** The snapshot for `member` has arrived or is lost; until this is said nothing else is sent there. */
  reportSnapshot(member: MemberId): void {
    if (this.current instanceof Leader)
      this.current.replication.progress.get(member)?.snapshotFinished();
  }

  /** A message to `member` was lost: stop streaming, find out where it is. */
  reportUnreachable(member: MemberId): void {
    if (this.current instanceof Leader)
      this.current.replication.progress.get(member)?.unreachable();
  }

  /** As if so many ticks had passed without a leader. Nothing once there is one. */
  advanceElection(ticks: number): void {
    const { core } = this;
    if (this.current.name === 'follower' && core.leader === 0n)
      core.electionElapsed = Math.max(core.electionElapsed, ticks);
  }

  get hasUrgent(): boolean {
    return this.core.send.length > 0;
  }

  /** What may leave at once of the next Ready, for a driver that still saves the last: heartbeats and their answers. */
  takeUrgent(): readonly Message[] {
    const { send } = this.core;
    this.core.send = [];
    return send;
  }

  takeReady(): Ready | undefined {
    this.current.flush();
    return this.handover.take(this.current);
  }

  /** Everything in `ready.save` survives a crash from now on. A Ready without `save` needs no report. */
  saved(ready: Ready): void {
    if (!ready.save) return;
    this.handover.saved(ready);
    this.current.saved();
  }

  /** A candidate may learn from another's request that a membership change is committed: that is applied first. */
  private giveUpUnapplied(): void {
    if (this.current instanceof Candidate && !this.core.mayCampaign) this.follow(this.core.term);
  }

  private follow(term: number): void {
    this.current.stop();
    this.core.enterTerm(term);
    this.current = new Follower(this.core);
  }

  private startCampaign(campaign: Campaign): void {
    if (!this.core.mayCampaign) return;
    this.current.stop();
    const candidate = new Candidate(this.core, campaign);
    this.current = candidate;
    candidate.start();
  }

  private lead(): void {
    assert.equal(this.current.name, 'candidate', 'only an elected candidate leads (Raft §5.2)');
    this.current.stop();
    this.current = new Leader(this.core);
  }
}

function checkConfig(config: RaftConfig): void {
  assert(config.id !== 0n, 'member id 0 means nobody');
  assert(
    config.heartbeatTicks > 0 && config.electionTicks > config.heartbeatTicks,
    'elections must be slower than heartbeats (Raft §5.6)',
  );
  assert(config.inflightMessagesMax > 0 && config.appendBytesMax > 0, 'windows must let data pass');
}
