// How the leader brings the logs of the others to its own, and learns what a majority has (Raft §5.3, §5.4.2).
// What is known of each member: progress.ts. The other side: follower.ts.
//
// Nothing here waits for a particular message: appends may be lost, and the answer to any later heartbeat leads to a
// question that shows what is missing. Only `match` counts for a commit, and it rests on promises about the disk.

import assert from 'node:assert/strict';
import { CommittedEntryMissing } from './log.js';
import { MemberLog } from './progress.js';
import { majority, quorumIndex } from './quorum.js';
import type { Core } from './core.js';
import type { MemberId, Message } from './message.js';

type AppendReply = Message & { type: 'append-reply' };

export class Replication {
  /** All members but the leader. */
  readonly progress = new Map<MemberId, MemberLog>();
  private readonly core: Core;

  constructor(core: Core) {
    this.core = core;
    for (const peer of core.peers) this.add(peer);
  }

  /** The membership has changed. */
  refresh(): void {
    const peers = new Set(this.core.peers);
    for (const member of this.progress.keys()) if (!peers.has(member)) this.progress.delete(member);
    // Who has just come in had no chance to answer before the next quorum check.
    for (const peer of peers) if (!this.progress.has(peer)) this.add(peer).isHeard = true;
  }

  tick(): void {
    for (const member of this.progress.values()) member.tick();
  }

  sendAppends(): void {
    const { log } = this.core;
    for (const [id, member] of this.progress) {
      while (member.wants(log.lastIndex, log.commit)) {
        const end = this.sendAppend(id, member, this.core.config.appendBytesMax);
        member.appendSent(end, log.commit);
      }
    }
  }

  /** A commit beyond what matches there could make it apply entries the leader does not have. */
  sendHeartbeats(readRound: number): void {
    for (const [id, member] of this.progress) {
      const commit = Math.min(member.match, this.core.log.commit);
      member.tell(commit);
      this.core.sendNow(id, { type: 'heartbeat', commit, readContext: BigInt(readRound) });
    }
  }

  heartbeatAnswered(from: MemberId): void {
    const member = this.progress.get(from);
    if (!member) return;
    member.isHeard = true;
    if (member.takeDoubt()) this.sendAppend(from, member, 0);
  }

  appendAnswered(reply: AppendReply): void {
    const { log } = this.core;
    const member = this.progress.get(reply.from);
    if (!member) return;
    member.isHeard = true;
    if (!reply.rejected) {
      // It has taken the entries from this leader, or they are committed: then a leader has them, too (§5.4.3).
      if (reply.index > log.lastIndex) throw new CommittedEntryMissing(reply.index, log.lastIndex);
      member.accepted(reply.index, log.term(reply.index) !== undefined);
    } else if (member.isOpen(reply.index)) {
      const index = this.meetingPoint(member, reply);
      if (index === undefined) this.sendSnapshot(reply.from, member);
      else member.probe(index);
    }
  }

  /** Commits what a majority has on disk, if its last entry is of this term: that brings the rest along (§5.4.2). */
  commitByQuorum(): boolean {
    const { id, log, membership, term } = this.core;
    const index = quorumIndex(membership.voters, (voter) =>
      voter === id ? log.stableIndex : (this.progress.get(voter)?.match ?? 0),
    );
    assert(index <= log.lastIndex, 'only what the leader has can be committed');
    return index > log.commit && log.term(index) === term && log.commitTo(index);
  }

  /** Has a majority been heard of since the last call? */
  takeQuorumActive(): boolean {
    const { id, membership } = this.core;
    const heard = membership.voters.filter(
      (voter) => voter === id || this.progress.get(voter)?.isHeard === true,
    );
    for (const member of this.progress.values()) member.isHeard = false;
    return heard.length >= majority(membership.voters.length);
  }

  private add(id: MemberId): MemberLog {
    const { config, log } = this.core;
    const member = new MemberLog(log.lastIndex, config.inflightMessagesMax);
    this.progress.set(id, member);
    return member;
  }

  /** Sends what follows there, or with no bytes only the question whether the logs meet. Gives the last index it covers. */
  private sendAppend(to: MemberId, member: MemberLog, bytesMax: number): number {
    const { log } = this.core;
    // The log has been cut meanwhile. Before a snapshot is sent, the member says where it is now.
    if (log.term(member.next - 1) === undefined) member.probe(log.lastIndex);
    const prevIndex = member.next - 1;
    const prevTerm = log.term(prevIndex);
    assert(prevTerm !== undefined, 'an append follows an entry of the own log');
    const entries = bytesMax > 0 ? log.entries(member.next, log.lastIndex + 1, bytesMax) : [];
    this.core.sendNow(to, { type: 'append', prevIndex, prevTerm, entries, commit: log.commit });
    return prevIndex + entries.length;
  }

  /**
   * The last place where the logs can meet, after a refusal. Up to the entry the member names it has no later term than
   * that entry's, so own entries of later terms are not there: whole terms are skipped (end of §5.3). Undefined when the
   * own log starts after that place.
   */
  private meetingPoint(member: MemberLog, reply: AppendReply): number | undefined {
    const { log } = this.core;
    const from = Math.max(member.match, log.firstIndex - 1);
    const to = Math.min(reply.hintIndex, reply.index - 1);
    return (
      log.lastOfTermsUpTo(reply.hintTerm, from, to) ?? (member.match === from ? from : undefined)
    );
  }

  /** Its refusal has just shown that it is there, and that the log cannot help it (§7). */
  private sendSnapshot(to: MemberId, member: MemberLog): void {
    const { log } = this.core;
    this.core.sendNow(to, { type: 'snapshot', snapshot: log.storedSnapshot() });
    member.snapshotSent(log.lastIndex);
  }
}
