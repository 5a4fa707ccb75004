// Lets requests wait through a leader election, which takes a second or two. If there is no leader
// for longer, pending and new requests fail immediately with the names of the unreachable members.
// A pending write may still be committed.
import { NoMajority } from '../../storage/store-errors.js';
import { StoreError, type Clock, type StoreNode } from '../../../store/index.js';
import { listed } from '../raft-event-messages.js';

type Cluster = Pick<StoreNode, 'hasLeader' | 'onLeaderChange' | 'unreachable'>;

const patienceMs = 3_000;

export class LeaderPatience {
  readonly #cluster: Cluster;
  readonly #clock: Clock;
  readonly #waiting = new Set<(error: StoreError) => void>();
  #cancel: (() => void) | undefined;
  #isOver = false;

  constructor(cluster: Cluster, clock: Clock) {
    this.#cluster = cluster;
    this.#clock = clock;
    cluster.onLeaderChange(() => {
      this.#look();
    });
    this.#look();
  }

  /**
   * Runs `call`. If the timeout expires first, rejects with StoreError 'no-leader', caused by
   * NoMajority.
   */
  ask<T>(call: () => Promise<T>): Promise<T> {
    if (this.#isOver) return Promise.reject(this.#noLeader());
    return new Promise<T>((resolve, reject) => {
      this.#waiting.add(reject);
      const leave = (): void => {
        this.#waiting.delete(reject);
      };
      call().then(resolve, reject).finally(leave);
    });
  }

  #look(): void {
    if (this.#cluster.hasLeader) {
      this.#cancel?.();
      this.#cancel = undefined;
      this.#isOver = false;
      return;
    }
    this.#cancel ??= this.#clock.after(patienceMs, () => {
      this.#isOver = true;
      const error = this.#noLeader();
      for (const reject of this.#waiting) reject(error);
      this.#waiting.clear();
    });
  }

  #noLeader(): StoreError {
    const { unreachable } = this.#cluster;
    const why =
      unreachable.length === 0
        ? 'its members have not elected one'
        : `cannot reach ${listed(unreachable)}`;
    return new StoreError('no-leader', {
      cause: new NoMajority(`the store has no leader: ${why}`),
    });
  }
}
