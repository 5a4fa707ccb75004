// The interfaces that a member offers beyond KeyValueStore, for the etcd gRPC services, the CLI and
// cluster operation. They follow the semantics of etcd 3.6.
import type { ClusterOperations, PeerSettings } from './cluster-operations.ts';
import type {
  KeyValue,
  KeyValueStore,
  Lease,
  RangeQuery,
  RangeResult,
  Revision,
  Txn,
  TxnResult,
  WatchBatch,
  WatchQuery,
} from './kv.ts';
import type { MetricFamily } from '../runtime/metrics/metrics.ts';

/** The fields of etcd's ResponseHeader. */
export interface NodeHeader {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly revision: Revision;
  readonly raftTerm: number;
}

/**
 * The identity behind a request. An absent caller is trusted and not checked, as for the API server
 * in this process. An empty `user` means no credentials. `authRevision` is the auth revision at
 * which the token was issued, or 0 for a client certificate.
 */
export interface Caller {
  readonly user: string;
  readonly authRevision: number;
}

/**
 * A watch that can also be polled, which avoids a promise per event. Its single consumer must
 * either iterate or poll.
 */
export interface PollableWatch extends AsyncIterable<WatchBatch> {
  /** Returns the next complete revision, if one is ready. Throws the watch's final error once. */
  take(): WatchBatch | undefined;
  /** Drops the pending batches. The watch then reads its changes from `revision` on again. */
  rewind(revision: Revision): void;
  /** Calls `listener` when batches may have become available. The listener must defer `take`. */
  onReady(listener: () => void): void;
  /**
   * The revision up to which all events have been taken. Undefined while batches are pending or
   * history is being read.
   */
  readonly takenRevision: Revision | undefined;
}

/**
 * A KeyValueStore with one caller's permissions, plus the rest of etcd's lease API. Methods can
 * fail with `permission-denied`, `user-empty` and other auth errors.
 */
export interface MemberKeyValueStore extends KeyValueStore {
  /**
   * A streaming `range` for results of any size. `take` receives the key-values in ordered slices,
   * and `check` runs before anything is read. Either may throw to abort the read.
   */
  rangeTo(
    query: RangeQuery,
    take: (kvs: readonly KeyValue[]) => void,
    check?: () => void,
  ): Promise<Omit<RangeResult, 'kvs'>>;
  /**
   * For a read-only txn, `onRead` receives key-values as they are read and may throw to abort it.
   */
  txn(txn: Txn, onRead?: (kvs: readonly KeyValue[]) => void): Promise<TxnResult>;
  /** Throws synchronously if the caller lacks permission. */
  watch(query: WatchQuery, signal: AbortSignal): PollableWatch;
  /** With `physical`, resolves only after the old revisions are removed from the database. */
  compact(revision: Revision, physical?: boolean): Promise<Revision>;
  /** Queries the leader. Resolves to undefined for an unknown lease. `keys` requires `withKeys`. */
  leaseTimeToLive(
    id: bigint,
    withKeys: boolean,
  ): Promise<(Lease & { readonly keys: readonly Uint8Array[] }) | undefined>;
  /**
   * Lists lease IDs, ordered by remaining time, shortest first. Without a leader, the list is this
   * member's own, which is unordered and may be stale.
   */
  leases(): Promise<readonly bigint[]>;
}

export interface MemberInfo {
  readonly id: bigint;
  /** Empty until the member has started and published its name. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
  /**
   * Set if the member has published its name but has no client URLs. See hasStarted in
   * state/members.ts.
   */
  readonly isStarted?: true;
  /** A random ID that the member published when it first started. See state/history-id.ts. */
  readonly firstStartId?: string;
  /** The absolute path of its data, by which a start in the wrong directory is told from a lost disk. */
  readonly dataDir?: string;
}

/**
 * Changes membership one member at a time and rejects changes that risk losing quorum. Results list
 * all members, sorted by ID.
 */
