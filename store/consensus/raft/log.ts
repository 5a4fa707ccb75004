// The Raft core's view of the log: the persisted entries (StableLog), followed by an unstable tail
// that is not yet on disk. Invariants:
//
//   applied <= commit <= lastIndex
//   applied <= stableIndex
//   stableIndex + unstable.length == lastIndex
//
// Each save is emitted once and reported once, in order. A truncation in between shortens the range
// that the report covers, so an overwritten entry is never considered persisted.

import assert from 'node:assert/strict';
import type { Entry, SnapshotMetadata, StableLog } from './message.ts';

/** Added to each entry's size, so that size limits also bound the number of empty entries. */
const entryOverheadBytes = 32;
const maxScanBytes = 1 << 20;

interface Save {
  lastIndex: number;
  readonly snapshot: SnapshotMetadata | undefined;
}

export interface UnsavedPart {
  readonly entries: readonly Entry[];
  readonly snapshot: SnapshotMetadata | undefined;
}

/** A peer refers to an entry that this member acknowledged earlier but no longer has. */
export class CommittedEntryMissing extends Error {
  constructor(index: number, lastIndex: number) {
    super(`the cluster counts on entry ${index} of this member, whose log ends at ${lastIndex}`);
    this.name = 'CommittedEntryMissing';
  }
}

/**
 * The leader's log conflicts with a committed entry. Leader Completeness (Raft §5.4.3) rules this
 * out unless a majority has lost data.
 */
export class CommittedEntryReplaced extends Error {
  constructor(index: number, term: number, ownTerm: number) {
    super(
      `the leader has an entry ${index} of term ${term}, where one of term ${ownTerm} is committed here`,
    );
    this.name = 'CommittedEntryReplaced';
  }
}

export class ReplicatedLog {
  /** The highest index known to be stored on a quorum. */
  commit: number;
  /** The highest index emitted for applying. */
  applied: number;
  /** The highest index up to which this log is persisted on the local disk. */
  stableIndex: number;
  readonly #stable: StableLog;
  #unstable: Entry[] = [];
  /** The highest index emitted for saving. */
  #savingIndex: number;
  readonly #saves: Save[] = [];
  /**
   * A snapshot that was restored but not yet saved. It replaces everything before the unstable
   * tail.
   */
  #restored: SnapshotMetadata | undefined;
  #isRestoredEmitted = true;

  constructor(stable: StableLog, commit: number, applied: number) {
    this.#stable = stable;
    this.stableIndex = stable.lastIndex;
    this.#savingIndex = stable.lastIndex;
    // The saved commit index can lag behind `applied`, because it is written only along with
    // entries.
    this.commit = Math.max(commit, applied, stable.firstIndex - 1);
    this.applied = applied;
    assert(applied >= stable.firstIndex - 1, 'the entries not yet applied must still be stored');
    assert(this.commit <= this.lastIndex, 'committed entries must not be lost (Raft §5.4.3)');
  }

  get firstIndex(): number {
    return this.#restored ? this.#restored.index + 1 : this.#stable.firstIndex;
  }

  get lastIndex(): number {
    return this.stableIndex + this.#unstable.length;
  }

  get lastTerm(): number {
    return this.#knownTerm(this.lastIndex);
  }

  get hasUnsavedSnapshot(): boolean {
    return this.#restored !== undefined;
  }

