// The options of a member and their defaults, which follow etcd's.
import { defaultMemberName, defaultPeerUrl } from '../member-defaults.ts';
import type { SnapshotSchedule } from '../backup/schedule.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import type { AutoCompactionPolicy } from './leader/auto-compaction.ts';
import type { JoinTarget, SharedSettings } from '../cluster-operations.ts';
import { defaultElectionMs } from '../consensus/limits.ts';
import type { Transport } from '../consensus/transport.ts';
import type { FaultInjector } from '../fault-injection.ts';
import { resolveQuotaBytes } from '../state/quota.ts';
import type { Tracer } from '../trace.ts';
import type { ClusterEvent, ClusterIdentity } from './cluster-events.ts';
import type { MemberStorage } from './member-storage.ts';
import type { Memory } from '../../runtime/memory/memory.ts';

type MemberNotice =
  | 'store quota is near'
  | 'NOSPACE alarm is active'
  | 'NOSPACE alarm has ended'
  | 'slow fdatasync'
  | 'failed to defragment'
  | 'converted the data directory to a format that earlier releases refuse'
  | 'discarded a torn or damaged last frame of the write-ahead log'
  | 'repaired a damaged meta page of the database'
  | 'rebuilding the database from the write-ahead log'
  | 'repairing the database from another member'
  | 'repaired the database: check the disk'
  | 'this member cannot serve'
  | 'this member can serve again'
  | 'another member has different settings'
  | 'waiting for the server of --join'
  | 'this member could not return through --join if it lost its disk'
  | '--join has no effect: this server is a cluster of its own'
  | 'another cluster expects one of its members at this peer URL'
  | 'the store starts empty beside snapshots with data'
  | 'deleted an older snapshot, because the disk is nearly full'
  | '--force-new-cluster found no data, so the store starts empty';

