// The durable Raft log (WAL). Entries after the last snapshot are also held in memory, so the
// Raft core can read them synchronously. The segment files are read only at startup. Without a
// disk, only the in-memory log is kept.
import assert from 'node:assert/strict';
import {
  currentFormat,
  type FormatVersion,
  type StorageFormat,
} from '../../backend/storage-format.ts';
import type { Entry, HardState, SnapshotMetadata, StableLog } from '../raft/message.ts';
import type { WalDisk } from './disk.ts';
import { WalCorruptionError } from './frame.ts';
import type { LogIdentity, WalRecord } from './record.ts';
import { Segments } from './segments.ts';

export interface WalOptions {
  /** The identity for a new WAL. An existing WAL keeps the identity that it was created with. */
  readonly identity: LogIdentity;
  /**
   * Where a new WAL starts: index 1 and term 1 with the initial members when bootstrapping, or
   * index 0 and term 0 with no members when joining.
   */
  readonly start: SnapshotMetadata;
  /** The format for a new WAL. Defaults to the current one. */
  readonly formatVersion?: FormatVersion | undefined;
  readonly segmentBytes?: number;
  /** Called before an incomplete last frame is discarded. Damage can look like a torn write. */
  readonly onTornFrame?: ((path: string, offset: number) => void) | undefined;
}

export interface SaveBatch {
  readonly hardState?: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly snapshot?: SnapshotMetadata | undefined;
  /** Set in the first batch of a store that has no data from a restore or a conversion. */
  readonly startsEmpty?: boolean;
}

export const defaultSegmentBytes = 8 << 20;
const emptyHardState: HardState = { term: 0, vote: 0n, commit: 0 };

/** As a record, it means `startsEmpty`. */
export const emptySnapshot: SnapshotMetadata = {
  index: 0,
  term: 0,
  membership: { voters: [], learners: [] },
};

/**
 * Opens a WAL that the caller has found on the disk. Its headers have the identity and the start.
 * @throws WalCorruptionError
 */
export function openExistingWal(
  disk: WalDisk | undefined,
  onTornFrame?: WalOptions['onTornFrame'],
): Wal {
  const identity = { memberId: 0n, clusterId: 0n };
  const log = new Wal(disk, { identity, start: emptySnapshot, onTornFrame });
  assert.ok(!log.isNew, 'the WAL exists');
  return log;
}

export class Wal implements StableLog, StorageFormat {
  readonly #segments: Segments | undefined;
  #identity: LogIdentity;
  #snapshot: SnapshotMetadata;
  #hardState = emptyHardState;
  /** Invariant: #entries[i].index === #snapshot.index + 1 + i. */
  #entries: Entry[] = [];
  /** The total size of the data in #entries. */
  #entriesBytes = 0;
  #isNew = true;
  #startsEmpty = false;
  #formatVersion: FormatVersion = 2;
  /** The latest write of a frame. */
  #lastAppend: Promise<unknown> | undefined;
  /** Set while `upgradeFormat` writes its frame, and for good if that fails. */
  #upgrade: Promise<void> | undefined;

  /**
   * Replays the existing WAL and truncates a torn tail.
   * @throws WalCorruptionError, or an Error if the segments belong to different members.
   */
  constructor(disk: WalDisk | undefined, options: WalOptions) {
    this.#identity = options.identity;
    this.#snapshot = options.start;
    if (!disk) return;
    this.#segments = new Segments(
      disk,
      options.segmentBytes ?? defaultSegmentBytes,
      options.onTornFrame,
    );
    for (const name of disk.list().filter((file) => file.endsWith('.wal.tmp'))) disk.remove(name);
    this.#replay(this.#segments);
    if (this.#isNew) this.#formatVersion = options.formatVersion ?? currentFormat;
  }

  /** True if no WAL was found, so this is the member's first start. */
  get isNew(): boolean {
    return this.#isNew;
  }

  /** True if the replayed log is known to hold every write since the store was empty. */
  get hasEveryWrite(): boolean {
    return this.#startsEmpty && this.#snapshot.index === 1;
  }

  get formatVersion(): FormatVersion {
    return this.#formatVersion;
  }

