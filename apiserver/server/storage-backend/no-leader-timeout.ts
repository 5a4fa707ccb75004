// LeaderPatience: a change of leader takes a second or two and is waited out. When there has been no leader for longer,
// nobody knows when there will be one: whoever waits is told, at once and with the names of the members that cannot be
// reached, and so is who comes. A write that was under way may still be done.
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

  /** As `call`, unless there is no leader for too long. Error then: 'no-leader', its cause a NoMajority. */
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
      unreachable.length === 0 ? 'its members elect none' : `cannot reach ${listed(unreachable)}`;
    return new StoreError('no-leader', {
      cause: new NoMajority(`the store has no leader: ${why}`),
    });
  }
}
