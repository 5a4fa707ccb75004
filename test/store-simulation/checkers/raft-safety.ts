// Checks Raft's five safety properties (Raft fig. 3) by observing what members persist, apply and
// send, and which role they report. The checker outlives restarts, so it detects violations that
// span them.
import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import type { Entry, MemberId, Message, Ready } from '../../../store/consensus/raft/message.ts';

/** The part of a member's Raft state that the checker reads. */
export interface WatchedRaft {
  readonly id: MemberId;
  readonly role: string;
  readonly term: number;
  readonly lastIndex: number;
  /** Returns undefined if the index is outside the log. */
  termAt(index: number): number | undefined;
  /** The index just before the log's first entry. */
  readonly logStart: number;
}

interface KnownEntry {
  readonly hash: number;
  previousTerm: number | undefined;
}

export class RaftSafety {
  /** Index of the initial membership. Entries follow it. */
  readonly #start: number;
  /** Called once per entry, in index order, when the first member applies it. */
  readonly #onCommitted: (entry: Entry) => void;
  readonly #committed: { readonly term: number; readonly hash: number }[] = [];
  readonly #leaders = new Map<number, MemberId>();
  readonly #entries = new Map<string, KnownEntry>();
  readonly #leaderEnds = new Map<MemberId, { term: number; lastIndex: number }>();
  /** Maps 'member/term' to the candidate that received the vote. */
  readonly #votes = new Map<string, MemberId>();

  constructor(start: number, onCommitted: (entry: Entry) => void) {
    this.#start = start;
    this.#onCommitted = onCommitted;
  }

  get lastCommitted(): number {
    return this.#start + this.#committed.length;
  }

  readyTaken(raft: WatchedRaft, { state, save, apply }: Ready): void {
    this.#noteSaved(save?.entries ?? []);
    for (const entry of apply) this.#noteApplied(raft.id, entry);
    if (state?.role === 'leader') {
      this.#noteLeader(raft.id, state.term);
      this.#checkCompleteness(raft, state.term);
    }
    this.#checkAppendOnly(raft);
  }

  sent(message: Message): void {
    const { from, to, term, type } = message;
    if (type === 'append' || type === 'heartbeat') this.#noteLeader(from, term);
    if (type === 'vote') this.#noteVote(from, term, from);
    if (type === 'vote-reply' && message.granted) this.#noteVote(from, term, to);
  }

  /** Election Safety: at most one leader in a term. */
  #noteLeader(id: MemberId, term: number): void {
    const other = this.#leaders.get(term);
    if (other === undefined) this.#leaders.set(term, id);
    else if (other !== id)
      assert.fail(`election safety: ${String(id)} and ${String(other)} lead in term ${term}`);
  }

  /** Election Safety depends on each member voting at most once per term, even across restarts. */
  #noteVote(voter: MemberId, term: number, candidate: MemberId): void {
    const key = `${String(voter)}/${term}`;
    const other = this.#votes.get(key);
    if (other === undefined) this.#votes.set(key, candidate);
    else if (other !== candidate)
      assert.fail(
        `election safety: ${String(voter)} votes for ${String(candidate)} and ${String(other)} in term ${term}`,
      );
  }

  /** Log Matching: an index and a term identify one entry and, by induction, all earlier ones. */
  #noteSaved(entries: readonly Entry[]): void {
    let previous: Entry | undefined;
    for (const entry of entries) {
      const key = `${entry.term}/${entry.index}`;
      const hash = hashOf(entry);
      const known = this.#entries.get(key) ?? { hash, previousTerm: undefined };
      this.#entries.set(key, known);
      if (known.hash !== hash) assert.fail(`log matching: two entries ${key}`);
      if (previous) {
        known.previousTerm ??= previous.term;
        if (known.previousTerm !== previous.term)
          assert.fail(`log matching: ${key} follows different logs`);
      }
      previous = entry;
    }
  }

  /** State Machine Safety: no two members apply different entries at the same index. */
  #noteApplied(id: MemberId, entry: Entry): void {
    const { index, term } = entry;
    const known = this.#committed[index - this.#start - 1];
    const hash = hashOf(entry);
    if (!known) {
      assert.equal(index, this.lastCommitted + 1, `${String(id)} applies beyond what is committed`);
      this.#committed.push({ term, hash });
      this.#onCommitted(entry);
    } else if (known.term !== term || known.hash !== hash) {
      assert.fail(`state machine safety: ${String(id)} applies another entry ${term}/${index}`);
    }
  }

  /** Leader Completeness: an elected leader has every committed entry. */
  #checkCompleteness(raft: WatchedRaft, leaderTerm: number): void {
    this.#committed.forEach(({ term }, i) => {
      const index = this.#start + 1 + i;
      if (index <= raft.logStart || raft.termAt(index) === term) return;
      assert.fail(
        `leader completeness: ${String(raft.id)}, leader of term ${leaderTerm}, lacks ${term}/${index}`,
      );
    });
  }

  /** Leader Append-Only: a leader's log only grows. */
  #checkAppendOnly({ id, role, term, lastIndex }: WatchedRaft): void {
    if (role !== 'leader') {
      this.#leaderEnds.delete(id);
      return;
    }
    const before = this.#leaderEnds.get(id);
    if (before?.term === term && lastIndex < before.lastIndex)
      assert.fail(`leader append-only: ${String(id)} cuts its log to ${lastIndex}`);
    this.#leaderEnds.set(id, { term, lastIndex });
  }
}

function hashOf({ type, data }: Entry): number {
  return crc32(data, type === 'normal' ? 0 : 1);
}