export interface ClusterAdmin {
  members(linearizable: boolean, caller?: Caller): Promise<readonly MemberInfo[]>;
  /**
   * @throws StoreError `member-bad-urls`, `peer-urls-exist`, `member-exists`, `too-many-learners`,
   * `not-enough-started` or `unhealthy`.
   */
  addMember(
    peerUrls: readonly string[],
    isLearner: boolean,
    caller?: Caller,
  ): Promise<{ readonly member: MemberInfo; readonly members: readonly MemberInfo[] }>;
  /** @throws StoreError `member-not-found`, `not-enough-started` or `unhealthy`. */
  removeMember(id: bigint, caller?: Caller): Promise<readonly MemberInfo[]>;
  updateMember(
    id: bigint,
    peerUrls: readonly string[],
    caller?: Caller,
  ): Promise<readonly MemberInfo[]>;
  /** @throws StoreError `member-not-found`, `member-not-learner` or `learner-not-ready`. */
  promoteMember(id: bigint, caller?: Caller): Promise<readonly MemberInfo[]>;
  /**
   * Resolves when `target` is the leader.
   * @throws StoreError `not-leader` if this member is not the leader, `bad-transferee` or
   * `timeout`.
   */
  moveLeader(target: bigint, caller?: Caller): Promise<void>;
}

export interface NodeAlarm {
  /** In a request, 0n means any member. */
  readonly memberId: bigint;
  readonly alarm: 'nospace' | 'corrupt';
}

export interface NodeStatus {
  /** The database file size, including free pages. */
  readonly dbSizeBytes: number;
  readonly dbSizeInUseBytes: number;
  /** 0 if there is no quota. */
  readonly quotaBytes: number;
  /** 0n if there is no leader. */
  readonly leader: bigint;
  readonly raftIndex: number;
  readonly raftTerm: number;
  readonly raftAppliedIndex: number;
  readonly isLearner: boolean;
  /** Messages in etcd's format, such as 'etcdserver: no leader' and 'memberID:1 alarm:NOSPACE '. */
  readonly errors: readonly string[];
}

export interface HashKvResult {
  readonly hash: number;
  /** -1 if the store has never been compacted. */
  readonly compactRevision: number;
  readonly hashRevision: number;
}

/** A backup in etcd's bbolt format, without the trailing SHA-256. */
export interface NodeSnapshot {
  readonly sizeBytes: number;
  readonly revision: Revision;
  /** Chunks of any size that add up to `sizeBytes`. Ending the iteration releases the snapshot. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

export interface NodeMaintenance {
  /** Works without a quorum. */
  status(caller?: Caller): Promise<NodeStatus>;
  alarms(caller?: Caller): Promise<readonly NodeAlarm[]>;
  activateAlarm(alarm: NodeAlarm, caller?: Caller): Promise<readonly NodeAlarm[]>;
  /** Resolves to the alarms that were cleared. */
  deactivateAlarm(alarm: NodeAlarm, caller?: Caller): Promise<readonly NodeAlarm[]>;
  /** Rewrites this member's database file. */
  defragment(caller?: Caller): Promise<void>;
  /** Resolves when the backend has all applied writes and compactions, so its sizes are current. */
  flush(): Promise<void>;
  /** etcd's Hash: CRC-32C over all buckets of this member. */
  hash(caller?: Caller): Promise<number>;
  /**
   * etcd's HashKV. Revision 0 means the latest.
   * @throws StoreError `compacted` or `future-revision`.
   */
  hashKv(revision: Revision, caller?: Caller): Promise<HashKvResult>;
  snapshot(caller?: Caller): Promise<NodeSnapshot>;
}

export interface KeyPermission {
  readonly type: 'read' | 'write' | 'readwrite';
  readonly key: Uint8Array;
  /** The end of the range, as in KeyRange. If absent, the permission covers one key. */
  readonly end?: Uint8Array;
}

/**
 * etcd's auth API. Every change goes through Raft, increments the auth revision and resolves to the
 * current key-value revision.
 */
