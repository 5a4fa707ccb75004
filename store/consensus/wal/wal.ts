// The durable Raft log (WAL). Entries after the last snapshot mark are also held in memory, so the
// Raft core can read them synchronously. The segment files are read only at startup. Without a
// disk, only the in-memory log is kept.
import assert from 'node:assert/strict';
import type { Entry, HardState, SnapshotMark, StableLog } from '../raft/message.js';
import type { WalDisk } from './disk.js';
import type { LogIdentity, WalRecord } from './record.js';
import { Segments } from './segments.js';

export interface WalOptions {
  /** The identity for a new WAL. An existing WAL keeps the identity that it was created with. */
  readonly identity: LogIdentity;
  /**
   * Where a new WAL starts: index 1 and term 1 with the initial members when bootstrapping, or
   * index 0 and term 0 with no members when joining.
   */
  readonly start: SnapshotMark;
  readonly segmentBytes?: number;
}

export interface SaveBatch {
  readonly hardState?: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly snapshot?: SnapshotMark | undefined;
}

export const defaultSegmentBytes = 8 << 20;
const emptyHardState: HardState = { term: 0, vote: 0n, commit: 0 };

export class Wal implements StableLog {
  readonly #segments: Segments | undefined;
  #identity: LogIdentity;
  #mark: SnapshotMark;
  #hardState = emptyHardState;
  /** Invariant: #entries[i].index === #mark.index + 1 + i. */
  #entries: Entry[] = [];
  /** The total size of the data in #entries. */
  #entriesBytes = 0;
  #isNew = true;

  /**
   * Replays the existing WAL and truncates a torn tail.
   * @throws WalCorruptionError, or an Error if the segments belong to different members.
   */
  constructor(disk: WalDisk | undefined, options: WalOptions) {
    this.#identity = options.identity;
    this.#mark = options.start;
    if (!disk) return;
    this.#segments = new Segments(disk, options.segmentBytes ?? defaultSegmentBytes);
    for (const name of disk.list().filter((file) => file.endsWith('.wal.tmp'))) disk.remove(name);
    this.#replay(this.#segments);
  }

  /** True if no WAL was found, so this is the member's first start. */
  get isNew(): boolean {
    return this.#isNew;
  }