  get identity(): LogIdentity {
    return this.#identity;
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  get firstIndex(): number {
    return this.#snapshot.index + 1;
  }

  get lastIndex(): number {
    return this.#snapshot.index + this.#entries.length;
  }

  term(index: number): number {
    if (index === this.#snapshot.index) return this.#snapshot.term;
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

  snapshot(): SnapshotMetadata {
    return this.#snapshot;
  }

  /**
   * Writes the batch as one frame and resolves when it is durable. Calls must not overlap. If it
   * rejects, the state of the file is unknown and the member must stop.
   */
  async save(batch: SaveBatch): Promise<void> {
    // A new segment's header must hold the state from before this save, because it can survive a
    // crash that the save does not. A new commit index would point past the end of the log, and a
    // new snapshot record would retain entries that the snapshot replaces.
    const header = this.#buildHeader();
    // A replay starts from the header's snapshot, so it needs every segment with later entries.
    const coveredIndex = this.#snapshot.index;
    this.#updateMemory(batch);
    if (!this.#segments) return;
    if (this.#upgrade) await this.#upgrade;
    const appended = this.#segments.append(toRecords(batch), this.lastIndex, header);
    this.#lastAppend = appended;
    if (await appended) this.#segments.dropCovered(coveredIndex);
  }

  /** May be called during a save. If its write fails, every later save fails too. */
  async upgradeFormat(): Promise<void> {
    let awaited: Promise<unknown> | undefined;
    while (awaited !== this.#lastAppend) {
      awaited = this.#lastAppend;
      await awaited;
    }
    if (this.#formatVersion === currentFormat) return;
    this.#upgrade ??= this.#writeFormat();
    await this.#upgrade;
  }

  async #writeFormat(): Promise<void> {
    await this.#segments?.append([{ type: 'format-3' }], this.lastIndex, this.#buildHeader());
    this.#formatVersion = currentFormat;
    this.#upgrade = undefined;
  }

  #buildHeader(): readonly WalRecord[] {
    const header: WalRecord[] = [
      { type: 'identity', identity: this.#identity },
      { type: 'snapshot', metadata: this.#snapshot },
      { type: 'hard-state', hardState: this.#hardState },
    ];
    // A save that waits for the upgrade may start a segment, and delete the one with its frame.
    if (this.#formatVersion === currentFormat || this.#upgrade) header.push({ type: 'format-3' });
    return header;
  }

  /**
   * Discards the entries up to `metadata`, which must be durable in the backend. Their segment
   * files are deleted at the next roll.
   */
  compactTo(metadata: SnapshotMetadata): void {
    if (metadata.index <= this.#snapshot.index) return;
    assert.ok(metadata.index <= this.lastIndex, 'only entries that exist are compacted');
    const remaining = this.#entries.slice(metadata.index - this.#snapshot.index);
    this.#entries.length -= remaining.length;
    this.#entriesBytes -= totalBytes(this.#entries);
    this.#entries = remaining;
    this.#snapshot = metadata;
  }

  /** See `Segments.endSegment`. */
  endSegment(): () => boolean {
    return this.#segments?.endSegment() ?? (() => true);
  }

  /**
   * Returns the index to compact to in order to retain a tail, ending at `limit`, of at most
   * `entries` entries and `bytes` bytes.
   */
  findCompactionIndex(limit: number, entries: number, bytes: number): number {
    let index = Math.min(limit, this.lastIndex);
    const floor = Math.max(this.#snapshot.index, index - entries);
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
      this.#snapshot = batch.snapshot;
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
    // Segments before the newest snapshot may have been deleted, so the log starts there
    // regardless of older segment headers.
    for (const record of segments.readNewestHeader() ?? [])
      if (record.type === 'snapshot') this.#snapshot = record.metadata;
    segments.read((records, isHeader, path) => {
      for (const record of records) {
        if (record.type === 'snapshot' && !isHeader) this.#replaySnapshot(record.metadata);
        else this.#replayRecord(record, path);
      }
      return this.lastIndex;
    });
  }

  /**
   * Discards all replayed entries, even those after the snapshot, which replaced the whole log.
   */
  #replaySnapshot(metadata: SnapshotMetadata): void {
    if (metadata.index === emptySnapshot.index) this.#startsEmpty = true;
    const isNewer = metadata.index > this.#snapshot.index;
    this.#updateMemory({ entries: [], snapshot: isNewer ? metadata : this.#snapshot });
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
      case 'format-3':
        this.#formatVersion = 3;
        return;
      case 'snapshot':
      case 'seed':
        // No header has a later snapshot than the newest, from which the replay started.
        return;
      case 'entry':
        if (record.entry.index > this.lastIndex + 1)
          throw new WalCorruptionError(
            path,
            0,
            `the earlier file with entry ${this.lastIndex + 1} is missing`,
          );
        if (record.entry.index > this.#snapshot.index)
          this.#updateMemory({ entries: [record.entry] });
        // The backend already has this entry, but it still overwrites those after it (Raft §5.3).
        else this.#updateMemory({ entries: [], snapshot: this.#snapshot });
    }
  }
}

function toRecords({ entries, snapshot, hardState, startsEmpty }: SaveBatch): readonly WalRecord[] {
  const records: WalRecord[] = entries.map((entry) => ({ type: 'entry', entry }));
  if (snapshot) records.unshift({ type: 'snapshot', metadata: snapshot });
  if (startsEmpty === true) records.unshift({ type: 'snapshot', metadata: emptySnapshot });
  if (hardState) records.push({ type: 'hard-state', hardState });
  return records;
}

const totalBytes = (entries: readonly Entry[]): number =>
  entries.reduce((bytes, { data }) => bytes + data.length, 0);
