// Replica: one member's share of the cluster: log, tables, state machine, Raft and the transport, joined. This is the whole
// surface of consensus/ for those who run a member (store/member) and for the simulation; every source of time, chance, disk
// and network comes in through ReplicaParts (replica-deps.ts). How it is opened: open-replica.ts. Inside: driver.ts (the loop),
// leadership.ts, proposals.ts, linearizable-reads.ts, outbox.ts, and snapshot/receiver.ts, which says how a crash during a snapshot is
// survived.
import { StoreError } from '../errors.js';
import type { MemberInfo } from '../member-api.js';
import type { Command, CommandResult } from '../state/command.js';
import { hasStarted } from '../state/members.js';
import type { StateMachine } from '../state/state-machine.js';
import { dataLost } from './fatal-errors.js';
import { Driver } from './driver.js';
import { hastenFirstElection } from './initial-tick-advance.js';
import { joinInsides, type Insides, type OpenedState } from './replica-components.js';
import { timeoutMsOf } from './limits.js';
import type { LogIdentity } from './wal/record.js';
import type { AnswerPeer, ReplicaOptions, ReplicaParts } from './replica-deps.js';
import type { ConfChange, MemberId, Membership, Role } from './raft/message.js';
import type { MemberProgress } from './raft/raft.js';
import type { ForwardOutcome, TransportHandlers } from './transport.js';

export class Replica {
  readonly identity: LogIdentity;
  /** For reading and watching; writes go through propose. Ask for its leases, members, auth and access each time. */
  readonly machine: StateMachine;
  /** Resolves when this member was removed from its cluster and leads it no longer: the process is to stop then. */
  readonly removed: Promise<void>;
  readonly #parts: ReplicaParts;
  readonly #options: ReplicaOptions;
  readonly #inside: Insides;
  readonly #driver: Driver;
  readonly #timeoutMs: number;
  #told: readonly MemberInfo[] = [];
  #noteRemoved: () => void = () => undefined;
  #endHaste: () => void = () => undefined;
  /** In this life. */
  #wasMember = false;
  #stopped: Promise<void> | undefined;

