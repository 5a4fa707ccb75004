// The follower role: replicates the leader's log, and starts an election when the leader is silent
// (Raft §5.2, §5.3).

import assert from 'node:assert/strict';
import { ForwardedReadIndex } from './forwarded-read-index.ts';
import type { Core, MessageBody, RoleBehavior } from './core.ts';
import type { Message, SnapshotMetadata } from './message.ts';

type Append = Message & { type: 'append' };
type AppendReply = MessageBody & { type: 'append-reply' };

export class Follower implements RoleBehavior {
  readonly name = 'follower';
  readonly #core: Core;
  readonly #reads: ForwardedReadIndex;

  constructor(core: Core) {
    this.#core = core;
    this.#reads = new ForwardedReadIndex(core);
  }

  tick(): void {
    const core = this.#core;
    core.electionElapsed++;
    this.#reads.tick();
    // A single voter does not need to wait for the election timeout.
    if (!core.isOnlyVoter && core.electionElapsed < core.electionTimeoutTicks) return;
    if (!core.isVoter) return;
    core.resetElectionTimer();
    core.transitions.campaign('pre-vote');
  }

  step(message: Message): void {
    const core = this.#core;
    switch (message.type) {
      case 'append':
        core.heardFromLeader(message.from);
        this.#append(message);
        break;
      case 'heartbeat':
        core.heardFromLeader(message.from);
        // The leader caps `commit` at this follower's match index.
        core.log.commitTo(message.commit);
        core.sendNow(message.from, {
          type: 'heartbeat-reply',
          readContext: message.readContext,
        });
        break;
      case 'snapshot':
        core.heardFromLeader(message.from);
        this.#restore(message.snapshot);
        core.sendWhenSaved(message.from, acceptance(core.log.commit));
        break;
      case 'timeout-now':
        core.transitions.campaign('transfer');
        break;
      case 'read-index-reply':
        this.#reads.handleReply(message.readContext, message.index);
        break;
      case 'transfer-leader':
      case 'read-index':
        // These are meant for the leader. The sender will retry.
        break;
      default:
        // Ignore responses to an earlier role of this member.
        break;
    }
  }

  requestRead(id: bigint): void {
    this.#reads.add(id);
  }

  flushReads(): void {
    this.#reads.flush();
  }

  onEntriesEmitted(): void {
    // Only the leader tracks uncommitted bytes.
  }

  saved(): void {
    // The follower's acknowledgements are already queued in `sendAfterSave`.
  }

  stop(): void {
    this.#reads.drop();
  }
  /**
   * Handles AppendEntries. Responses are sent in request order, after the entries are persisted.
   */
  #append({ from, prevIndex, prevTerm, entries, commit }: Append): void {
    const core = this.#core;
    const { log } = core;
    log.checkCommitted(prevIndex, prevTerm);
    for (const { index, term } of entries) log.checkCommitted(index, term);
    // Every leader has all committed entries (Leader Completeness, Raft §5.4.3), so the consistency
    // check is needed only above the commit index.
    if (prevIndex > log.commit && !log.matches(prevIndex, prevTerm)) {
      core.sendWhenSaved(from, this.#rejection(prevIndex, prevTerm));
      return;
    }
    log.accept(entries.filter(({ index }) => index > log.commit));
    // Entries after this index may come from a deposed leader, so they must not be committed.
    const matching = prevIndex + entries.length;
    log.commitTo(Math.min(commit, matching));
    core.sendWhenSaved(from, acceptance(Math.max(matching, log.commit)));
  }

  /**
   * Builds a rejection whose hint is the last local entry that could match the leader's log. The
   * leader has no term above `prevTerm` up to `prevIndex`, so local entries of later terms are
   * skipped (end of Raft §5.3).
   */
  #rejection(prevIndex: number, prevTerm: number): AppendReply {
    const { log } = this.#core;
    const hintIndex = log.findLastWithTermAtMost(
      prevTerm,
      log.commit,
      Math.min(prevIndex, log.lastIndex),
    );
    const hintTerm = hintIndex === undefined ? undefined : log.term(hintIndex);
    assert(
      hintIndex !== undefined && hintTerm !== undefined,
      'a leader has what is committed here, so its term there is no earlier (Raft §5.4.3)',
    );
    return { type: 'append-reply', index: prevIndex, rejected: true, hintIndex, hintTerm };
  }

  #restore(snapshot: SnapshotMetadata): void {
    const core = this.#core;
    if (snapshot.index <= core.log.commit) return;
    if (core.log.matches(snapshot.index, snapshot.term)) {
      // The log already contains everything in the snapshot, so only the commit index advances.
      core.log.commitTo(snapshot.index);
      return;
    }
    core.log.restore(snapshot);
    core.restoreMembership(snapshot.membership);
  }
}

function acceptance(index: number): AppendReply {
  return { type: 'append-reply', index, rejected: false, hintIndex: 0, hintTerm: 0 };
}
