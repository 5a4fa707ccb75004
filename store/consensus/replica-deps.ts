// The dependencies (clock, randomness, disk, network), options and start mode of a Replica.
import type { Clock } from '../../runtime/time/clock.ts';
import type { Timer } from '../../runtime/time/timer.ts';
import type { StateMachineOptions } from '../state/state-machine.ts';
import type { MemberId } from './raft/message.ts';
import type { BackendWrite } from '../backend/backend.ts';
import type { WalDisk } from './wal/disk.ts';
import type { LogIdentity } from './wal/record.ts';
import type { ReplicaLimits } from './limits.ts';
import type { PeerReply, PeerRequest } from './peer-request.ts';
import type { BackendStorage } from './backend-storage.ts';
import type { Transport } from './transport.ts';
import type { FaultInjector } from '../fault-injection.ts';
import type { Tracer } from '../trace.ts';
import type { Scheduler } from '../../runtime/scheduler/scheduler.ts';

export interface ReplicaDeps {
  /** The disk that holds the WAL. If undefined, the log is kept only in memory. */
  readonly disk: WalDisk | undefined;
  readonly backendStorage: BackendStorage;
  readonly transport: Transport;
  readonly clock: Clock;
  /** Ends the delay of a commit index, even while a test has stopped `clock`. Default: `clock`. */
  readonly commitTimer?: Timer;
  /** Returns a uniformly distributed number in [0, 1). */
  readonly random: () => number;
  readonly scheduler: Scheduler;
  /** Called on a disk failure or an invariant violation. The process must then exit. */
  readonly fatal: (error: unknown) => void;
  /** Called at startup if the WAL's last frame is discarded. */
  readonly onTornFrame?: (path: string, offset: number) => void;
  /** Called at startup if the backend is empty, and the WAL has every write. */
  readonly onRebuild?: () => void;
  /** Called at startup, before an unusable backend is replaced with a peer's. See repair.ts. */
  readonly onRepairStarted?: (problem: string) => void;
  /** Receives the new path of the unusable file, unless it was missing. */
  readonly onRepaired?: (keptPath: string | undefined) => void;
  readonly trace?: Tracer;
  readonly faultInjector?: FaultInjector;
}

/**
 * Handles a request from a peer. `from` is undefined if the sender has no member ID yet.
 * @throws StoreError, which is passed back to the sender.
 */
export type PeerRequestHandler = (
  request: PeerRequest,
  from: MemberId | undefined,
) => Promise<PeerReply>;

export interface ReplicaOptions {
  readonly heartbeatMs: number;
  readonly electionMs: number;
  /** See initial-tick-advance.ts. */
  readonly initialTickAdvance?: boolean;
  readonly maxRequestBytes: number;
  readonly machine: Omit<StateMachineOptions, 'clock'>;
  readonly limits?: Partial<ReplicaLimits>;
  /** See force-new-cluster.ts. */
  readonly forceNewCluster?: boolean;
}

/** How a member starts. A member that has a WAL always resumes. */
export type ReplicaStart =
  /** Continues from a WAL, which must exist. */
  | { readonly type: 'resume' }
  /** Bootstraps a new cluster. Every initial member gets the same voters and bucket entries. */
  | {
      readonly type: 'bootstrap';
      readonly identity: LogIdentity;
      readonly voters: readonly MemberId[];
      readonly writes: readonly BackendWrite[];
    }
  /** Joins a running cluster. The membership is unknown until the leader's snapshot arrives. */
  | { readonly type: 'join'; readonly identity: LogIdentity };
