// Lets requests wait through a leader election, which takes one or two election timeouts. If there
// is no leader for longer, pending and new requests fail immediately with the names of the
// unreachable members. A pending write that has reached a log may still be committed. Any other is
// dropped.
import { NoQuorumError } from '../../../apiserver/storage/store-errors.ts';
import { StoreError, type MemberApi } from '../../../store/index.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import { formatMembers } from '../raft-event-messages.ts';

type Cluster = Pick<MemberApi, 'hasLeader' | 'onLeaderChange' | 'unreachable'>;

const minTimeoutMs = 3_000;
const maxElectionTimeouts = 3;

export class NoLeaderTimeout {
  readonly #cluster: Cluster;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #waiting = new Set<(error: StoreError) => void>();
  /** Aborts when the calls in `#waiting` are rejected. */
  #expiry = new AbortController();
  #cancel: (() => void) | undefined;
  #hasExpired = false;

  constructor(cluster: Cluster, clock: Clock, electionMs: number) {
    this.#cluster = cluster;
    this.#clock = clock;
    this.#timeoutMs = Math.max(minTimeoutMs, maxElectionTimeouts * electionMs);
    cluster.onLeaderChange(() => {
      this.#update();
    });
    this.#update();
  }

  /** Whether the member has had no leader for the whole timeout. */
  get hasExpired(): boolean {
    return this.#hasExpired;
  }

  /** Explains why the member has no leader. */
  get reason(): string {
    const { unreachable } = this.#cluster;
    return unreachable.length === 0
      ? 'the store has no leader: its members have not elected one'
      : `the store has no leader: cannot reach ${formatMembers(unreachable)}`;
  }

  /**
   * Runs `call`. If the timeout expires first, rejects with StoreError 'no-leader', caused by
   * NoQuorumError, and aborts the signal that `call` received.
   */
  run<T>(call: (signal: AbortSignal) => Promise<T>): Promise<T> {
    if (this.#hasExpired) return Promise.reject(this.#noLeader());
    return new Promise<T>((resolve, reject) => {
      this.#waiting.add(reject);
      const leave = (): void => {
        this.#waiting.delete(reject);
      };
      call(this.#expiry.signal).then(resolve, reject).finally(leave);
    });
  }

  #update(): void {
    if (this.#cluster.hasLeader) {
      this.#cancel?.();
      this.#cancel = undefined;
      this.#hasExpired = false;
      return;
    }
    this.#cancel ??= this.#clock.after(this.#timeoutMs, () => {
      this.#hasExpired = true;
      this.#expiry.abort();
      this.#expiry = new AbortController();
      const error = this.#noLeader();
      for (const reject of this.#waiting) reject(error);
      this.#waiting.clear();
    });
  }

  #noLeader(): StoreError {
    return new StoreError('no-leader', { cause: new NoQuorumError(this.reason) });
  }
}
