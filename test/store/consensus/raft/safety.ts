// Fails on the first violation of Raft's five safety properties (Raft fig. 3) or of linearizable
// reads. It observes only what members save and apply, and the roles that they report.

import assert from 'node:assert/strict';
import { entryText } from './transcript-text.ts';
import type { Entry, MemberId, Ready } from '../../../../store/consensus/raft/message.ts';
import type { Member, ReadOutcome } from '../../../../console/lab/member.ts';

/** The index of the initial membership. */
const startIndex = 1;

export class SafetyChecker {
  /** Every entry that any member has applied, and that is therefore committed. */
  readonly committed: Entry[] = [];
  private readonly leaders = new Map<number, MemberId>();
  /** Maps "term/index" to the entry and the term of its predecessor. */
  private readonly entries = new Map<string, { entry: Entry; previousTerm: number }>();
  private readonly leaderEnds = new Map<MemberId, { term: number; lastIndex: number }>();
  private readonly readFloors = new Map<bigint, number>();

  get lastCommitted(): number {
    return startIndex + this.committed.length;
  }

  readyTaken(member: Member, { state, save, apply }: Ready): void {
    const { raft, disk } = member;
    for (const entry of save?.entries ?? []) this.noteEntry(entry);
    if (save && save.entries.length > 0) this.noteLinks(save.entries);
    for (const entry of apply) this.noteApplied(raft.id, entry);
    if (state?.role === 'leader') {
      this.noteLeader(raft.id, state.term);
      // Leader Completeness. A candidate's whole log is on disk when it requests votes.
      for (const entry of this.committed) {
        if (entry.index < disk.firstIndex) continue;
        if (entry.index <= disk.lastIndex && disk.term(entry.index) === entry.term) continue;
        assert.fail(
          `leader ${String(raft.id)} of term ${String(state.term)} lacks committed ${entryText(entry)}`,
        );
      }
    }
    this.checkAppendOnly(member);
  }

  onReadRequested(id: bigint): void {
    this.readFloors.set(id, this.lastCommitted);
  }

  /** Checks that the read index covers every entry applied anywhere when the read was requested. */
  onReadCompleted({ id, index }: ReadOutcome): void {
    const floor = this.readFloors.get(id);
    assert(floor !== undefined, 'a read is answered once');
    this.readFloors.delete(id);
    if (index !== undefined)
      assert(index >= floor, `read at ${String(index)} misses entries up to ${String(floor)}`);
  }

  /** Election Safety: at most one leader in a term. */
  private noteLeader(id: MemberId, term: number): void {
    const other = this.leaders.get(term) ?? id;
    assert.equal(id, other, `two leaders in term ${String(term)}`);
    this.leaders.set(term, id);
  }

  /** Log Matching, first part: an index and a term identify one entry. */
  private noteEntry(entry: Entry): void {
    const key = `${String(entry.term)}/${String(entry.index)}`;
    const known = this.entries.get(key);
    if (known?.entry === entry) return;
    if (known) assert.deepEqual(known.entry, entry, 'index and term name one entry');
    else this.entries.set(key, { entry, previousTerm: -1 });
  }

  /** Log Matching, second part: by induction, they also identify all earlier entries. */
  private noteLinks(entries: readonly Entry[]): void {
    entries.slice(1).forEach((entry, i) => {
      const previousTerm = entries[i]!.term;
      const known = this.entries.get(`${String(entry.term)}/${String(entry.index)}`)!;
      if (known.previousTerm < 0) known.previousTerm = previousTerm;
      else assert.equal(previousTerm, known.previousTerm, 'equal entries follow equal logs');
    });
  }

  /** State Machine Safety: no two members apply different entries at the same index. */
  private noteApplied(id: MemberId, entry: Entry): void {
    const known = this.committed[entry.index - startIndex - 1];
    if (known === entry) return;
    if (known) {
      assert.deepEqual(entry, known, `member ${String(id)} applied another entry`);
      return;
    }
    assert.equal(entry.index, this.lastCommitted + 1, 'entries are committed in order');
    this.committed.push(entry);
  }

  /** Leader Append-Only: a leader's log only grows. */
  private checkAppendOnly({ raft }: Member): void {
    const { id, term, lastIndex } = raft;
    if (raft.role !== 'leader') {
      this.leaderEnds.delete(id);
      return;
    }
    const before = this.leaderEnds.get(id);
    if (before?.term === term) assert(lastIndex >= before.lastIndex, 'a leader only appends');
    this.leaderEnds.set(id, { term, lastIndex });
  }
}
