// One member's replicated state machine: the WAL, backend, Raft core and transport combined. It is
// the whole API of this directory for store/member and the simulation. Clock, randomness, disk and
// network are injected through ReplicaDeps. Create one with openReplica().
import { sleep } from '../../runtime/time/clock.ts';
import type { FormatVersion } from '../backend/storage-format.ts';
import { StoreError } from '../errors.ts';
import { barrierTxn } from '../kv.ts';
import type { MemberInfo } from '../member-api.ts';
import type { Command, CommandResult } from '../state/command.ts';
import { isCompleteHistoryId } from '../state/history-id.ts';
import { hasStarted } from '../state/members.ts';
import type { StateMachine } from '../state/state-machine.ts';
import { decodeCommands, isCommitUrgent } from './command.ts';
import { dataLostError, differentHistoryError } from './fatal-errors.ts';
import { Driver } from './driver.ts';
import { lastMembership } from './force-new-cluster.ts';
import { HistoryConflicts } from './history-conflicts.ts';
import { advanceInitialElectionTicks } from './initial-tick-advance.ts';
import {
  createReplicaComponents,
  type ReplicaComponents,
  type OpenedState,
} from './replica-components.ts';
import { computeRequestTimeoutMs } from './limits.ts';
import { writeHistoryFile } from './wal/history-file.ts';
import type { LogIdentity } from './wal/record.ts';
import type { PeerRequestHandler, ReplicaOptions, ReplicaDeps } from './replica-deps.ts';
import type { ConfChange, MemberId, Membership, Role } from './raft/message.ts';
import type { MemberProgress } from './raft/raft.ts';
import type { ForeignCaller, ForwardOutcome, TransportHandlers } from './transport.ts';

export class Replica {
  readonly identity: LogIdentity;
  /**
   * Used for reads and watches; writes go through propose(). Do not cache its `leases`, `members`,
   * `auth` or `access`, because installing a snapshot replaces them.
   */
  readonly machine: StateMachine;
  /**
   * Resolves when this member has been removed and is not the leader. The process should then stop.
   */
  readonly removed: Promise<void>;
  /** The time within which a read, a write or a request to a peer succeeds or fails. */
  readonly requestTimeoutMs: number;
  readonly #deps: ReplicaDeps;
  readonly #options: ReplicaOptions;
  readonly #components: ReplicaComponents;
  readonly #driver: Driver;
  #urlHints: ReadonlyMap<string, readonly string[]> = new Map();
  #seedMembers: readonly MemberInfo[] = [];
  readonly #removed: PromiseWithResolvers<void> = Promise.withResolvers();
  #cancelTickAdvance: () => void = () => undefined;
  /** True if this member has been in the membership at any time since the process started. */
  #wasMember = false;
  #stopped: Promise<void> | undefined;

