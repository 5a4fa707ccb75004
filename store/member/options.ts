// What a member may be told when it opens, and what it takes when it is not told. Names and defaults are etcd's.
import type { SnapshotSchedule } from '../backup/schedule.js';
import type { Clock } from '../../runtime/clock.js';
import type { AutoCompactionPolicy } from './leader/auto-compaction.js';
import type { Transport } from '../consensus/transport.js';
import type { Obstacles } from '../fault-injection.js';
import type { Tracer } from '../trace.js';
import type { ClusterEvent, ClusterIdentity } from './cluster-events.js';

export interface MemberOptions {
  /** Absent: everything in memory, gone with the process; the same code with no disk under it. */
  readonly dataDir?: string;
  /** etcd --name. */
  readonly name?: string;
  /** etcd --initial-advertise-peer-urls. */
  readonly peerUrls?: readonly string[];
  /** etcd --advertise-client-urls: told to the other members and to clients, never listened on here. */
  readonly clientUrls?: readonly string[];
  /**
   * etcd --initial-cluster: name -> peer URLs of every founding member (or, joining, of every member), this one included.
   * Absent: this one alone. Counts at the first start only.
   */
  readonly initialCluster?: ReadonlyMap<string, readonly string[]>;
  /** etcd --initial-cluster-state: 'existing' = the others added this one, and tell who they are. Default 'new'. */
  readonly initialClusterState?: 'new' | 'existing';
  /** etcd --initial-cluster-token. */
  readonly clusterToken?: string;
  /** etcd --force-new-cluster: removes all others from a cluster that lost its majority for good. Nothing without data. */
  readonly forceNewCluster?: boolean;
  /** etcd --initial-election-tick-advance, default true: see store/consensus/initial-tick-advance.ts. */
  readonly hastensFirstElection?: boolean;
  /**
   * Default true: what is acknowledged is on the disk. False is etcd's --unsafe-no-fsync, for tests: the system writes when it
   * likes, so nothing is lost with the process, but some may be with the machine.
   */
  readonly waitsForDisk?: boolean;
  /** How members reach one another. Absent: no member can, so this one stays alone. */
  readonly transport?: Transport;
  /** etcd --strict-reconfig-check, default true: refuse membership changes that could cost the quorum. */
  readonly isReconfigStrict?: boolean;
  /** Opening waits for a quorum of the cluster, for ever if need be: this ends it. */
  readonly signal?: AbortSignal;
  /** etcd --snapshot-count: the log is cut each time this many entries are in the tables. Default 10,000. */
  readonly snapshotEntries?: number;
  readonly heartbeatMs?: number;
  readonly electionMs?: number;
  /** etcd --quota-backend-bytes: 0 or absent = 2 GiB, negative = none. */
  readonly quotaBytes?: number;
  /**
   * True (the default): the quota counts what is in use, and the first write that has room again lifts the NOSPACE
   * alarm, as Kubernetes has no way to. False: etcd's way, where the file counts, and only a defragmentation and a
   * disarm end it.
   */
  readonly liftsNoSpace?: boolean;
  /** etcd --max-request-bytes. */
  readonly requestBytesMax?: number;
  /** etcd --max-txn-ops. */
  readonly txnOpsMax?: number;
  /** etcd --auto-compaction-mode and -retention; absent: somebody else compacts, as Kubernetes API servers do. */
  readonly autoCompaction?: AutoCompactionPolicy;
  /** Snapshots of this member, as files. Absent: none. */
  readonly snapshots?: SnapshotSchedule;
  /** One of them failed: it is tried again. */
  readonly onSnapshotFailed?: (error: unknown) => void;
  /** etcd --auth-token: `simple`, or `jwt,sign-method=…,pub-key=FILE,priv-key=FILE,ttl=5m`. */
  readonly authToken?: string;
  /** etcd --auth-token-ttl, in milliseconds: how long a simple token lasts unused. */
  readonly authTokenTtlMs?: number;
  /** etcd --bcrypt-cost: 4 to 31. */
  readonly bcryptCost?: number;
  /** Told of what happens to the cluster, from the start on. */
  readonly onClusterEvent?: (event: ClusterEvent, self: ClusterIdentity) => void;
  readonly clock?: Clock;
  /** Hears how entries come to the disks of all members and into the state. */
  readonly trace?: Tracer;
  /** What may be put in its way; absent: nothing. */
  readonly obstacles?: Obstacles;
  /** Uniform in [0, 1). */
  readonly random?: () => number;
  /** The disk failed or an invariant broke. The process must end: what is acknowledged is on disk, nothing after it is. */
  readonly onFatal: (error: unknown) => void;
}

const quotaBytesDefault = 2 * 2 ** 30;

/** etcd's. */
const defaults = {
  name: 'default',
  peerUrls: ['http://localhost:2380'],
  clientUrls: ['http://localhost:2379'],
  clusterToken: 'etcd-cluster',
  initialClusterState: 'new',
  forceNewCluster: false,
  hastensFirstElection: true,
  waitsForDisk: true,
  isReconfigStrict: true,
  heartbeatMs: 100,
  electionMs: 1_000,
  liftsNoSpace: true,
  requestBytesMax: 1.5 * 2 ** 20,
  txnOpsMax: 128,
  authToken: 'simple',
} satisfies Partial<MemberOptions>;

/** What a member goes by. */
export type MemberSettings = MemberOptions &
  Required<Pick<MemberOptions, keyof typeof defaults>> & {
    /** 0 = none. */
    readonly quotaBytes: number;
  };

export function settingsOf(options: MemberOptions): MemberSettings {
  return { ...defaults, ...options, quotaBytes: quotaOf(options.quotaBytes) };
}

function quotaOf(bytes = 0): number {
  return bytes === 0 ? quotaBytesDefault : Math.max(0, bytes);
}
