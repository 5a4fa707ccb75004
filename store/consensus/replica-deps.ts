// ReplicaParts: everything a replica takes from outside (time, chance, disk, network), its options and how it starts.
// open-replica.ts puts them together.
import type { Clock } from '../../runtime/clock.js';
import type { StateMachineOptions } from '../state/state-machine.js';
import type { MemberId } from './raft/message.js';
import type { TableWrite } from '../backend/backend.js';
import type { LogDisk } from './wal/disk.js';
import type { LogIdentity } from './wal/record.js';
import type { ReplicaLimits } from './limits.js';
import type { PeerReply, PeerRequest } from './peer-request.js';
import type { TablesHome } from './backend-storage.js';
import type { Transport } from './transport.js';
import type { Obstacles } from '../fault-injection.js';
import type { Tracer } from '../trace.js';

export interface ReplicaParts {
  /** Of the write-ahead log. Undefined: in memory, nothing survives. */
  readonly disk: LogDisk | undefined;
  readonly tables: TablesHome;
  readonly transport: Transport;
  readonly clock: Clock;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** Runs a task after the current turn of the event loop (setImmediate). */
  readonly defer: (task: () => void) => void;
  /** The disk failed or an invariant broke. Nothing is acknowledged any more; the process must end. */
  readonly fatal: (error: unknown) => void;
  readonly trace?: Tracer;
  readonly obstacles?: Obstacles;
}

/** Answers other members' questions. Throws StoreError. `from` is undefined for a process without an identity. */
export type AnswerPeer = (request: PeerRequest, from: MemberId | undefined) => Promise<PeerReply>;

export interface ReplicaOptions {
  readonly heartbeatMs: number;
  readonly electionMs: number;
  /** See initial-tick-advance.ts. */
  readonly hastensFirstElection?: boolean;
  readonly requestBytesMax: number;
  readonly machine: Omit<StateMachineOptions, 'clock'>;
  readonly limits?: Partial<ReplicaLimits>;
  /** See force-new-cluster.ts. */
  readonly staysAlone?: boolean;
}

/** How a member without a log starts. One that has a log goes on as what the log says, whatever is given here. */
export type ReplicaStart =
  /** First member of a new cluster: every one of them is given the same voters and rows (of the members table, …). */
  | {
      readonly type: 'found';
      readonly identity: LogIdentity;
      readonly voters: readonly MemberId[];
      readonly rows: readonly TableWrite[];
    }
  /** Was added to a running cluster: knows nobody until the leader's snapshot arrives. */
  | { readonly type: 'join'; readonly identity: LogIdentity };
