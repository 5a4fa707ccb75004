// Ends streams that set `hasleader` once this member has had no leader for three election timeouts,
// so that their clients fail over to another member.
import type { Clock } from '../../runtime/time/clock.ts';
import { StoreError } from '../errors.ts';
import type { MemberApi } from '../member-api.ts';

export class LeaderGuard {
  readonly #streams = new Set<(error: StoreError) => void>();
  readonly #stopListening: () => void;
  #cancelTimer: (() => void) | undefined;

  constructor(node: MemberApi, clock: Clock, electionMs: number) {
    this.#stopListening = node.onLeaderChange(() => {
      this.#cancelTimer?.();
      this.#cancelTimer = node.hasLeader
        ? undefined
        : clock.after(3 * electionMs, () => {
            if (!node.hasLeader) this.#endAll();
          });
    });
  }

  /** Registers a stream and returns a function that unregisters it. */
  add(endStream: (error: StoreError) => void): () => void {
    this.#streams.add(endStream);
    return () => {
      this.#streams.delete(endStream);
    };
  }

  close(): void {
    this.#stopListening();
    this.#cancelTimer?.();
  }

  #endAll(): void {
    for (const endStream of [...this.#streams]) endStream(new StoreError('no-leader'));
  }
}