export interface MemberOptions {
  /** Without this or `storage`, all data is kept in memory and is lost when the process exits. */
  readonly dataDir?: string;
  /** Holds the data of a member that has no `dataDir`. */
  readonly storage?: MemberStorage;
  /** The revision at which a store in memory starts, as after `--bump-revision`. Default: 1. */
  readonly initialRevision?: number;
  /** etcd's --name. */
  readonly name?: string;
  /** etcd's --initial-advertise-peer-urls. */
  readonly peerUrls?: readonly string[];
  /**
   * etcd's --advertise-client-urls. They are only advertised; the member does not listen on them.
   */
  readonly clientUrls?: readonly string[];
  /**
   * etcd's --initial-cluster: the peer URLs of every member by name, including this one. Defaults
   * to this member alone. It is used at the first start, and with `updatesPeerUrls` after a move.
   */
  readonly initialCluster?: ReadonlyMap<string, readonly string[]>;
  /** etcd's --initial-cluster-state. 'existing' joins a running cluster. Defaults to 'new'. */
  readonly initialClusterState?: 'new' | 'existing';
  /**
   * The cluster that a member without data joins, in place of `initialCluster`. With
   * `waitsForPromotion`, a learner also asks for its promotion. A member with data must be in it.
   */
  readonly join?: JoinTarget | undefined;
  /** A member that has none is not compared with the others. */
  readonly sharedSettings?: SharedSettings | undefined;
  /**
   * Whether a member that is alone stops if another cluster expects one of its own members at its
   * peer URL. etcd does not.
   */
  readonly stopsForForeignCallers?: boolean;
  /** Called when the start of a member without data has passed its checks, and is about to store some. */
  readonly beforeFirstWrite?: (() => Promise<void>) | undefined;
  /** Returns the program's version, for the member list. */
  readonly readVersion?: () => string;
  /** etcd's --initial-cluster-token. */
  readonly clusterToken?: string;
  /**
   * etcd's --force-new-cluster: removes all other members. It has no effect without existing data.
   */
  readonly forceNewCluster?: boolean;
  /** etcd's --initial-election-tick-advance. Defaults to true. */
  readonly initialTickAdvance?: boolean;
  /**
   * Whether writes are fsynced before they are acknowledged. Defaults to true. False is etcd's
   * --unsafe-no-fsync, for tests: data survives a process crash, but not a machine crash.
   */
  readonly waitsForDisk?: boolean;
  /** The peer transport. If absent, the member is standalone. */
  readonly transport?: Transport;
  /**
   * etcd's --strict-reconfig-check: rejects changes that could lose the quorum. Defaults to true.
   */
  readonly strictReconfigCheck?: boolean;
  /**
   * etcd's --corrupt-check-time: the interval of the hash check, at which a mismatch also raises the
   * CORRUPT alarm. If it is zero or absent, the leader picks the interval and only reports.
   */
  readonly corruptCheckMs?: number;
  /** Whether a member that has moved replaces its URLs in the member list with `peerUrls`. etcd does not. */
  readonly updatesPeerUrls?: boolean;
  /** See `MemberInfo.dataDir`. */
  readonly publishedDataDir?: string;
  /** Whether a learner, which serves neither watches nor writes, opens only once it is promoted. */
  readonly waitsForPromotion?: boolean;
  /** Aborts opening, which otherwise waits indefinitely for a quorum. */
  readonly signal?: AbortSignal;
  /** etcd's --snapshot-count: the number of entries between log compactions. Defaults to 1,000. */
  readonly snapshotEntries?: number;
  readonly heartbeatMs?: number;
  readonly electionMs?: number;
  /**
   * etcd's --quota-backend-bytes. Zero or absent means 2 GiB, and a negative value means no quota.
   */
  readonly quotaBytes?: number;
  /**
   * If true (the default), the quota counts bytes in use, and the first write that fits again
   * disarms the NOSPACE alarm, because Kubernetes has no API for that. If false, it works as in
   * etcd: the quota counts the file size, and recovery needs a defragmentation and a disarm.
   */
  readonly autoDisarmNoSpace?: boolean;
  /** While the memory is full, so is the store. */
  readonly memory?: Memory | undefined;
  /** etcd's --max-request-bytes. */
  readonly maxRequestBytes?: number;
  /** etcd's --max-txn-ops. */
  readonly maxTxnOps?: number;
  /**
   * etcd's --auto-compaction-mode and --auto-compaction-retention. If absent, clients must compact.
   */
  readonly autoCompaction?: AutoCompactionPolicy;
  /** Saves snapshot files once `Member.snapshotSchedule` is started. Disabled if absent. */
  readonly snapshots?: SnapshotSchedule;
  /** Called when a scheduled snapshot fails. The snapshot is retried. */
  readonly onSnapshotFailed?: (error: unknown) => void;
  /** Called each time that another background task fails. The task is retried. */
  readonly onTaskFailed?: (task: string, error: unknown) => void;
  /** Receives warnings for the operator's log. */
  readonly onNotice?: (message: MemberNotice, fields: Readonly<Record<string, string>>) => void;
  /** etcd's --auth-token: `simple`, or `jwt,sign-method=…,pub-key=FILE,priv-key=FILE,ttl=5m`. */
  readonly authToken?: string;
  /** etcd's --auth-token-ttl, in milliseconds: how long an unused simple token stays valid. */
  readonly authTokenTtlMs?: number;
  /** etcd's --bcrypt-cost, from 4 to 31. */
  readonly bcryptCost?: number;
  /** Receives cluster events, including those during startup. */
  readonly onClusterEvent?: (event: ClusterEvent, self: ClusterIdentity) => void;
  readonly clock?: Clock;
  /** Receives trace events as entries are replicated and applied. */
  readonly trace?: Tracer;
  readonly faultInjector?: FaultInjector;
  /** Returns a uniformly distributed number in [0, 1). */
  readonly random?: () => number;
  /**
   * Called on a disk failure or an invariant violation. The process must then exit. All
   * acknowledged writes are on disk.
   */
  readonly onFatal: (error: unknown) => void;
}

const defaults = {
  name: defaultMemberName,
  peerUrls: [defaultPeerUrl],
  clientUrls: ['http://localhost:2379'],
  clusterToken: 'etcd-cluster',
  initialClusterState: 'new',
  forceNewCluster: false,
  initialTickAdvance: true,
  waitsForDisk: true,
  strictReconfigCheck: true,
  heartbeatMs: 100,
  electionMs: defaultElectionMs,
  autoDisarmNoSpace: true,
  maxRequestBytes: 1.5 * 2 ** 20,
  maxTxnOps: 128,
  authToken: 'simple',
} satisfies Partial<MemberOptions>;

/** MemberOptions with the defaults applied. */
export type MemberSettings = MemberOptions &
  Required<Pick<MemberOptions, keyof typeof defaults>> & {
    /** Zero means no quota. */
    readonly quotaBytes: number;
  };

export function resolveMemberSettings(options: MemberOptions): MemberSettings {
  return { ...defaults, ...options, quotaBytes: resolveQuotaBytes(options.quotaBytes) };
}

/** Returns the quota in effect, which an injected fault can replace. */
export const quotaOf = (
  settings: MemberSettings,
): Pick<MemberSettings, 'quotaBytes' | 'autoDisarmNoSpace'> =>
  settings.faultInjector?.quota ?? settings;
