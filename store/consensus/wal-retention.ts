// Decides when to compact the Raft log. Entries that are not yet durable in the backend are always
// retained, as is a tail of older entries for slow followers. While a snapshot is being sent, the
// entries after it are also retained, up to a limit, because the follower needs them next.
import type { StateMachine } from '../state/state-machine.ts';
import type { Wal } from './wal/wal.ts';
import type { Applier } from './applier.ts';
import type { ReplicaLimits } from './limits.ts';

export class WalRetention {
  readonly #log: Wal;
  readonly #machine: StateMachine;
  readonly #applier: Applier;
  readonly #limits: ReplicaLimits;
  readonly #holds = new Set<{ readonly index: number }>();
  #lastCheckedIndex = 0;

  constructor(log: Wal, machine: StateMachine, applier: Applier, limits: ReplicaLimits) {
    this.#log = log;
    this.#machine = machine;
    this.#applier = applier;
    this.#limits = limits;
  }

  /** Retains the entries after `index` until the returned function is called. */
  hold(index: number): () => void {
    const hold = { index };
    this.#holds.add(hold);
    return () => {
      this.#holds.delete(hold);
    };
  }

  compact(): void {
    // After a restart, the backend can be ahead of the entries that the applier has replayed.
    const durableIndex = Math.min(this.#machine.durableIndex, this.#applier.seenIndex);
    const { trailingEntries, trailingBytes, compactEveryEntries, maxHeldBytes } = this.#limits;
    // Entries vary in size with their batch, so both count and bytes can trigger compaction. A
    // compaction leaves up to `trailingBytes`, so the size threshold has a margin above that.
    const isDue =
      durableIndex >= this.#lastCheckedIndex + compactEveryEntries ||
      (durableIndex > this.#lastCheckedIndex && this.#log.entriesBytes > 1.5 * trailingBytes);
    if (!isDue) return;
    this.#lastCheckedIndex = durableIndex;
    const tailStart = this.#log.findCompactionIndex(durableIndex, trailingEntries, trailingBytes);
    const isHolding = this.#log.entriesBytes < maxHeldBytes;
    const held = isHolding ? [...this.#holds].map((hold) => hold.index) : [];
    this.compactTo(Math.min(tailStart, ...held));
  }

  /** The entries up to `index` must be durable in the backend. */
  compactTo(index: number): void {
    if (index <= this.#log.snapshot().index) return;
    const membership = this.#applier.membershipAt(index);
    this.#log.compactTo({ index, term: this.#log.term(index), membership });
    this.#applier.forgetBefore(index);
  }
}
