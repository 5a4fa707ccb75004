// The leader role: appends proposals, replicates them, and steps down when it cannot reach a
// quorum.

import assert from 'node:assert/strict';
import { LeaderReadIndex } from './read-index.ts';
import { noMember } from './message.ts';
import { Replication } from './replication.ts';
import type { Core, RoleBehavior } from './core.ts';
import type { Entry, MemberId, Message } from './message.ts';

const emptyData = new Uint8Array(0);

export type ProposalOutcome = 'accepted' | 'not-leader' | 'backlog-full';

export class Leader implements RoleBehavior {
  readonly name = 'leader';
  readonly replication: Replication;
  readonly #core: Core;
  readonly #reads: LeaderReadIndex;
  #heartbeatElapsed = 0;
  #transferee: MemberId = noMember;
  /** No membership change may be proposed until this index has been applied. */
  #confChangeIndex: number;
  /** The size of this term's proposals that have not yet been emitted for applying. */
  #uncommittedBytes = 0;

  constructor(core: Core) {
    this.#core = core;
    this.replication = new Replication(core);
    this.#reads = new LeaderReadIndex(core, this.replication);
    // The log may end with a change from an earlier leader. Waiting is cheaper than scanning for
    // it.
    this.#confChangeIndex = core.log.lastIndex;
    core.leader = core.id;
    core.resetElectionTimer();
    // Only an entry of the current term can be committed by counting replicas, so append a no-op
    // that commits all earlier entries with it (Raft §5.4.2, §8).
    this.#append('normal', emptyData);
    this.replication.awaitCommit(core.log.lastIndex);
  }

  tick(): void {
    const core = this.#core;
    core.electionElapsed++;
    if (core.electionElapsed >= core.config.electionTicks) {
      core.electionElapsed = 0;
      // Abort a leadership transfer that takes longer than an election timeout (dissertation
      // §3.10).
      this.#transferee = noMember;
      if (!this.replication.takeQuorumActive()) {
        core.transitions.follow(core.term);
        return;
      }
      if (!core.isVoter) this.#transferToBestVoter();
    }
    this.replication.tick();
    this.#heartbeatElapsed++;
    if (this.#heartbeatElapsed >= core.config.heartbeatTicks) this.#sendHeartbeats();
  }

  step(message: Message): void {
    switch (message.type) {
      case 'append-reply':
        this.replication.handleAppendReply(message);
        this.replication.commitByQuorum();
        if (message.from === this.#transferee) this.#finishTransfer();
        break;
      case 'heartbeat-reply':
        this.#handleHeartbeatReply(message.from, Number(message.readContext));
        break;
      case 'read-index':
        this.#reads.add(message.from, message.readContext);
        break;
      case 'transfer-leader':
        this.transfer(message.transferee);
        break;
      case 'append':
      case 'heartbeat':
      case 'snapshot':
        assert.fail('at most one leader in a term (Election Safety, Raft §5.2)');
        break;
      default:
        // Ignore responses to an earlier role of this member.
        break;
    }
  }

  propose(type: Entry['type'], data: Uint8Array): ProposalOutcome {
    if (this.#transferee !== noMember) return 'not-leader';
    const bytes = this.#uncommittedBytes + data.length;
    // A single proposal is always accepted, regardless of its size.
    if (this.#uncommittedBytes > 0 && bytes > this.#core.config.maxUncommittedBytes)
      return 'backlog-full';
    this.#uncommittedBytes = bytes;
    this.#append(type, data);
    return 'accepted';
  }

  /**
   * Only one membership change may be pending (dissertation §4.1). A second one is replaced with an
   * empty entry.
   */
  proposeConfChange(data: Uint8Array): ProposalOutcome {
    if (!this.#core.hasApplied(this.#confChangeIndex)) return this.propose('normal', emptyData);
    const outcome = this.propose('conf-change', data);
    if (outcome !== 'accepted') return outcome;
    this.#confChangeIndex = this.#core.log.lastIndex;
    // A removed member gets no more messages once the change is applied.
    this.replication.awaitCommit(this.#confChangeIndex);
    return outcome;
  }

  transfer(to: MemberId): void {
    const core = this.#core;
    if (to === core.id || to === this.#transferee || !core.membership.voters.includes(to)) return;
    this.#transferee = to;
    core.electionElapsed = 0;
    this.#finishTransfer();
  }

  membershipChanged(): void {
    const core = this.#core;
    this.replication.refresh();
    if (!core.membership.voters.includes(this.#transferee)) this.#transferee = noMember;
    if (!core.isVoter) this.#transferToBestVoter();
    this.replication.commitByQuorum();
    this.#confirmReads();
  }

  onEntriesEmitted(entries: readonly Entry[]): void {
    for (const { term, data } of entries)
      if (term === this.#core.term) this.#uncommittedBytes -= data.length;
    assert(this.#uncommittedBytes >= 0, 'uncommitted bytes never go negative');
  }

  requestRead(id: bigint): void {
    this.#reads.add(this.#core.id, id);
  }

  flushReads(): void {
    if (!this.#reads.startRound()) return;
    if (this.#core.isOnlyVoter) this.#confirmReads();
    else this.#sendHeartbeats();
  }

  saved(): void {
    this.replication.commitByQuorum();
  }

  stop(): void {
    this.#reads.drop();
  }

  #append(type: Entry['type'], data: Uint8Array): void {
    const { log, term } = this.#core;
    log.append({ index: log.lastIndex + 1, term, type, data });
  }

  /**
   * Transfers leadership to the most up-to-date voter. A removed or demoted leader keeps leading
   * until then, without counting itself (dissertation §4.2.2). If it stepped down immediately, the
   * others might never learn of its removal and would wait for its vote.
   */
  #transferToBestVoter(): void {
    const matchOf = (voter: MemberId): number => this.replication.progress.get(voter)?.match ?? 0;
    const { voters } = this.#core.membership;
    this.transfer(voters.reduce((best, voter) => (matchOf(voter) > matchOf(best) ? voter : best)));
  }

  #handleHeartbeatReply(from: MemberId, readRound: number): void {
    const progress = this.replication.progress.get(from);
    if (progress === undefined) return;
    this.replication.handleHeartbeatReply(from);
    progress.readRound = Math.max(progress.readRound, readRound);
    this.#confirmReads();
    if (from === this.#transferee) this.#finishTransfer();
  }

  #confirmReads(): void {
    this.#reads.confirm((member) => this.replication.progress.get(member)?.readRound ?? 0);
  }

  #sendHeartbeats(): void {
    this.#heartbeatElapsed = 0;
    this.replication.sendHeartbeats(this.#reads.round);
  }

  /**
   * Sends TimeoutNow once the transferee has the whole log. No proposals are accepted meanwhile.
   */
  #finishTransfer(): void {
    const core = this.#core;
    const transferee = this.#transferee;
    const match = this.replication.progress.get(transferee)?.match;
    if (match === core.log.lastIndex) core.sendNow(transferee, { type: 'timeout-now' });
  }
}
