// The leader's side of ReadIndex (dissertation §6.4): record the commit index, confirm leadership
// with a round of heartbeats, then return the index. One round serves all reads since the previous
// round, and acknowledging a round also confirms the earlier ones. See forwarded-read-index.ts for
// the follower's side.

import { maxPendingReads } from './forwarded-read-index.ts';
import { quorumIndex } from './quorum.ts';
import type { Core } from './core.ts';
import type { MemberId } from './message.ts';
import type { Replication } from './replication.ts';

interface Read {
  readonly from: MemberId;
  /** The driver's ID for a local read, or the follower's context for a forwarded one. */
  readonly id: bigint;
}

interface Round {
  readonly number: number;
  readonly index: number;
  readonly reads: readonly Read[];
}

export class LeaderReadIndex {
  /** The number of the latest round, which heartbeats carry. */
  round = 0;
  readonly #core: Core;
  readonly #replication: Replication;
  #waiting: Read[] = [];
  #rounds: Round[] = [];
  #pendingCount = 0;

  constructor(core: Core, replication: Replication) {
    this.#core = core;
    this.#replication = replication;
  }

  add(from: MemberId, id: bigint): void {
    if (this.#pendingCount < maxPendingReads) {
      this.#waiting.push({ from, id });
      this.#pendingCount++;
    } else if (from === this.#core.id) {
      this.#core.droppedReads.push(id);
    }
    // A forwarded read is dropped silently. The follower retries until its own deadline.
  }

  /** Returns true if a new round started and heartbeats must be sent. */
  startRound(): boolean {
    const core = this.#core;
    // Until an entry of the current term is committed, the commit index may lag behind what an
    // earlier leader acknowledged (dissertation §6.4, step 1).
    const knowsCommit = core.log.term(core.log.commit) === core.term;
    if (this.#waiting.length === 0 || !knowsCommit) return false;
    this.round++;
    this.#rounds.push({ number: this.round, index: core.log.commit, reads: this.#waiting });
    this.#waiting = [];
    return true;
  }

  /**
   * Completes the rounds that a quorum has acknowledged. `ackedRound` returns a member's latest.
   */
  confirm(ackedRound: (member: MemberId) => number): void {
    if (this.#rounds.length === 0) return;
    const { id, membership } = this.#core;
    const confirmed = quorumIndex(membership.voters, (voter) =>
      voter === id ? this.round : ackedRound(voter),
    );
    while (this.#rounds[0] !== undefined && this.#rounds[0].number <= confirmed) {
      this.#completeRound(this.#rounds[0]);
      this.#rounds.shift();
    }
  }

  /**
   * Called on losing leadership. Local reads are dropped, and followers retry with the next leader.
   */
  drop(): void {
    for (const { reads } of [...this.#rounds, { reads: this.#waiting }])
      for (const read of reads)
        if (read.from === this.#core.id) this.#core.droppedReads.push(read.id);
    this.#rounds = [];
    this.#waiting = [];
  }

  #completeRound(round: Round): void {
    const core = this.#core;
    const { index } = round;
    this.#pendingCount -= round.reads.length;
    for (const { from, id } of round.reads) {
      if (from === core.id) {
        core.reads.push({ id, index });
        continue;
      }
      core.sendNow(from, { type: 'read-index-reply', readContext: id, index });
      this.#replication.awaitCommit(index, from);
    }
  }
}
