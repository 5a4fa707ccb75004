// Who leads, as this member sees it, and from when on it may itself act as the leader.
import type { Clock } from '../../runtime/clock.js';
import { StoreError } from '../errors.js';
import { noMember, type MemberId } from './raft/message.js';
import type { Raft } from './raft/raft.js';

export class Leadership {
  readonly #raft: Raft;
  readonly #appliedIndex: () => number;
  readonly #clock: Clock;
  /** First index of this member's current leadership; it leads in earnest once that is applied. */
  #leadsFrom = Infinity;
  #leadsInTerm = 0;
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

  /** Leads, and has applied the first entry of its term: knows all that was acknowledged before. */
  get isLeading(): boolean {
    return this.isLeader && this.#appliedIndex() >= this.#leadsFrom;
  }

  /** 0n = none known. */
  get leader(): MemberId {
    return this.#raft.leader;
  }

  get hasLeader(): boolean {
    return this.leader !== noMember;
  }

  /** Role, leader or term have changed in the core. */
  noteState(): void {
    const { term, lastIndex } = this.#raft;
    if (!this.isLeader) {
      this.#leadsFrom = Infinity;
    } else if (this.#leadsInTerm !== term) {
      // The empty entry a new leader appends is the first it may count on (Raft §8); it is at or before the end.
      this.#leadsInTerm = term;
      this.#leadsFrom = lastIndex;
    }
    this.#tell();
  }

  noteApplied(): void {
    if (this.isLeading !== this.#wasLeading) this.#tell();
  }

  /** Called at every change of role, leader, term or isLeading; returns how to stop listening. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
    };
  }

  /** Looks at every change. Error: 'timeout'. */
  until(isTrue: () => boolean, timeoutMs: number): Promise<void> {
    if (isTrue()) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const end = (settle: () => void): void => {
        stopListening();
        cancel();
        settle();
      };
      const stopListening = this.onChange(() => {
        if (isTrue()) end(resolve);
      });
      const cancel = this.#clock.after(timeoutMs, () => {
        end(() => {
          reject(new StoreError('timeout'));
        });
      });
    });
  }

  #tell(): void {
    this.#wasLeading = this.isLeading;
    for (const listener of this.#listeners) listener();
  }
}