  constructor(parts: ReplicaParts, options: ReplicaOptions, opened: OpenedState) {
    this.#parts = parts;
    this.#options = options;
    this.machine = opened.machine;
    this.identity = opened.log.identity;
    this.removed = new Promise((resolve) => {
      this.#noteRemoved = resolve;
    });
    this.#timeoutMs = timeoutMsOf(options.electionMs, options.limits?.timeoutBaseMs);
    this.#inside = joinInsides(parts, options, opened, {
      driver: () => this.#driver,
      onMembers: () => {
        this.refreshPeers();
      },
    });
    this.#driver = new Driver(this.#inside, { ...options, ...parts });
  }

  /**
   * Rejects when the transport cannot listen, and with 'stopped' when it is stopped meanwhile.
   * @param answer what this member says to the others' questions
   */
  async start(answer: AnswerPeer): Promise<void> {
    const { transport, clock } = this.#parts;
    await transport.start(this.identity, this.#handlers(answer));
    if (this.#stopped) throw new StoreError('stopped');
    this.refreshPeers();
    this.onStateChange(() => {
      this.#checkRemoved();
    });
    this.#driver.start();
    if (!this.#options.hastensFirstElection) return;
    this.#endHaste = hastenFirstElection({
      ...this.#options,
      replica: this,
      clock,
      advance: (ticks) => {
        this.#driver.tell((raft) => {
          raft.advanceElection(ticks);
        });
      },
      isReached: (id) => id === this.identity.memberId || transport.activeSince(id) !== undefined,
    });
  }

  /** Resolves when a leader is known and everything it had committed by now is applied here. */
  async whenReady(): Promise<void> {
    for (;;) {
      try {
        await this.confirmRead();
        return;
      } catch (error) {
        if (!isPassing(error)) throw error;
      }
    }
  }

  get role(): Role {
    return this.#inside.raft.role;
  }

  get isLeader(): boolean {
    return this.#inside.leadership.isLeader;
  }

  /** Leads, and has applied the first entry of its term: the time to start what only a leader does. */
  get isLeading(): boolean {
    return this.#inside.leadership.isLeading;
  }

  get hasLeader(): boolean {
    return this.#inside.leadership.hasLeader;
  }

  /** 0n = none known. */
  get leader(): MemberId {
    return this.#inside.raft.leader;
  }

  get term(): number {
    return this.#inside.raft.term;
  }

  get commitIndex(): number {
    return this.#inside.raft.commit;
  }

  get lastIndex(): number {
    return this.#inside.raft.lastIndex;
  }

  /** Since the leader was heard, and when this member asks for votes; in steps of a heartbeat. */
  get patience(): { readonly heardMs: number; readonly timeoutMs: number } {
    const { elapsedTicks, timeoutTicks } = this.#inside.raft.patience;
    const { heartbeatMs } = this.#options;
    return { heardMs: elapsedTicks * heartbeatMs, timeoutMs: timeoutTicks * heartbeatMs };
  }

  get appliedIndex(): number {
    return this.#inside.applier.appliedIndex;
  }

  /** First entry the log still has; what a member lacks before it comes as a snapshot. */
  get logFirstIndex(): number {
    return this.#inside.log.firstIndex;
  }

  /** As far as this member has applied changes of it. Empty: it has joined, and heard nothing yet. */
  get membership(): Membership {
    return this.#inside.raft.membership;
  }

  get isLearner(): boolean {
    return this.membership.learners.includes(this.identity.memberId);
  }

  /** How far the others are; empty unless leader. */
  progress(): readonly MemberProgress[] {
    return this.#inside.raft.progress();
  }

  /** Called at every change of role, leader, term or isLeading; returns how to stop listening. */
  onStateChange(listener: () => void): () => void {
    return this.#inside.leadership.onChange(listener);
  }

  /**
   * Resolves with the result of the apply, whoever leads. Errors: 'request-too-large', 'too-many-requests', 'stopped';
   * 'timeout', 'timeout-leader-lost': it may still be applied.
   * @param term to be proposed by this member as the leader of that term, or not at all ('not-leader')
   */
  propose(command: Command, term?: number): Promise<CommandResult> {
    const result = this.#inside.proposals.add(command, term);
    this.#driver.wake();
    return result;
  }

  /**
   * Resolves when the local state holds every write acknowledged before the call (ReadIndex). Errors: 'leader-changed',
   * 'timeout', 'too-many-requests', 'stopped'.
   */
  confirmRead(): Promise<void> {
    return this.canReadAtOnce ? Promise.resolve() : this.confirmReadByQuorum();
  }

  /**
   * A sole voter needs no heartbeat round: nobody else can have acknowledged a write, and our own acknowledgements come
   * after the apply, so the applied state holds them all.
   */
  get canReadAtOnce(): boolean {
    const { voters } = this.membership;
    const isAlone = voters.length === 1 && voters[0] === this.identity.memberId;
    return isAlone && this.isLeading && !this.#inside.reads.isClosed;
  }

  /** As confirmRead; on a leader it also proves that no other member led at some time after the call. */
  confirmReadByQuorum(): Promise<void> {
    const confirmed = this.#inside.reads.add(this.#parts.clock.monotonic());
    this.#driver.wake();
    return confirmed;
  }

  /**
   * Leader only, one at a time; resolves with the membership after it, when it is applied. Errors: 'not-leader',
   * 'leader-changed' (not done), 'too-many-requests' (not done: another change was under way), 'timeout' (may be done yet).
   */
  proposeConfChange(change: ConfChange): Promise<Membership> {
    const result = this.#inside.confChanges.add(change, this.#parts.clock.monotonic());
    this.#driver.wake();
    return result;
  }

  /** Resolves when `target` leads. Errors: 'not-leader', 'bad-transferee' (no voter), 'timeout'. */
  transferLeader(target: MemberId): Promise<void> {
    if (!this.isLeader) return Promise.reject(new StoreError('not-leader'));
    if (target === this.identity.memberId) return Promise.resolve();
    if (!this.membership.voters.includes(target))
      return Promise.reject(new StoreError('bad-transferee'));
    this.#driver.tell((raft) => {
      raft.transferLeader(target);
    });
    return this.#inside.leadership.until(() => this.leader === target, this.#timeoutMs);
  }

  /** Who is there, as the others say: a member that has joined must be able to answer them before its first snapshot. */
  introduce(members: readonly MemberInfo[]): void {
    this.#told = members;
  }

  /** Tells the transport who is there now. */
  refreshPeers(): void {
    const { members } = this.machine;
    const known = members.list();
    const others = (known.length > 0 ? known : this.#told)
      .filter(({ id }) => id !== this.identity.memberId)
      .map((member) => ({
        id: member.id,
        urls: member.peerUrls,
        isStarted: hasStarted(member),
      }));
    this.#parts.transport.setPeers(others, members.removed);
    this.#checkRemoved();
  }

  /** Hands leadership over when another healthy voter is there, and stops. */
  async stop(): Promise<void> {
    if (!this.#stopped) await this.#handOver();
    await this.halt();
  }

  /** Stops without handing over. Waiting calls end with 'stopped'. */
  halt(): Promise<void> {
    this.#stopped ??= this.#halt();
    return this.#stopped;
  }

  async #halt(): Promise<void> {
    this.#endHaste();
    await this.#parts.transport.stop();
    await this.#driver.stop();
    try {
      await this.machine.close();
    } finally {
      this.#inside.log.close();
    }
  }

  /** To the voter that has most of the log. In vain is no harm: the others elect one. */
  async #handOver(): Promise<void> {
    const { voters } = this.membership;
    const healthy = this.progress()
      .filter(({ member, recentActive }) => recentActive && voters.includes(member))
      .sort((a, b) => b.match - a.match);
    const [best] = healthy;
    if (!best) return;
    this.#driver.tell((raft) => {
      raft.transferLeader(best.member);
    });
    const isDone = (): boolean => !this.isLeader && this.hasLeader;
    await this.#inside.leadership
      .until(isDone, 2 * this.#options.electionMs)
      .catch(() => undefined);
  }

  #checkRemoved(): void {
    const own = this.identity.memberId;
    const { voters, learners } = this.membership;
    const isMember = [...voters, ...learners].includes(own);
    if (isMember) this.#wasMember = true;
    // Not being in it is no proof: a member that joins may be sent a snapshot from before it was added.
    const isOut = this.machine.members.removed.includes(own) || (this.#wasMember && !isMember);
    // A removed leader leads on until a voter takes over (consensus/raft/leader.ts).
    if (isOut && !this.isLeader) this.#noteRemoved();
  }

  #handlers(answer: AnswerPeer): TransportHandlers {
    const { snapshots, marks } = this.#inside;
    return {
      messages: (messages) => {
        for (const message of messages) marks.heard(message);
        this.#driver.tell((raft) => {
          // A snapshot comes with its data, through the receiver.
          for (const message of messages) if (message.type !== 'snapshot') raft.step(message);
        });
      },
      forwarded: (payload, term) => this.takeForwarded(payload, term),
      snapshot: (message, chunks) => snapshots.receive(message, chunks),
      ask: answer,
      unreachable: (member) => {
        this.#driver.tell((raft) => {
          raft.reportUnreachable(member);
        });
      },
      removed: () => {
        this.#noteRemoved();
      },
      // Founders begin at index 1. Whoever has told its name has heard a leader before, and has more than that.
      isEmpty: () => this.lastIndex <= 1,
      lostData: () => {
        this.#driver.fail(dataLost(this.identity.memberId));
      },
    };
  }

  /** Another member's batch, to be taken in `term` or not at all: later its sender may have given it to somebody else. */
  takeForwarded(payload: Uint8Array, term: number | undefined): ForwardOutcome {
    let outcome: ForwardOutcome = 'not-leader';
    this.#driver.tell((raft) => {
      if (term === undefined || term === raft.term) outcome = raft.propose(payload);
    });
    return outcome;
  }
}

function isPassing(error: unknown): boolean {
  return (
    error instanceof StoreError && (error.code === 'leader-changed' || error.code === 'timeout')
  );
}
