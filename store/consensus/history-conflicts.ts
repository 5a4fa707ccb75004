// Decides which side stops when members with different histories meet. The transport keeps the two
// sides apart in any case, so if neither has a majority, both keep waiting.
import type { Clock } from '../../runtime/time/clock.ts';
import { scaleToElection } from './limits.ts';
import type { MemberId } from './raft/message.ts';

/** A running peer redials much sooner, so an older conflict is with a peer that has stopped. */
const conflictTtlMs = 2_000;

export class HistoryConflicts {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  readonly #lastSeenMs = new Map<MemberId, number>();

  constructor(clock: Clock, electionMs: number) {
    this.#clock = clock;
    this.#ttlMs = scaleToElection(conflictTtlMs, electionMs);
  }

  /** The running peers whose history differs from this member's. */
  get peers(): readonly MemberId[] {
    const oldestMs = this.#clock.monotonic() - this.#ttlMs;
    return [...this.#lastSeenMs].filter(([, seenMs]) => seenMs >= oldestMs).map(([id]) => id);
  }

  record(peer: MemberId): void {
    this.#lastSeenMs.set(peer, this.#clock.monotonic());
  }

  /** Peers outside `voters` count too, because the other history may have added members. */
  isOutnumbered(voters: readonly MemberId[]): boolean {
    const { peers } = this;
    return 2 * peers.length > new Set([...voters, ...peers]).size;
  }
}
