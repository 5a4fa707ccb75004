// Ends streams that set `hasleader` once this member has had no leader for three election timeouts,
// so that their clients fail over to another member.
import type { Clock } from '../../runtime/clock.js';
import { StoreError } from '../errors.js';
import type { StoreNode } from '../member-api.js';

export class LeaderGuard {
  readonly #streams = new Set<(error: StoreError) => void>();
  readonly #stopListening: () => void;
  #cancelCut: (() => void) | undefined;

  constructor(node: StoreNode, clock: Clock, electionMs: number) {
    this.#stopListening = node.onLeaderChange(() => {
      this.#cancelCut?.();
      this.#cancelCut = node.hasLeader
        ? undefined
        : clock.after(3 * electionMs, () => {
            if (!node.hasLeader) this.#cutAll();
          });
    });
  }

  /** Registers a stream and returns a function that unregisters it. */
  add(cut: (error: StoreError) => void): () => void {
    this.#streams.add(cut);
    return () => {
      this.#streams.delete(cut);
    };
  }

  close(): void {
    this.#stopListening();
    this.#cancelCut?.();
  }

  #cutAll(): void {
    for (const cut of [...this.#streams]) cut(new StoreError('no-leader'));
  }
}
