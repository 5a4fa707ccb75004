// A minimal driver for the Raft lab and the Raft tests: the core, a disk that can lose unsaved
// data, and a state machine that lists the applied entries. The caller delivers the messages.

import assert from 'node:assert/strict';
import { Raft } from '../../store/consensus/raft/raft.ts';
import { decodeConfChange } from '../../store/consensus/raft/membership.ts';
import type {
  Entry,
  HardState,
  MemberId,
  Membership,
  Message,
  RaftConfig,
  Ready,
  SnapshotMetadata,
  StableLog,
} from '../../store/consensus/raft/message.ts';

/** The state machine's state: every applied entry, in order. */
export type State = readonly Entry[];

export interface Checkpoint {
  readonly mark: SnapshotMetadata;
  readonly state: State;
}

type Save = NonNullable<Ready['save']>;

export class MemoryDisk implements StableLog {
  hardState: HardState;
  checkpoint: Checkpoint;
  #list: Entry[] = [];
  #startIndex = 0;
  #startTerm = 0;

  /**
   * In the store, initial members start at index 1, which represents their membership. In the Raft
   * paper, they start at index 0. A joiner has no membership, and starts empty.
   */
  constructor(membership?: Membership, start = { index: 1, term: 1 }) {
    const mark = membership
      ? { ...start, membership }
      : { index: 0, term: 0, membership: { voters: [], learners: [] } };
    this.checkpoint = { mark, state: [] };
    this.hardState = { term: mark.term, vote: 0n, commit: mark.index };
    this.#startIndex = mark.index;
    this.#startTerm = mark.term;
  }

  get firstIndex(): number {
    return this.#startIndex + 1;
  }

  get lastIndex(): number {
    return this.#startIndex + this.#list.length;
  }

  term(index: number): number {
    if (index === this.#startIndex) return this.#startTerm;
    return this.#at(index).term;
  }

  entries(from: number, to: number, maxBytes: number): readonly Entry[] {
    const entries: Entry[] = [];
    let bytes = 0;
    for (let index = from; index < to; index++) {
      const entry = this.#at(index);
      bytes += entry.data.length + 32;
      if (bytes > maxBytes && entries.length > 0) break;
      entries.push(entry);
    }
    return entries;
  }

  snapshot(): SnapshotMetadata {
    return this.checkpoint.mark;
  }

  write(save: Save, received: ReadonlyMap<number, Checkpoint>): void {
    if (save.snapshot) {
      const checkpoint = received.get(save.snapshot.index);
      assert(checkpoint !== undefined, 'a snapshot is received before it is saved');
      this.#install(checkpoint);
    }
    this.#writeEntries(save.entries);
    if (save.hardState) this.hardState = save.hardState;
  }

  /** Simulates a crash during a save: some entries were persisted, but the hard state was not. */
  tear(save: Save, entryCount: number): void {
    if (!save.snapshot) this.#writeEntries(save.entries.slice(0, entryCount));
  }

  /** Drops the log up to `index`, which the checkpoint must cover. */
  compact(index: number): void {
    if (index <= this.#startIndex || index > this.checkpoint.mark.index) return;
    const term = this.term(index);
    this.#list = this.#list.slice(index - this.#startIndex);
    this.#startIndex = index;
    this.#startTerm = term;
  }

  #install(checkpoint: Checkpoint): void {
    this.checkpoint = checkpoint;
    this.#list = [];
    this.#startIndex = checkpoint.mark.index;
    this.#startTerm = checkpoint.mark.term;
  }

  #writeEntries(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    this.#list.length = first.index - this.#startIndex - 1;
    this.#list.push(...entries);
  }

  #at(index: number): Entry {
    const entry = this.#list[index - this.#startIndex - 1];
    if (entry === undefined) throw new Error(`no entry ${String(index)} on disk`);
    return entry;
  }
}

/** A message and, for a snapshot, the state that it carries. */
export interface Packet {
  readonly message: Message;
  readonly checkpoint?: Checkpoint;
}

