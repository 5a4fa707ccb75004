// Tracks pending membership changes. Only the leader proposes them, one at a time. The outcome is
// decided by the entry that is applied at the index that the change was assigned.
import { StoreError } from '../errors.ts';
import type { ConfChange, Entry, Membership } from './raft/message.ts';
import type { Raft } from './raft/raft.ts';

interface Waiter {
  readonly change: ConfChange;
  readonly deadlineMs: number;
  readonly resolve: (membership: Membership) => void;
  readonly reject: (error: StoreError) => void;
}

interface ProposedChange extends Waiter {
  readonly term: number;
}

export class ConfChanges {
  readonly #timeoutMs: number;
  #queued: Waiter[] = [];
  readonly #proposed = new Map<number, ProposedChange>();
  #isClosed = false;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  add(change: ConfChange, nowMs: number): Promise<Membership> {
    if (this.#isClosed) return Promise.reject(new StoreError('stopped'));
    return new Promise((resolve, reject) => {
      this.#queued.push({ change, deadlineMs: nowMs + this.#timeoutMs, resolve, reject });
    });
  }

  propose(raft: Raft): void {
    const waiters = this.#queued;
    this.#queued = [];
    for (const waiter of waiters) {
      const outcome = raft.proposeConfChange(waiter.change);
      if (outcome === 'accepted')
        this.#proposed.set(raft.lastIndex, { ...waiter, term: raft.term });
      else if (outcome === 'not-leader') waiter.reject(new StoreError('not-leader'));
      else waiter.reject(new StoreError('too-many-requests'));
    }
  }

  /** `membership` is the resulting membership if the entry was a configuration change. */
  onApplied(entry: Entry, membership: Membership | undefined): void {
    const waiter = this.#proposed.get(entry.index);
    if (!waiter) return;
    this.#proposed.delete(entry.index);
    // Another leader overwrote the entry, so the change can never commit.
    if (waiter.term !== entry.term) waiter.reject(new StoreError('leader-changed'));
    // Raft replaced the change with an empty entry because another change was in progress.
    else if (!membership) waiter.reject(new StoreError('too-many-requests'));
    else waiter.resolve(membership);
  }

  tick(nowMs: number): void {
    for (const [index, waiter] of this.#proposed) {
      if (waiter.deadlineMs > nowMs) continue;
      this.#proposed.delete(index);
      waiter.reject(new StoreError('timeout'));
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const waiter of [...this.#queued, ...this.#proposed.values()])
      waiter.reject(new StoreError('stopped'));
    this.#queued = [];
    this.#proposed.clear();
  }
}
