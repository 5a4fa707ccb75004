// Exponential backoff for failed snapshot transfers. Each attempt resends the whole snapshot, and a
// cause such as a full disk persists. The first delay is short, for a follower that only restarted.
import type { MemberId } from '../raft/message.ts';

const initialDelayMs = 500;
const maxDelayMs = 30_000;

export class SnapshotRetries {
  /** The delay to use after each member's next failure. */
  readonly #delaysMs = new Map<MemberId, number>();

  /** Records a failure and returns the delay before the next attempt. */
  failed(member: MemberId): number {
    const waitMs = this.#delaysMs.get(member) ?? initialDelayMs;
    this.#delaysMs.set(member, Math.min(2 * waitMs, maxDelayMs));
    return waitMs;
  }

  succeeded(member: MemberId): void {
    this.#delaysMs.delete(member);
  }
}