export interface AuthAdmin {
  status(caller?: Caller): Promise<{ readonly enabled: boolean; readonly authRevision: number }>;
  enable(caller?: Caller): Promise<Revision>;
  disable(caller?: Caller): Promise<Revision>;
  /**
   * Resolves to a token.
   * @throws StoreError `auth-not-enabled` or `auth-failed`.
   */
  authenticate(name: string, password: string): Promise<string>;
  /**
   * Resolves a token to its user, or to undefined if auth is disabled.
   * @throws StoreError `invalid-auth-token`.
   */
  callerOf(token: string): Promise<Caller | undefined>;
  /** Whether auth is enabled, according to this member's local state. */
  readonly isEnabled: boolean;
  addUser(
    name: string,
    password: string | undefined,
    hashedPassword: string | undefined,
    caller?: Caller,
  ): Promise<Revision>;
  /** Resolves to the user's role names. */
  getUser(name: string, caller?: Caller): Promise<readonly string[]>;
  listUsers(caller?: Caller): Promise<readonly string[]>;
  deleteUser(name: string, caller?: Caller): Promise<Revision>;
  changePassword(
    name: string,
    password: string | undefined,
    hashedPassword: string | undefined,
    caller?: Caller,
  ): Promise<Revision>;
  grantRole(user: string, role: string, caller?: Caller): Promise<Revision>;
  revokeRole(user: string, role: string, caller?: Caller): Promise<Revision>;
  addRole(name: string, caller?: Caller): Promise<Revision>;
  getRole(name: string, caller?: Caller): Promise<readonly KeyPermission[]>;
  listRoles(caller?: Caller): Promise<readonly string[]>;
  deleteRole(name: string, caller?: Caller): Promise<Revision>;
  grantPermission(role: string, permission: KeyPermission, caller?: Caller): Promise<Revision>;
  revokePermission(
    role: string,
    key: Uint8Array,
    end: Uint8Array | undefined,
    caller?: Caller,
  ): Promise<Revision>;
}

/** A member's current Raft state, for live monitoring. */
export interface MemberRaftStatus {
  readonly role: 'leader' | 'follower' | 'candidate';
  /** 0n if no leader is known. */
  readonly leader: bigint;
  readonly term: number;
  readonly lastIndex: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /**
   * The time since the last message from the leader. On a leader, the time since its quorum check.
   */
  readonly electionElapsedMs: number;
  /** The election timeout: the value of `electionElapsedMs` at which the member campaigns. */
  readonly electionTimeoutMs: number;
  /** Earlier revisions have been compacted. */
  readonly compactRevision: number;
}

/** The reason that a member cannot serve, although it runs and may know a leader. */
export interface HealthProblem {
  readonly cause: 'wal' | 'backend' | 'apply' | 'corruption' | 'read';
  /** A description for the operator. */
  readonly reason: string;
}

export interface MemberApi {
  readonly name: string;
  raftStatus(): MemberRaftStatus;
  /** Returns a member's --name, or its hexadecimal ID if the name is not known yet. */
  nameOf(member: bigint): string;
  /** The members according to this member's own copy, which a learner can read too. */
  readonly knownMembers: readonly MemberInfo[];
  header(): NodeHeader;
  /** Returns the store with `caller`'s permissions. It is cheap enough to call per request. */
  storeFor(caller?: Caller): MemberKeyValueStore;
  readonly cluster: ClusterAdmin;
  readonly operations: ClusterOperations;
  /** Asks each other member for its settings. It works without a quorum. */
  readPeerSettings(): Promise<readonly PeerSettings[]>;
  /** Resolves when each earlier write of this member has been applied, or will not be sent again. */
  finishWrites(): Promise<void>;
  readonly maintenance: NodeMaintenance;
  readonly auth: AuthAdmin;
  readonly hasLeader: boolean;
  readonly isLeader: boolean;
  readonly isLearner: boolean;
  /** Set while this member has a stalled disk, a stalled apply or data that is known to differ. */
  readonly healthProblem?: HealthProblem | undefined;
  /** The maximum number of ops in one transaction. Nested transactions are counted separately. */
  readonly maxTxnOps: number;
  /** The voters that this member cannot currently reach. */
  readonly unreachable: readonly MemberInfo[];
  metrics(): readonly MetricFamily[];
  /**
   * Calls `listener` when the leader (0n for none) or this member's role changes. Returns a
   * function that unsubscribes.
   */
  onLeaderChange(listener: (leader: bigint) => void): () => void;
  /** Resolves when this member is removed from its cluster. The process then exits with code 0. */
  readonly removed: Promise<void>;
}