  /** Returns undefined outside [firstIndex - 1, lastIndex]. */
  term(index: number): number | undefined {
    if (index > this.stableIndex) return this.#unstable[index - this.stableIndex - 1]?.term;
    if (this.#restored) return index === this.#restored.index ? this.#restored.term : undefined;
    return index >= this.#stable.firstIndex - 1 ? this.#stable.term(index) : undefined;
  }

  /** Logs with the same term at an index are identical up to it (Log Matching, Raft §5.3). */
  matches(index: number, term: number): boolean {
    return this.term(index) === term;
  }

  /** Throws if the leader's term for `index` conflicts with a locally committed entry. */
  checkCommitted(index: number, term: number): void {
    const ownTerm = index <= this.commit ? this.term(index) : undefined;
    if (ownTerm !== undefined && ownTerm !== term)
      throw new CommittedEntryReplaced(index, term, ownTerm);
  }

  /**
   * Returns true if a log with this last entry is at least as up to date as this one (Raft §5.4.1).
   */
  isUpToDate(lastIndex: number, lastTerm: number): boolean {
    const ownTerm = this.lastTerm;
    return lastTerm > ownTerm || (lastTerm === ownTerm && lastIndex >= this.lastIndex);
  }

  /** Returns the entries in [from, to), limited to `maxBytes` but including at least one. */
  entries(from: number, to: number, maxBytes: number): readonly Entry[] {
    if (from >= to) return [];
    const stableEnd = this.stableIndex + 1;
    if (from >= stableEnd) {
      return sliceByBytes(this.#unstable, from - stableEnd, to - stableEnd, maxBytes);
    }
    const stored = this.#stable.entries(from, Math.min(to, stableEnd), maxBytes);
    if (to <= stableEnd || stored.length < stableEnd - from) return stored;
    const bytesLeft = maxBytes - stored.reduce((sum, entry) => sum + entryBytes(entry), 0);
    const next = this.#unstable[0];
    if (next === undefined || entryBytes(next) > bytesLeft) return stored;
    return [...stored, ...sliceByBytes(this.#unstable, 0, to - stableEnd, bytesLeft)];
  }

  /**
   * Appends an entry after lastIndex. A leader changes its log only this way (Leader Append-Only).
   */
  append(entry: Entry): void {
    assert.equal(entry.index, this.lastIndex + 1, 'a log has no gaps');
    this.#unstable.push(entry);
  }

  /**
   * Appends the leader's entries after a matching prefix. Entries that already match are kept, and
   * a conflicting suffix is truncated (Raft §5.3).
   */
  accept(entries: readonly Entry[]): void {
    const start = entries.findIndex((entry) => !this.matches(entry.index, entry.term));
    const first = entries[start];
    if (first === undefined) return;
    assert(first.index > this.commit, 'a committed entry is never overwritten (Raft §5.4.3)');
    if (first.index <= this.lastIndex) this.#truncate(first.index);
    for (let i = start; i < entries.length; i++) {
      const entry = entries[i];
      if (entry !== undefined) this.append(entry);
    }
  }

  /** Returns true if the commit index advanced. */
  commitTo(index: number): boolean {
    if (index <= this.commit) return false;
    if (index > this.lastIndex) throw new CommittedEntryMissing(index, this.lastIndex);
    this.commit = index;
    return true;
  }
  /**
   * Returns the last index in [from, to] whose term is at most `term`, or undefined if there is
   * none. Terms never decrease along a log, so this is a binary search. The terms of all indexes in
   * the range must be known.
   */
  findLastWithTermAtMost(term: number, from: number, to: number): number | undefined {
    if (from > to || this.#knownTerm(from) > term) return undefined;
    let found = from;
    let end = to;
    // Invariant: terms up to `found` are <= `term`, and terms after `end` are greater.
    while (found < end) {
      const middle = Math.ceil((found + end) / 2);
      if (this.#knownTerm(middle) <= term) found = middle;
      else end = middle - 1;
    }
    return found;
  }

  /** Replaces the whole log with a snapshot (Raft §7). */
  restore(snapshot: SnapshotMetadata): void {
    assert(snapshot.index > this.commit, 'a snapshot must be ahead of the commit index');
    this.#unstable = [];
    this.stableIndex = snapshot.index;
    this.#savingIndex = snapshot.index;
    this.commit = snapshot.index;
    this.applied = snapshot.index;
    this.#restored = snapshot;
    this.#isRestoredEmitted = false;
    // The saves in progress hold replaced entries, so they must not advance `stableIndex`.
    for (const save of this.#saves) save.lastIndex = 0;
  }

  storedSnapshot(): SnapshotMetadata {
    return this.#stable.snapshot();
  }

  get hasUnsaved(): boolean {
    return this.#savingIndex < this.lastIndex || !this.#isRestoredEmitted;
  }

  /** Returns what the driver must save next. Each call needs one saveFinished() call, in order. */
  takeUnsaved(): UnsavedPart {
    const entries = this.#unstable.slice(this.#savingIndex - this.stableIndex);
    const snapshot = this.#isRestoredEmitted ? undefined : this.#restored;
    this.#savingIndex = this.lastIndex;
    this.#isRestoredEmitted = true;
    this.#saves.push({ lastIndex: this.lastIndex, snapshot });
    return { entries, snapshot };
  }

  saveFinished(): void {
    const save = this.#saves.shift();
    assert(save !== undefined, 'only an emitted save can be reported as finished');
    if (save.snapshot !== undefined && save.snapshot === this.#restored) this.#restored = undefined;
    const count = save.lastIndex - this.stableIndex;
    if (count <= 0) return;
    this.#unstable = count === this.#unstable.length ? [] : this.#unstable.slice(count);
    this.stableIndex = save.lastIndex;
  }

  /** Returns the next entries to apply, which are both committed and persisted locally. */
  takeApplicable(maxBytes: number): readonly Entry[] {
    const end = Math.min(this.commit, this.stableIndex);
    if (this.applied >= end) return [];
    const entries = this.entries(this.applied + 1, end + 1, maxBytes);
    this.applied += entries.length;
    return entries;
  }

  /** Returns true if a committed membership change has not yet been emitted for applying. */
  hasUnappliedConfChange(): boolean {
    for (let from = this.applied + 1; from <= this.commit;) {
      const page = this.entries(from, this.commit + 1, maxScanBytes);
      if (page.some((entry) => entry.type === 'conf-change')) return true;
      from += page.length;
    }
    return false;
  }

  #knownTerm(index: number): number {
    const term = this.term(index);
    assert(term !== undefined, `the term at index ${index} must be known`);
    return term;
  }

  #truncate(from: number): void {
    if (from <= this.stableIndex) {
      this.stableIndex = from - 1;
      this.#unstable = [];
    } else {
      this.#unstable.length = from - this.stableIndex - 1;
    }
    this.#savingIndex = Math.min(this.#savingIndex, from - 1);
    for (const save of this.#saves) save.lastIndex = Math.min(save.lastIndex, from - 1);
  }
}

function entryBytes(entry: Entry): number {
  return entry.data.length + entryOverheadBytes;
}

function sliceByBytes(
  entries: readonly Entry[],
  from: number,
  to: number,
  maxBytes: number,
): Entry[] {
  let bytes = 0;
  let end = from;
  for (; end < to; end++) {
    const entry = entries[end];
    if (entry === undefined) break;
    bytes += entryBytes(entry);
    if (bytes > maxBytes && end > from) break;
  }
  return entries.slice(from, end);
}
