// Applies committed entries to the state machine, in order and exactly once, and resolves the
// proposals that wait for them. It also tracks the membership at each index for WAL snapshot
// records and snapshots, and stores each membership change in the same commit as the applied index.
//
// One entry, such as a delete of a million keys, may span many event-loop iterations. Later entries
// wait for it, while the Raft core keeps running.
import assert from 'node:assert/strict';
import type { StateMachine } from '../state/state-machine.js';
import type { Defer, Steps } from '../state/incremental.js';
import { decodeConfChange } from './raft/membership.js';
import type { Entry, Membership } from './raft/message.js';
import type { Raft } from './raft/raft.js';
import type { TableWrite } from '../backend/backend.js';
import type { Tracer } from '../trace.js';
import type { ConfChanges } from './conf-changes.js';
import { confStateRow } from './conf-state.js';
import type { Proposals } from './proposals.js';

export interface ApplierParts {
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
  readonly driver: () => { applied(): void; fail(error: unknown): void };
}

interface KnownMembership {
  readonly index: number;
  readonly membership: Membership;
}

export class Applier {
  readonly #parts: ApplierParts;
  /** Sorted by index. The membership at an index is that of the last element at or below it. */
  #memberships: KnownMembership[];
  #appliedIndex: number;
  #seenIndex: number;
  /** Batches to apply. The first one stays in the queue until its last entry is applied. */
  #waiting: (readonly Entry[])[] = [];
  #running: Steps<void> | undefined;

  constructor(parts: ApplierParts, start: KnownMembership) {
    this.#parts = parts;
    this.#memberships = [start];
    this.#appliedIndex = Math.max(parts.machine.appliedIndex, start.index);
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
    this.#waiting.push(entries);
    if (this.#running) return;
    this.#running = this.#applyWaiting();
    this.#goOn(this.#running);
  }

  /** Discards the entries that have not been applied yet. */
  stop(): void {
    this.#running = undefined;
    this.#waiting = [];
  }

  /** Runs one step. An error in the first step is thrown; later errors are passed to the driver. */
  #goOn(steps: Steps<void>): void {
    if (steps.next().done) {
      this.#running = undefined;
      return;
    }
    const { defer, driver } = this.#parts;
    defer(() => {
      if (this.#running !== steps) return;
      try {
        this.#goOn(steps);
        driver().applied();
      } catch (error) {
        this.stop();
        driver().fail(error);
      }
    });
  }

  *#applyWaiting(): Steps<void> {
    for (let [entries] = this.#waiting; entries; [entries] = this.#waiting) {
      for (const entry of entries) yield* this.#applyEntry(entry);
      this.#waiting.shift();
    }
  }

  *#applyEntry(entry: Entry): Steps<void> {
    const { machine, proposals, confChanges } = this.#parts;
    this.#seenIndex = entry.index;
    const isNew = entry.index > this.#appliedIndex;
    if (isNew)
      assert.equal(entry.index, this.#appliedIndex + 1, 'entries are applied without gaps');
    // At startup, the membership is rebuilt from the WAL's snapshot record, so configuration
    // changes are replayed even if the backend already contains them.
    const changed = entry.type === 'conf-change' ? this.#change(entry, isNew) : undefined;
    if (!isNew) return;
    if (entry.type === 'normal' && entry.data.length > 0) {
      const commands = proposals.commandsOf(entry.data);
      const results = yield* machine.applySteps(entry.index, entry.term, commands);
      proposals.settle(entry.data, results);
      if (results.some(({ type }) => type === 'member')) this.#parts.onMembers();
    } else {
      machine.apply(entry.index, entry.term, [], changed?.rows);
    }
    this.#appliedIndex = entry.index;
    this.#parts.trace?.mark?.('entered', { index: entry.index, revision: machine.revision });
    proposals.reachedTerm(entry.term);
    confChanges.applied(entry, changed?.membership);
  }

  /** Stops writing to the backend because a snapshot is about to replace the unapplied entries. */
  overtaken(): void {
    const left = this.#waiting.flat().filter((entry) => entry.index > this.#seenIndex);
    this.stop();
    // The Raft core expects applyConfChange for every change that it emitted. It knows that the
    // snapshot already contains these.
    for (const { type, data } of left)
      if (type === 'conf-change') this.#parts.raft.applyConfChange(decodeConfChange(data));
  }

  /** Records that a snapshot has replaced everything up to `index`. */
  installed(index: number, membership: Membership): void {
    this.#memberships = [{ index, membership }];
    this.#appliedIndex = index;
    this.#seenIndex = index;
    this.#parts.proposals.skipped();
    this.#parts.onMembers();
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

  #change(
    entry: Entry,
    isNew: boolean,
  ): { readonly membership: Membership; readonly rows: readonly TableWrite[] } {
    const { raft, machine, onMembers } = this.#parts;
    const change = decodeConfChange(entry.data);
    const membership = raft.applyConfChange(change);
    this.#memberships.push({ index: entry.index, membership });
    const rows = isNew
      ? [
          ...machine.members.changed(change.member, membership, change.context),
          confStateRow(membership),
        ]
      : [];
    onMembers();
    return { membership, rows };
  }
}
