// Applies committed entries to the state machine, in order and exactly once, and resolves the
// proposals that wait for them. It also tracks the membership at each index for WAL snapshot
// records and snapshots, and stores each membership change in the same commit as the applied index.
//
// One entry, such as a delete of a million keys, may span many event-loop iterations. Later entries
// wait for it, while the Raft core keeps running.
import assert from 'node:assert/strict';
import type { StateMachine } from '../state/state-machine.ts';
import { decodeConfChange } from './raft/membership.ts';
import type { Entry, Membership } from './raft/message.ts';
import type { Raft } from './raft/raft.ts';
import type { BackendWrite } from '../backend/backend.ts';
import type { Tracer } from '../trace.ts';
import type { ConfChanges } from './conf-changes.ts';
import { confStateWrite } from './conf-state.ts';
import type { Proposals } from './proposals.ts';
import type { Incremental } from '../../runtime/scheduler/incremental.ts';
import type { Defer } from '../../runtime/scheduler/scheduler.ts';

export interface ApplierDeps {
  readonly machine: StateMachine;
  readonly proposals: Proposals;
  readonly confChanges: ConfChanges;
  /** Activates committed membership changes in the Raft core. */
  readonly raft: Pick<Raft, 'applyConfChange'>;
  /** Called when the members or their URLs change, including during replay at startup. */
  readonly onMembers: () => void;
  readonly defer: Defer;
  readonly trace?: Tracer;
  /** Returns the driver, which is notified when a deferred apply makes progress or fails. */
  readonly driver: () => { onApplied(): void; fail(error: unknown): void };
}

interface IndexedMembership {
  readonly index: number;
  readonly membership: Membership;
}

export class Applier {
  readonly #deps: ApplierDeps;
  /** Sorted by index. The membership at an index is that of the last element at or below it. */
  #memberships: IndexedMembership[];
  #appliedIndex: number;
  #seenIndex: number;
  /** Batches to apply. The first one stays in the queue until its last entry is applied. */
  #queue: (readonly Entry[])[] = [];
  #running: Incremental<void> | undefined;

  constructor(deps: ApplierDeps, start: IndexedMembership) {
    this.#deps = deps;
    this.#memberships = [start];
    this.#appliedIndex = Math.max(deps.machine.appliedIndex, start.index);
    this.#seenIndex = start.index;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /**
   * The index of the last entry processed, even if the backend already contained it. The membership
   * is known up to this index.
   */
  get seenIndex(): number {
    return this.#seenIndex;
  }

  /**
   * Applies entries synchronously if possible. If an entry exceeds the work budget, applying
   * continues in later event-loop iterations.
   */
  apply(entries: readonly Entry[]): void {
    if (entries.length === 0) return;
    this.#queue.push(entries);
    if (this.#running) return;
    this.#running = this.#applyQueue();
    this.#step(this.#running);
  }

  /** Discards the entries that have not been applied yet. */
  stop(): void {
    this.#running = undefined;
    this.#queue = [];
  }

  /** Runs one step. An error in the first step is thrown; later errors are passed to the driver. */
  #step(steps: Incremental<void>): void {
    if (steps.next().done) {
      this.#running = undefined;
      return;
    }
    const { defer, driver } = this.#deps;
    defer(() => {
      if (this.#running !== steps) return;
      try {
        this.#step(steps);
        driver().onApplied();
      } catch (error) {
        this.stop();
        driver().fail(error);
      }
    });
  }

  *#applyQueue(): Incremental<void> {
    for (let [entries] = this.#queue; entries; [entries] = this.#queue) {
      for (const entry of entries) yield* this.#applyEntry(entry);
      this.#queue.shift();
    }
  }

  *#applyEntry(entry: Entry): Incremental<void> {
    const { machine, proposals, confChanges } = this.#deps;
    this.#seenIndex = entry.index;
    const isNew = entry.index > this.#appliedIndex;
    if (isNew)
      assert.equal(entry.index, this.#appliedIndex + 1, 'entries are applied without gaps');
    // At startup, the membership is rebuilt from the WAL's snapshot record, so configuration
    // changes are replayed even if the backend already contains them.
    const changed = entry.type === 'conf-change' ? this.#applyConfChange(entry, isNew) : undefined;
    if (!isNew) return;
    if (entry.type === 'normal' && entry.data.length > 0) {
      const commands = proposals.getCommands(entry.data);
      const results = yield* machine.applySteps(entry.index, entry.term, commands);
      proposals.settle(entry.data, results);
      if (results.some(({ type }) => type === 'member')) this.#deps.onMembers();
    } else {
      machine.apply(entry.index, entry.term, [], changed?.writes);
    }
    this.#appliedIndex = entry.index;
    this.#deps.trace?.mark?.('entryApplied', { index: entry.index, revision: machine.revision });
    proposals.onTermApplied(entry.term);
    confChanges.onApplied(entry, changed?.membership);
  }

  /** Stops writing to the backend because a snapshot is about to replace the unapplied entries. */
  abortForSnapshot(): void {
    const remaining = this.#queue.flat().filter((entry) => entry.index > this.#seenIndex);
    this.stop();
    // The Raft core expects applyConfChange for every change that it emitted. It knows that the
    // snapshot already contains these.
    for (const { type, data } of remaining)
      if (type === 'conf-change') this.#deps.raft.applyConfChange(decodeConfChange(data));
  }

  /** Records that a snapshot has replaced everything up to `index`. */
  onSnapshotInstalled(index: number, membership: Membership): void {
    this.#memberships = [{ index, membership }];
    this.#appliedIndex = index;
    this.#seenIndex = index;
    this.#deps.proposals.onSnapshotInstalled();
    this.#deps.onMembers();
  }

  membershipAt(index: number): Membership {
    const known = this.#memberships.findLast((at) => at.index <= index);
    assert.ok(known, 'the membership is known for every index in the WAL');
    return known.membership;
  }

  /** Discards memberships that apply only to indexes before `index`. */
  forgetBefore(index: number): void {
    const from = this.#memberships.findLastIndex((at) => at.index <= index);
    if (from > 0) this.#memberships = this.#memberships.slice(from);
  }

  #applyConfChange(
    entry: Entry,
    isNew: boolean,
  ): { readonly membership: Membership; readonly writes: readonly BackendWrite[] } {
    const { raft, machine, onMembers } = this.#deps;
    const change = decodeConfChange(entry.data);
    const membership = raft.applyConfChange(change);
    this.#memberships.push({ index: entry.index, membership });
    const writes = isNew
      ? [
          ...machine.members.applyConfChange(change.member, membership, change.context),
          confStateWrite(membership),
        ]
      : [];
    onMembers();
    return { membership, writes };
  }
}