  constructor(deps: ReplicaDeps, options: ReplicaOptions, opened: OpenedState) {
    this.#deps = deps;
    this.#options = options;
    this.machine = opened.machine;
    this.identity = opened.log.identity;
    this.removed = this.#removed.promise;
    this.requestTimeoutMs = computeRequestTimeoutMs(
      options.electionMs,
      options.limits?.timeoutBaseMs,
    );
    this.#components = createReplicaComponents(deps, options, opened, {
      driver: () => this.#driver,
      onMembers: () => {
        this.refreshPeers();
      },
    });
    this.#driver = new Driver(this.#components, {
      ...options,
      ...deps,
      defer: deps.scheduler.defer,
    });
  }

  /**
   * Rejects if the transport cannot listen, or with 'stopped' if the replica is stopped meanwhile.
   * @param handleRequest handles requests from peers.
   */
  async start(
    handleRequest: PeerRequestHandler,
    onForeignCaller: (caller: ForeignCaller) => void = () => undefined,
  ): Promise<void> {
    const { transport, clock } = this.#deps;
    await transport.start(this.identity, {
      ...this.#handlers(handleRequest),
      foreignCaller: onForeignCaller,
    });
    if (this.#stopped) throw new StoreError('stopped');
    this.refreshPeers();
    this.onStateChange(() => {
      this.#checkRemoved();
    });
    this.#driver.start();
    if (!this.#options.initialTickAdvance) return;
    this.#cancelTickAdvance = advanceInitialElectionTicks({
      ...this.#options,
      replica: this,
      clock,
      advance: (ticks) => {
        this.#driver.withRaft((raft) => {
          raft.advanceElection(ticks);
        });
      },
      isReachable: (id) => id === this.identity.memberId || transport.activeSince(id) !== undefined,
    });
  }

  /** Resolves when a leader is known and everything that it had committed is applied locally. */
  async whenReady(): Promise<void> {
    for (;;) {
      try {
        await this.confirmRead();
        return;
      } catch (error) {
        if (!isTransient(error)) throw error;
      }
    }
  }

  get role(): Role {
    return this.#components.raft.role;
  }

  get isLeader(): boolean {
    return this.#components.leadership.isLeader;
  }

  /**
   * True once this member is the leader and has applied the first entry of its term. Leader-only
   * tasks can start then.
   */
  get isLeading(): boolean {
    return this.#components.leadership.isLeading;
  }

  get hasLeader(): boolean {
    return this.#components.leadership.hasLeader;
  }

  /** 0n if no leader is known. */
  get leader(): MemberId {
    return this.#components.raft.leader;
  }

  get term(): number {
    return this.#components.raft.term;
  }

  get formatVersion(): FormatVersion {
    return this.#components.log.formatVersion;
  }

  get commitIndex(): number {
    return this.#components.raft.commit;
  }

  get lastIndex(): number {
    return this.#components.raft.lastIndex;
  }

  /**
   * The time since the last message from the leader, and the election timeout, in whole heartbeats.
   */
  get electionTimer(): { readonly elapsedMs: number; readonly timeoutMs: number } {
    const { elapsedTicks, timeoutTicks } = this.#components.raft.electionTimer;
    const { heartbeatMs } = this.#options;
    return { elapsedMs: elapsedTicks * heartbeatMs, timeoutMs: timeoutTicks * heartbeatMs };
  }

  get appliedIndex(): number {
    return this.#components.applier.appliedIndex;
  }

  /** Identifies the WAL write in progress, if there is one. */
  get runningSave(): object | undefined {
    return this.#driver.runningSave;
  }

  /** Changes whenever a linearizable read succeeds. It is undefined while none is waiting. */
  get readProgress(): number | undefined {
    return this.#components.reads.progress;
  }

  /** The first index in the log. A follower that needs earlier entries gets a snapshot. */
  get logFirstIndex(): number {
    return this.#components.log.firstIndex;
  }

  /** The applied membership. It is empty on a joining member until the first snapshot arrives. */
  get membership(): Membership {
    return this.#components.raft.membership;
  }

  /** The membership as of the last log entry, which may not be committed. */
  get lastMembership(): Membership {
    return lastMembership(this.#components.log);
  }

  get isLearner(): boolean {
    return this.membership.learners.includes(this.identity.memberId);
  }

  get otherMembers(): readonly MemberInfo[] {
    const known = this.machine.members.list();
    const all = known.length > 0 ? known : this.#seedMembers;
    return all.filter(({ id }) => id !== this.identity.memberId);
  }

  /**
   * Returns the followers' replication progress, or an empty list unless this member is the leader.
   */
  progress(): readonly MemberProgress[] {
    return this.#components.raft.progress();
  }

  /** On the leader, returns the time since a follower's last Raft message. Otherwise, it is 0. */
  silentMs(id: MemberId): number {
    const progress = this.progress().find(({ member }) => member === id);
    return (progress?.silentTicks ?? 0) * this.#options.heartbeatMs;
  }

  /**
   * Calls `listener` when the role, leader, term or `isLeading` changes. Returns a function that
   * unsubscribes.
   */
  onStateChange(listener: () => void): () => void {
    return this.#components.leadership.onChange(listener);
  }

  /**
   * Proposes a command, forwarding it to the leader if needed, and resolves with its apply result.
   * @param term if set, fails with 'not-leader' unless this member is the leader of that term.
   * @throws StoreError 'request-too-large', 'too-many-requests' or 'stopped'; 'timeout' or
   * 'timeout-leader-lost', after which the command may still be applied.
   */
  propose(command: Command, term?: number): Promise<CommandResult> {
    const result = this.#components.proposals.add(command, term);
    this.#driver.wake();
    return result;
  }

  /**
   * Resolves when the local state includes every write acknowledged before the call (ReadIndex).
   * @throws StoreError 'leader-changed', 'timeout', 'too-many-requests' or 'stopped'.
   */
  confirmRead(): Promise<void> {
    return this.canReadAtOnce ? Promise.resolve() : this.confirmReadByQuorum();
  }

  /**
   * A single voter needs no heartbeat round. No other member can acknowledge a write, and this one
   * does so only after applying it.
   */
  get canReadAtOnce(): boolean {
    const { voters } = this.membership;
    const isAlone = voters.length === 1 && voters[0] === this.identity.memberId;
    return isAlone && this.isLeading && !this.#components.reads.isClosed;
  }

  /** Like confirmRead. On the leader, it also proves leadership at some point after the call. */
  confirmReadByQuorum(): Promise<void> {
    const confirmed = this.#components.reads.add(this.#deps.clock.monotonic());
    this.#driver.wake();
    return confirmed;
  }

  /**
   * Proposes a membership change on the leader, and resolves with the new membership once applied.
   * @throws StoreError 'not-leader', 'leader-changed' or 'too-many-requests' (another change is
   * pending) if the change was not made; 'timeout' if it may still be applied.
   */
  proposeConfChange(change: ConfChange): Promise<Membership> {
    const result = this.#components.confChanges.add(change, this.#deps.clock.monotonic());
    this.#driver.wake();
    return result;
  }

  /**
   * Resolves when `target` is the leader.
   * @throws StoreError 'not-leader', 'bad-transferee' (not a voter) or 'timeout'.
   */
  transferLeader(target: MemberId): Promise<void> {
    if (!this.isLeader) return Promise.reject(new StoreError('not-leader'));
    if (target === this.identity.memberId) return Promise.resolve();
    if (!this.membership.voters.includes(target))
      return Promise.reject(new StoreError('bad-transferee'));
    this.#driver.withRaft((raft) => {
      raft.transferLeader(target);
    });
    return this.#components.leadership.until(() => this.leader === target, this.requestTimeoutMs);
  }

  /**
   * Starts a transfer of leadership to the most up-to-date voter. Returns false if this member is
   * not the leader, or no other voter is connected and has responded within an election timeout.
   */
  transferToBestVoter(): boolean {
    const { voters } = this.membership;
    const { heartbeatMs, electionMs } = this.#options;
    const isAvailable = ({ member, silentTicks }: MemberProgress): boolean =>
      voters.includes(member) &&
      silentTicks * heartbeatMs <= electionMs &&
      this.#deps.transport.activeSince(member) !== undefined;
    const [best] = this.progress()
      .filter(isAvailable)
      .sort((a, b) => b.match - a.match || a.silentTicks - b.silentTicks);
    if (!best) return false;
    this.#driver.withRaft((raft) => {
      raft.transferLeader(best.member);
    });
    return true;
  }

  /**
   * Sets the members learned from a peer, so that a joining member can respond to them before its
   * first snapshot.
   */
  setSeedMembers(members: readonly MemberInfo[]): void {
    this.#seedMembers = members;
  }

  /** Sets URLs by member name, which are tried before those of the member list. */
  setUrlHints(hints: ReadonlyMap<string, readonly string[]>): void {
    this.#urlHints = hints;
  }

  /**
   * Starts to send a snapshot to a member that is repairing its database. This needs no leader.
   * @throws StoreError 'corrupt', or 'unhealthy' while this member is loading its own state.
   */
  sendSnapshot(to: MemberId): void {
    const { applier, log, outbox } = this.#components;
    const { damage, durableIndex } = this.machine;
    if (this.#stopped) throw new StoreError('stopped');
    if (damage) throw new StoreError('corrupt');
    const snapshot = log.snapshot();
    const isMembershipKnown = snapshot.index <= durableIndex && durableIndex <= applier.seenIndex;
    if (!isMembershipKnown) throw new StoreError('unhealthy');
    // Term 0 is outdated for every Raft core, so a late message never makes this member its leader.
    outbox.send([{ type: 'snapshot', from: this.identity.memberId, to, term: 0, snapshot }]);
  }

  /** See `MemberApi.finishWrites`. */
  async finishWrites(): Promise<void> {
    // A command that was lost on its way to the leader is sent again after an election.
    const areSettled = this.#components.proposals.trackPending();
    while (!areSettled()) await sleep(this.#deps.clock, this.#options.heartbeatMs);
    await this.propose({ type: 'txn', txn: barrierTxn });
  }

  /**
   * Deletes the WAL files that hold the entries so far. A leader first waits until each follower has
   * those entries, because the follower would otherwise need a snapshot.
   * @throws StoreError if it must be repeated.
   */
  async discardLog(): Promise<void> {
    const { log, walRetention } = this.#components;
    const areDeleted = log.endSegment();
    await this.propose({ type: 'txn', txn: barrierTxn });
    const index = this.appliedIndex;
    await this.machine.flush();
    while (!this.#stopped && this.progress().some(({ match }) => match < index))
      await sleep(this.#deps.clock, this.#options.heartbeatMs);
    if (this.#stopped) throw new StoreError('stopped');
    walRetention.compactTo(Math.min(index, this.machine.durableIndex));
    // A file is deleted only once the header of a later one has recorded the compaction.
    log.endSegment();
    await this.propose({ type: 'txn', txn: barrierTxn });
    // A file can end with entries that a new leader has replaced, and which are beyond `index`.
    if (!areDeleted()) throw new StoreError('leader-changed');
  }

  /** Passes the current member list to the transport. */
  refreshPeers(): void {
    const { members } = this.machine;
    const others = this.otherMembers.map((member) => ({
      id: member.id,
      urls: [...new Set([...(this.#urlHints.get(member.name) ?? []), ...member.peerUrls])],
      isStarted: hasStarted(member),
    }));
    this.#deps.transport.setPeers(others, members.removed);
    this.#saveHistory();
    this.#checkRemoved();
  }

  /** Stops the member at once, and passes `error` to `ReplicaDeps.fatal`. */
  fail(error: Error): void {
    this.#driver.fail(error);
  }

  /** Transfers leadership if another healthy voter exists, then stops. */
  async stop(): Promise<void> {
    if (!this.#stopped) await this.#transferBeforeStop();
    await this.halt();
  }

  /**
   * Stops without transferring leadership. Pending calls fail with 'stopped'. Once it has settled,
   * no task uses the data directory any more, so another replica may open it at once.
   */
  halt(): Promise<void> {
    this.#stopped ??= this.#halt();
    return this.#stopped;
  }

  async #halt(): Promise<void> {
    this.#cancelTickAdvance();
    await this.#deps.transport.stop();
    await this.#driver.stop();
    try {
      await this.machine.close();
    } finally {
      await this.#components.snapshots.idle();
      this.#components.log.close();
    }
  }

  /** If the transfer fails, the others hold an election. */
  async #transferBeforeStop(): Promise<void> {
    if (!this.transferToBestVoter()) return;
    const isDone = (): boolean => !this.isLeader && this.hasLeader;
    await this.#components.leadership
      .until(isDone, 2 * this.#options.electionMs)
      .catch(() => undefined);
  }

  #saveHistory(): void {
    const { disk } = this.#deps;
    const { historyId, announcedHistory = '' } = this.machine.members;
    if (disk && isCompleteHistoryId(historyId) && this.otherMembers.length > 0)
      writeHistoryFile(disk, announcedHistory);
  }

  #checkRemoved(): void {
    const ownId = this.identity.memberId;
    const { voters, learners } = this.membership;
    const isMember = [...voters, ...learners].includes(ownId);
    if (isMember) this.#wasMember = true;
    // Absence alone does not prove removal: a joining member's snapshot can predate its addition.
    const isRemoved =
      this.machine.members.removed.includes(ownId) || (this.#wasMember && !isMember);
    // A removed leader keeps leading until a voter takes over. See raft/leader.ts.
    if (isRemoved && !this.isLeader) this.#removed.resolve();
  }

  #handlers(handleRequest: PeerRequestHandler): TransportHandlers {
    const { snapshots, entryTracer } = this.#components;
    const conflicts = new HistoryConflicts(this.#deps.clock, this.#options.electionMs);
    // Initial members start at index 1. One that has published its name has a longer log, and has
    // the history ID on disk.
    const isEmpty = (): boolean => this.lastIndex <= 1 || this.machine.members.isHistoryNew;
    return {
      messages: (messages) => {
        for (const message of messages) entryTracer.onMessage(message);
        this.#driver.withRaft((raft) => {
          // Snapshot messages arrive with their data through the SnapshotReceiver.
          for (const message of messages) if (message.type !== 'snapshot') raft.step(message);
        });
      },
      forwarded: (payload, term, from) => this.takeForwarded(payload, term, from),
      snapshot: (message, chunks) => snapshots.receive(message, chunks),
      handleRequest,
      unreachable: (member) => {
        this.#driver.withRaft((raft) => {
          raft.reportUnreachable(member);
        });
      },
      removed: () => {
        this.#removed.resolve();
      },
      isEmpty,
      lostData: () => {
        // A slow peer may reject a call that this member made before it first started.
        if (isEmpty()) this.#driver.fail(dataLostError(this.identity.memberId));
      },
      hasLeader: () => this.hasLeader,
      historyId: () => this.machine.members.announcedHistory,
      historyConflict: (member) => {
        conflicts.record(member);
        if (!conflicts.isOutnumbered(this.membership.voters)) return;
        const names = conflicts.peers.map((id) => this.machine.members.nameOf(id));
        this.#driver.fail(differentHistoryError(names.sort()));
      },
    };
  }

  /**
   * Proposes a batch that a follower forwarded. It is accepted only in `term`, because the follower
   * may resend it to the leader of a later term.
   */
  takeForwarded(payload: Uint8Array, term: number, from: MemberId): ForwardOutcome {
    let outcome: ForwardOutcome = 'not-leader';
    this.#driver.withRaft((raft) => {
      if (term === raft.term) outcome = raft.propose(payload);
      if (outcome !== 'accepted') return;
      // The follower responds to its clients once it has applied the batch.
      raft.announceCommit(raft.lastIndex, from);
      if (decodeCommands(payload).some(isCommitUrgent)) raft.announceCommit(raft.lastIndex);
    });
    return outcome;
  }
}

function isTransient(error: unknown): boolean {
  return (
    error instanceof StoreError && (error.code === 'leader-changed' || error.code === 'timeout')
  );
}
