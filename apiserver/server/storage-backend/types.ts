// The store of a cluster once it is open, wherever it keeps its data, and what it takes from around it.
import type { Leadership } from '../../controllers/framework/leader-election.js';
import type { Log } from '../logger.js';
import type {
  Clock,
  ClusterEvent,
  KeyValueStore,
  Member,
  Obstacles,
  StoreNode,
  Tracer,
} from '../../../store/index.js';

export interface OpenStore {
  readonly store: KeyValueStore;
  /** Undefined: the store is not in this process. */
  readonly node: StoreNode | undefined;
  /** Undefined: what it holds outlives the process, and is not to be swept away. */
  readonly inMemory: Member | undefined;
  /** Of this server among those that share the store. */
  readonly leadership: Leadership;
  /** Rejects when the store has failed and the process must end. */
  readonly failed: Promise<never>;
  /** Resolves when this member was removed from its cluster. */
  readonly removed: Promise<void>;
}

/** What a start ends with whose member was removed while it was away: it would wait for a cluster that has no place for it. */
export class MemberRemoved extends Error {
  constructor() {
    super('this member was removed from its cluster');
    this.name = 'MemberRemoved';
  }
}

export interface StoreSurroundings {
  readonly clock: Clock;
  readonly random: () => number;
  /** Ends the wait for a quorum. */
  readonly signal: AbortSignal | undefined;
  readonly log: Log;
  readonly trace: Tracer;
  readonly obstacles?: Obstacles | undefined;
  /** What happens among the members of a cluster. */
  readonly tellCluster: (event: ClusterEvent) => void;
}