export interface ReadOutcome {
  readonly id: bigint;
  /** Undefined if the read was dropped. */
  readonly index: number | undefined;
}

export type Settings = Pick<
  RaftConfig,
  | 'electionTicks'
  | 'heartbeatTicks'
  | 'maxAppendBytes'
  | 'maxInflightMessages'
  | 'maxUncommittedBytes'
  | 'random'
>;

export const defaultSettings: Settings = {
  electionTicks: 10,
  heartbeatTicks: 2,
  maxAppendBytes: 4096,
  maxInflightMessages: 4,
  maxUncommittedBytes: 1 << 16,
  random: () => 0.5,
};

/** Neither Jest nor a browser can time out a synchronous loop. */
const maxReadies = 1_000;

export class Member {
  readonly raft: Raft;
  readonly disk: MemoryDisk;
  state: Entry[];
  readonly reads: ReadOutcome[] = [];
  /** The Readies whose save has not finished, oldest first. */
  readonly unsaved: Ready[] = [];
  /** Unless this is set, a new commit index is announced at once, as if the driver's timer had no delay. */
  defersCommit = false;
  onReady: (ready: Ready) => void = () => undefined;
  #applied: { index: number; term: number };
  readonly #received = new Map<number, Checkpoint>();

  constructor(id: MemberId, disk: MemoryDisk, settings: Settings) {
    const { mark, state } = disk.checkpoint;
    this.disk = disk;
    this.state = [...state];
    this.#applied = mark;
    this.raft = new Raft(
      {
        ...settings,
        id,
        hardState: disk.hardState,
        membership: mark.membership,
        applied: mark.index,
      },
      disk,
    );
  }

  get appliedIndex(): number {
    return this.#applied.index;
  }

  receive({ message, checkpoint }: Packet): void {
    if (checkpoint) this.#received.set(checkpoint.mark.index, checkpoint);
    this.raft.step(message);
  }

  /** Processes every available Ready and returns the messages that can be sent immediately. */
  collect(): Packet[] {
    const outgoing: Packet[] = [];
    let count = 0;
    if (!this.defersCommit) this.raft.announceCommit(this.raft.commit);
    for (let ready = this.raft.takeReady(); ready; ready = this.raft.takeReady()) {
      if (++count > maxReadies) throw new Error('the core does not stop emitting Readies');
      this.onReady(ready);
      outgoing.push(...ready.send.map((message) => this.#pack(message)));
      for (const entry of ready.apply) this.#apply(entry);
      this.reads.push(...ready.reads);
      for (const id of ready.droppedReads) this.reads.push({ id, index: undefined });
      if (ready.save ?? this.unsaved.length > 0) this.unsaved.push(ready);
      else outgoing.push(...ready.sendAfterSave.map((message) => this.#pack(message)));
    }
    return outgoing;
  }

  /** Completes the oldest save and returns the messages that were waiting for it. */
  finishSave(): Packet[] {
    const ready = this.unsaved.shift();
    if (!ready) return [];
    if (ready.save) this.disk.write(ready.save, this.#received);
    if (ready.save?.snapshot) {
      this.state = [...this.disk.checkpoint.state];
      this.#applied = this.disk.checkpoint.mark;
    }
    this.raft.saved(ready);
    return ready.sendAfterSave.map((message) => this.#pack(message));
  }

  /** Persists the state machine at its applied index. */
  saveCheckpoint(): void {
    const mark = { ...this.#applied, membership: this.raft.membership };
    this.disk.checkpoint = { mark, state: [...this.state] };
  }

  #apply(entry: Entry): void {
    if (entry.index !== this.#applied.index + 1)
      throw new Error(`applied ${String(entry.index)} after ${String(this.#applied.index)}`);
    if (entry.type === 'conf-change') this.raft.applyConfChange(decodeConfChange(entry.data));
    this.state.push(entry);
    this.#applied = { index: entry.index, term: entry.term };
  }

  #pack(message: Message): Packet {
    if (message.type !== 'snapshot') return { message };
    return { message, checkpoint: this.disk.checkpoint };
  }
}
