// Replicates the leader's log to the followers and advances the commit index (Raft §5.3, §5.4.2).
//
// Any message may be lost: a later heartbeat response triggers a probe that reveals what is
// missing. Only `match` counts toward a commit, and it only covers entries that the follower has
// persisted.

import assert from 'node:assert/strict';
import { CommittedEntryMissing } from './log.ts';
import { Progress } from './progress.ts';
import { majority, quorumIndex } from './quorum.ts';
import type { Core } from './core.ts';
import type { MemberId, Message } from './message.ts';

type AppendReply = Message & { type: 'append-reply' };

export class Replication {
  /** The progress of every member except the leader. */
  readonly progress = new Map<MemberId, Progress>();
  /** Not `#private`, because the simulation's mutants read it. */
  private readonly core: Core;

  constructor(core: Core) {
    this.core = core;
    for (const peer of core.peers) this.#add(peer);
  }

  /** Updates `progress` after a membership change. */
  refresh(): void {
    const peers = new Set(this.core.peers);
    for (const member of this.progress.keys()) if (!peers.has(member)) this.progress.delete(member);
    // A new member counts as active, because it may not respond before the next CheckQuorum.
    for (const peer of peers) if (!this.progress.has(peer)) this.#add(peer).isRecentlyActive = true;
  }

  tick(): void {
    for (const member of this.progress.values()) member.tick();
  }

  get hasDeferredCommit(): boolean {
    const { commit } = this.core.log;
    for (const member of this.progress.values()) if (member.isCommitDeferred(commit)) return true;
    return false;
  }

  /** Tells one follower, or all, as soon as the entries up to `index` are committed. */
  awaitCommit(index: number, follower?: MemberId): void {
    for (const [id, member] of this.progress)
      if (follower === undefined || id === follower) member.awaitCommit(index);
  }

  sendAppends(): void {
    const { log } = this.core;
    for (const [id, member] of this.progress) {
      while (member.shouldSend(log.lastIndex, log.commit)) {
        const end = this.#sendAppend(id, member, this.core.config.maxAppendBytes);
        member.appendSent(end, log.commit);
      }
    }
  }

  /**
   * Caps the commit index at `match`, so a follower never applies entries that the leader lacks.
   */
  sendHeartbeats(readRound: number): void {
    for (const [id, member] of this.progress) {
      const commit = Math.min(member.match, this.core.log.commit);
      member.recordSentCommit(commit);
      this.core.sendNow(id, { type: 'heartbeat', commit, readContext: BigInt(readRound) });
    }
  }

  handleHeartbeatReply(from: MemberId): void {
    const member = this.progress.get(from);
    if (!member) return;
    member.responded();
    if (member.shouldResend()) this.#sendAppend(from, member, 0);
  }

  handleAppendReply(reply: AppendReply): void {
    const { log } = this.core;
    const member = this.progress.get(reply.from);
    if (!member) return;
    member.responded();
    if (!reply.rejected) {
      // The acknowledged entries came from this leader or are committed, so the leader must have
      // them (§5.4.3).
      if (reply.index > log.lastIndex) throw new CommittedEntryMissing(reply.index, log.lastIndex);
      member.accepted(reply.index, log.term(reply.index) !== undefined);
    } else if (member.isRejectionCurrent(reply.index)) {
      const index = this.#findProbeIndex(member, reply);
      if (index === undefined) this.#sendSnapshot(reply.from, member);
      else member.probe(index);
    }
  }

  /**
   * Commits the highest index that a quorum has persisted, if that entry is from the current term.
   * Earlier entries are committed with it (§5.4.2).
   */
  commitByQuorum(): boolean {
    const { id, log, membership, term } = this.core;
    const index = quorumIndex(membership.voters, (voter) =>
      voter === id ? log.stableIndex : (this.progress.get(voter)?.match ?? 0),
    );
    assert(index <= log.lastIndex, 'the commit index stays within the log');
    return index > log.commit && log.term(index) === term && log.commitTo(index);
  }

  /** Implements CheckQuorum: returns true if a quorum has responded since the last call. */
  takeQuorumActive(): boolean {
    const { id, membership } = this.core;
    const active = membership.voters.filter(
      (voter) => voter === id || this.progress.get(voter)?.isRecentlyActive === true,
    );
    for (const member of this.progress.values()) member.isRecentlyActive = false;
    return active.length >= majority(membership.voters.length);
  }

  #add(id: MemberId): Progress {
    const { config, log } = this.core;
    const member = new Progress(log.lastIndex, config.maxInflightMessages);
    this.progress.set(id, member);
    return member;
  }

  /**
   * Sends entries from `next`, or an empty probe if `maxBytes` is 0. Returns the last index
   * covered.
   */
  #sendAppend(to: MemberId, member: Progress, maxBytes: number): number {
    const { log } = this.core;
    // The entry was compacted. Probe the follower's current position before sending a snapshot.
    if (log.term(member.next - 1) === undefined) member.probe(log.lastIndex);
    const prevIndex = member.next - 1;
    const prevTerm = log.term(prevIndex);
    assert(prevTerm !== undefined, 'an append follows an entry in the log');
    const entries = maxBytes > 0 ? log.entries(member.next, log.lastIndex + 1, maxBytes) : [];
    this.core.sendNow(to, { type: 'append', prevIndex, prevTerm, entries, commit: log.commit });
    return prevIndex + entries.length;
  }

  /**
   * After a rejection, returns the last index at which the logs could match. The follower has no
   * term above `hintTerm` up to its hint, so the leader skips its entries of later terms (end of
   * §5.3). Returns undefined if that index has been compacted.
   */
  #findProbeIndex(member: Progress, reply: AppendReply): number | undefined {
    const { log } = this.core;
    const from = Math.max(member.match, log.firstIndex - 1);
    const to = Math.min(reply.hintIndex, reply.index - 1);
    return (
      log.findLastWithTermAtMost(reply.hintTerm, from, to) ??
      // The logs are known to agree at `match`, which can be probed unless it was compacted.
      (member.match === from ? from : undefined)
    );
  }

  /**
   * Called after a rejection showed that the follower is alive and needs compacted entries (§7).
   */
  #sendSnapshot(to: MemberId, member: Progress): void {
    const { log } = this.core;
    this.core.sendNow(to, { type: 'snapshot', snapshot: log.storedSnapshot() });
    member.snapshotSent(log.lastIndex);
  }
}