  get identity(): LogIdentity {
    return this.#identity;
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  get firstIndex(): number {
    return this.#mark.index + 1;
  }

  get lastIndex(): number {
    return this.#mark.index + this.#entries.length;
  }

  term(index: number): number {
    if (index === this.#mark.index) return this.#mark.term;
    return this.#at(index).term;
  }

  entries(from: number, to: number, maxBytes: number): readonly Entry[] {
    assert.ok(from >= this.firstIndex && to <= this.lastIndex + 1, 'range is in the log');
    const start = from - this.firstIndex;
    let end = start;
    let bytes = 0;
    for (; end < to - this.firstIndex; end++) {
      bytes += this.#entries[end]?.data.length ?? 0;
      if (bytes > maxBytes && end > start) break;
    }
    return this.#entries.slice(start, end);
  }

  /** The total data size of the entries in memory. */
  get entriesBytes(): number {
    return this.#entriesBytes;
  }

  snapshot(): SnapshotMark {
    return this.#mark;
  }

  /**
   * Writes the batch as one frame and resolves when it is durable. Calls must not overlap. If it
   * rejects, the state of the file is unknown and the member must stop.
   */
  async save(batch: SaveBatch): Promise<void> {
    // A new segment's header must hold the state from before this save, because it can survive a
    // crash that the save does not. A new commit index would point past the end of the log, and a
    // new snapshot mark would retain entries that the snapshot replaces.
    const header: readonly WalRecord[] = [
      { type: 'identity', identity: this.#identity },
      { type: 'mark', mark: this.#mark },
      { type: 'hard-state', hardState: this.#hardState },
    ];
    this.#updateMemory(batch);
    if (!this.#segments) return;
    const isRolled = await this.#segments.append(toRecords(batch), this.lastIndex, header);
    if (isRolled) this.#segments.dropCovered(this.#mark.index);
  }

  /**
   * Discards the entries up to `mark`, which must be durable in the backend. Their segment files
   * are deleted at the next roll.
   */
  compactTo(mark: SnapshotMark): void {
    if (mark.index <= this.#mark.index) return;
    assert.ok(mark.index <= this.lastIndex, 'only entries that exist are compacted');
    const remaining = this.#entries.slice(mark.index - this.#mark.index);
    this.#entries.length -= remaining.length;
    this.#entriesBytes -= totalBytes(this.#entries);
    this.#entries = remaining;
    this.#mark = mark;
  }

  /**
   * Returns the index to compact to in order to retain a tail, ending at `limit`, of at most
   * `entries` entries and `bytes` bytes.
   */
  findCompactionIndex(limit: number, entries: number, bytes: number): number {
    let index = Math.min(limit, this.lastIndex);
    const floor = Math.max(this.#mark.index, index - entries);
    let retainedBytes = 0;
    while (index > floor) {
      retainedBytes += this.#at(index).data.length;
      if (retainedBytes > bytes) break;
      index--;
    }
    return index;
  }

  close(): void {
    this.#segments?.close();
  }

  #at(index: number): Entry {
    const entry = this.#entries[index - this.firstIndex];
    assert.ok(entry, `entry ${index} is in the log`);
    return entry;
  }

  #updateMemory(batch: SaveBatch): void {
    if (batch.hardState) this.#hardState = batch.hardState;
    if (batch.snapshot) {
      // A snapshot from the leader replaces the whole log (Raft §7).
      this.#entries = [];
      this.#entriesBytes = 0;
      this.#mark = batch.snapshot;
    }
    const [first] = batch.entries;
    if (!first) return;
    assert.ok(first.index >= this.firstIndex, 'committed entries are never overwritten');
    assert.ok(first.index <= this.lastIndex + 1, 'the log has no holes');
    this.#entriesBytes -= totalBytes(this.#entries.splice(first.index - this.firstIndex));
    for (const entry of batch.entries) this.#entries.push(entry);
    this.#entriesBytes += totalBytes(batch.entries);
  }

  #replay(segments: Segments): void {
    // Segments before the newest mark may have been deleted, so the log starts at that mark
    // regardless of older segment headers.
    for (const record of segments.readNewestHeader() ?? [])
      if (record.type === 'mark') this.#mark = record.mark;
    segments.read((records, isHeader, path) => {
      for (const record of records) {
        if (record.type === 'mark' && !isHeader) this.#replaySnapshot(record.mark);
        else this.#replayRecord(record, path);
      }
      return this.lastIndex;
    });
  }

  /**
   * Discards everything replayed so far, even entries after `mark`: a snapshot replaced the log.
   */
  #replaySnapshot(mark: SnapshotMark): void {
    const isNewer = mark.index > this.#mark.index;
    this.#updateMemory({ entries: [], snapshot: isNewer ? mark : this.#mark });
  }

  #replayRecord(record: WalRecord, path: string): void {
    switch (record.type) {
      case 'identity': {
        const { memberId, clusterId } = this.#identity;
        const isSame =
          record.identity.memberId === memberId && record.identity.clusterId === clusterId;
        if (!this.#isNew && !isSame)
          throw new Error(`${path} belongs to another member or cluster`);
        this.#isNew = false;
        this.#identity = record.identity;
        return;
      }
      case 'hard-state':
        this.#hardState = record.hardState;
        return;
      case 'mark': {
        const { mark } = record;
        if (mark.index <= this.#mark.index) return;
        if (mark.index <= this.lastIndex && this.term(mark.index) === mark.term)
          this.compactTo(mark);
        else this.#updateMemory({ entries: [], snapshot: mark });
        return;
      }
      case 'seed':
        return;
      case 'entry':
        // The backend already has this entry. Its segment was retained for later entries.
        if (record.entry.index <= this.#mark.index) return;
        this.#updateMemory({ entries: [record.entry] });
    }
  }
}

function toRecords({ entries, snapshot, hardState }: SaveBatch): readonly WalRecord[] {
  const records: WalRecord[] = entries.map((entry) => ({ type: 'entry', entry }));
  if (snapshot) records.unshift({ type: 'mark', mark: snapshot });
  if (hardState) records.push({ type: 'hard-state', hardState });
  return records;
}

const totalBytes = (entries: readonly Entry[]): number =>
  entries.reduce((bytes, { data }) => bytes + data.length, 0);
