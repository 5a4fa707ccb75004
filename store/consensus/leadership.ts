// Tracks the current leader, and whether this member is ready to act as leader.
import type { Clock } from '../../runtime/time/clock.ts';
import { StoreError } from '../errors.ts';
import { noMember, type MemberId } from './raft/message.ts';
import type { Raft } from './raft/raft.ts';

export class Leadership {
  readonly #raft: Raft;
  readonly #appliedIndex: () => number;
  readonly #clock: Clock;
  /** The index that this member must apply before it acts as leader in the current term. */
  #termStartIndex = Infinity;
  #leaderTerm = 0;
  #wasLeading = false;
  readonly #listeners = new Set<() => void>();

  constructor(raft: Raft, appliedIndex: () => number, clock: Clock) {
    this.#raft = raft;
    this.#appliedIndex = appliedIndex;
    this.#clock = clock;
  }

  get isLeader(): boolean {
    return this.#raft.role === 'leader';
  }

  /**
   * True if this member is the leader and has applied the first entry of its term, so its state
   * includes every previously acknowledged write.
   */
  get isLeading(): boolean {
    return this.isLeader && this.#appliedIndex() >= this.#termStartIndex;
  }

  /** 0n if no leader is known. */
  get leader(): MemberId {
    return this.#raft.leader;
  }

  get hasLeader(): boolean {
    return this.leader !== noMember;
  }

  /** Called when the role, leader or term changes in the Raft core. */
  onStateChange(): void {
    const { term, lastIndex } = this.#raft;
    if (!this.isLeader) {
      this.#termStartIndex = Infinity;
    } else if (this.#leaderTerm !== term) {
      // A new leader must first commit its no-op entry (Raft §8), which is at or before lastIndex.
      this.#leaderTerm = term;
      this.#termStartIndex = lastIndex;
    }
    this.#notify();
  }

  onApplied(): void {
    if (this.isLeading !== this.#wasLeading) this.#notify();
  }

  /**
   * Calls `listener` when the role, leader, term or `isLeading` changes. Returns a function that
   * unsubscribes.
   */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
    };
  }

  /**
   * Resolves once `predicate` holds, checking it on every change.
   * @throws StoreError 'timeout'.
   */
  until(predicate: () => boolean, timeoutMs: number): Promise<void> {
    if (predicate()) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const end = (settle: () => void): void => {
        stopListening();
        cancel();
        settle();
      };
      const stopListening = this.onChange(() => {
        if (predicate()) end(resolve);
      });
      const cancel = this.#clock.after(timeoutMs, () => {
        end(() => {
          reject(new StoreError('timeout'));
        });
      });
    });
  }

  #notify(): void {
    this.#wasLeading = this.isLeading;
    for (const listener of this.#listeners) listener();
  }
}
