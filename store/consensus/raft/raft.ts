// The Raft consensus algorithm (Ongaro and Ousterhout 2014, and Ongaro's dissertation) as a pure
// state machine. It has no I/O, clock or randomness of its own: tick() advances time, and all
// output is returned by takeReady().
//
// After any input, the driver calls takeReady() until it returns undefined. For each Ready, it
// sends `send`, persists `save` atomically, calls saved(ready) and sends `sendAfterSave`. While the
// save runs, it applies `apply` (passing each conf-change entry to applyConfChange) and serves
// `reads`, which depend only on earlier saves. It may take the next Ready while an earlier one is
// being saved, but saves, saved() calls and `sendAfterSave` must stay in Ready order.
//
// A membership change takes effect when it is applied, not when it is appended. This is safe
// because the leader proposes a change only after applying the previous one. A member that stores
// the second change therefore also stores that the first is committed, and no member campaigns
// while a committed change is unapplied.

import assert from 'node:assert/strict';
import { Candidate } from './candidate.ts';
import { Core } from './core.ts';
import { Follower } from './follower.ts';
import { describeState, judge } from './inspect.ts';
import { ReadyBuilder } from './ready.ts';
import { Leader } from './leader.ts';
import { encodeConfChange } from './membership.ts';
import { isFromLeader, checkTerm } from './term-check.ts';
import { handleVoteRequest, isVoteRequest } from './votes.ts';
import type { Campaign, RoleBehavior } from './core.ts';
import type { ProposalOutcome } from './leader.ts';
import type { ReplicationState } from './progress.ts';
import type { RaftState, Verdict } from './report.ts';
import type {
  ConfChange,
  MemberId,
  Membership,
  Message,
  RaftConfig,
  ReadState,
  Ready,
  Role,
  StableLog,
} from './message.ts';

/** The leader's view of a follower, for status and metrics. */
export interface MemberProgress {
  readonly member: MemberId;
  readonly match: number;
  readonly next: number;
  readonly state: ReplicationState;
  readonly recentActive: boolean;
  /** The ticks since the follower's last response, or since this member became the leader. */
  readonly silentTicks: number;
  readonly paused: boolean;
  readonly inflight: number;
}

export class Raft {
  /** Not `#private`, because the simulation's safety checker reads the log through it. */
  private readonly core: Core;
  readonly #readyBuilder: ReadyBuilder;
  #current: RoleBehavior;
  constructor(config: RaftConfig, stable: StableLog) {
    checkConfig(config);
    this.core = new Core(config, stable, {
      follow: (term) => {
        this.#follow(term);
      },
      campaign: (campaign) => {
        this.#startCampaign(campaign);
      },
      lead: () => {
        this.#lead();
      },
    });
    this.#current = new Follower(this.core);
    this.#readyBuilder = new ReadyBuilder(this.core, config.hardState);
  }

  get id(): MemberId {
    return this.core.id;
  }

  get role(): Role {
    return this.#current.name;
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

  /** The ticks since the last message from the leader, and the randomized election timeout. */
  get electionTimer(): { readonly elapsedTicks: number; readonly timeoutTicks: number } {
    const { electionElapsed, electionTimeoutTicks } = this.core;
    return { elapsedTicks: electionElapsed, timeoutTicks: electionTimeoutTicks };
  }

  /** Returns an empty list unless this member is the leader. */
  progress(): readonly MemberProgress[] {
    if (!(this.#current instanceof Leader)) return [];
    return [...this.#current.replication.progress].map(([member, progress]) => ({
      member,
      match: progress.match,
      next: progress.next,
      state: progress.state,
      recentActive: progress.isRecentlyActive,
      silentTicks: progress.silentTicks,
      paused: progress.isPaused,
      inflight: progress.inflight,
    }));
  }

  /** Advances the logical clock by one tick, the unit of electionTicks and heartbeatTicks. */
  tick(): void {
    this.#current.tick();
  }

  /**
   * Starts an election without waiting for the timeout, so that a single member starts immediately.
   */
  campaign(): void {
    if (this.#current.name !== 'leader') this.#startCampaign('pre-vote');
  }

  /**
   * Starts an election as a timeout does in the Raft paper: without a pre-vote, and although the
   * voters have a leader. The console uses it for experiments.
   */
  forceElection(): void {
    if (this.#current.name !== 'leader') this.#startCampaign('transfer');
  }

  describe(): RaftState<MemberId> {
    return describeState(this.core, this.role, this.progress());
  }

  /** Returns the rule that `step` would apply to the message. */
  judge(message: Message): Verdict {
    return judge(this.core, message);
  }

  step(message: Message): void {
    const { core } = this;
    assert.equal(message.to, core.id, 'messages are delivered to the member they name');
    const action = checkTerm(core, message);
    if (action === 'drop') return;
    if (action === 'enter its term') this.#follow(message.term);
    if (isVoteRequest(message)) {
      handleVoteRequest(core, message);
      this.#stepDownIfConfChangePending();
      return;
    }
    // Another member won the election for this term (Raft §5.2).
    if (isFromLeader(message) && this.#current instanceof Candidate) this.#follow(core.term);
    this.#current.step(message);
  }

  propose(payload: Uint8Array): ProposalOutcome {
    if (!(this.#current instanceof Leader)) return 'not-leader';
    return this.#current.propose('normal', payload);
  }

  /** True if the leader's commit index waits for the next append to some follower. */
  get hasDeferredCommit(): boolean {
    return this.#current instanceof Leader && this.#current.replication.hasDeferredCommit;
  }

  /**
   * Tells one follower, or all, as soon as the entries up to `index` are committed. By default, the
   * commit index waits for the next append or heartbeat.
   */
  announceCommit(index: number, follower?: MemberId): void {
    if (this.#current instanceof Leader) this.#current.replication.awaitCommit(index, follower);
  }

  /** If another change is pending, an empty entry is appended instead. */
  proposeConfChange(change: ConfChange): ProposalOutcome {
    if (!(this.#current instanceof Leader)) return 'not-leader';
    return this.#current.proposeConfChange(encodeConfChange(change));
  }

  /**
   * Must be called for every conf-change entry in `apply`, in order. Returns the new membership.
   */
  applyConfChange(change: ConfChange): Membership {
    const { core } = this;
    core.applyConfChange(change);
    if (this.#current instanceof Leader) this.#current.membershipChanged();
    else if (this.#current instanceof Candidate && !core.isVoter) this.#follow(core.term);
    return core.membership;
  }

  /**
   * Starts a ReadIndex request. The result appears in a later Ready's `reads` or `droppedReads`,
   * unless the leader never responds.
   */
  requestRead(id: bigint): void {
    this.#current.requestRead(id);
  }

  /**
   * Transfers leadership to `to`. Proposals are rejected until the transfer completes, or is
   * aborted after an election timeout.
   */
  transferLeader(to: MemberId): void {
    const { core } = this;
    if (this.#current instanceof Leader) this.#current.transfer(to);
    else if (core.leader !== 0n)
      core.sendNow(core.leader, { type: 'transfer-leader', transferee: to });
  }

  /** Reports that a snapshot transfer succeeded or failed. Appends to `member` pause until then. */
  reportSnapshot(member: MemberId): void {
    if (this.#current instanceof Leader)
      this.#current.replication.progress.get(member)?.snapshotFinished();
  }

  /** Reports that a message to `member` was lost, which switches it from replicating to probing. */
  reportUnreachable(member: MemberId): void {
    if (this.#current instanceof Leader)
      this.#current.replication.progress.get(member)?.unreachable();
  }

  /** Advances the election timer to `ticks`. It has no effect once a leader is known. */
  advanceElection(ticks: number): void {
    const { core } = this;
    if (this.#current.name === 'follower' && core.leader === 0n)
      core.electionElapsed = Math.max(core.electionElapsed, ticks);
  }

  get hasUrgent(): boolean {
    return this.core.send.length > 0;
  }

  /**
   * Takes the messages that need no save, such as heartbeats and their responses, so that the
   * driver can send them while the previous Ready is being saved.
   */
  takeUrgent(): readonly Message[] {
    const { send } = this.core;
    this.core.send = [];
    return send;
  }

  /**
   * Starts the queued reads and takes the confirmed ones, so that the driver can serve reads while
   * the previous Ready is being saved.
   */
  takeReads(): readonly ReadState[] {
    this.#current.flushReads();
    return this.core.reads.splice(0);
  }

  takeReady(): Ready | undefined {
    this.#current.flushReads();
    if (this.#current instanceof Leader) this.#current.replication.sendAppends();
    return this.#readyBuilder.take(this.#current);
  }

  /** Reports that `ready.save` is durable. A Ready without `save` does not need to be reported. */
  saved(ready: Ready): void {
    if (!ready.save) return;
    this.#readyBuilder.saved(ready);
    this.#current.saved();
  }

  /**
   * A candidate can learn from a vote request that a membership change is committed. It then steps
   * down, to apply the change first.
   */
  #stepDownIfConfChangePending(): void {
    if (this.#current instanceof Candidate && !this.core.mayCampaign) this.#follow(this.core.term);
  }

  #follow(term: number): void {
    this.#current.stop();
    this.core.enterTerm(term);
    this.#current = new Follower(this.core);
  }

  #startCampaign(campaign: Campaign): void {
    if (!this.core.mayCampaign) return;
    this.#current.stop();
    const candidate = new Candidate(this.core, campaign);
    this.#current = candidate;
    candidate.start();
  }

  #lead(): void {
    assert.equal(this.#current.name, 'candidate', 'only an elected candidate leads (Raft §5.2)');
    this.#current.stop();
    this.#current = new Leader(this.core);
  }
}

function checkConfig(config: RaftConfig): void {
  assert(config.id !== 0n, 'member ID 0 is reserved');
  assert(
    config.heartbeatTicks > 0 && config.electionTicks > config.heartbeatTicks,
    'elections must be slower than heartbeats (Raft §5.6)',
  );
  assert(
    config.maxInflightMessages > 0 && config.maxAppendBytes > 0,
    'append limits must be positive',
  );
}
