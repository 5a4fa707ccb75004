// The operations behind `frontdesk member` and `serve --join`. The API server serves these types as
// JSON, and `member list -o json` prints ClusterStatus, so fields may be added but never removed.

/** The facts that only the member itself knows. */
export interface MemberReport {
  /** Absent if the program that embeds the store names none. */
  readonly version?: string | undefined;
  readonly revision: number;
  readonly dbSizeBytes: number;
  /** The reason that the member cannot serve. */
  readonly problem?: string | undefined;
  /** The IDs of the voters that the member cannot reach. */
  readonly disconnectedFrom: readonly string[];
}

export interface MemberStatus extends Partial<MemberReport> {
  /** In hexadecimal, as etcdctl shows it. */
  readonly id: string;
  /** Empty if the member was added through the etcd API, and has not started yet. */
  readonly name: string;
  readonly role: 'leader' | 'follower' | 'learner';
  /** Empty if the member listens for no peers. */
  readonly peerUrls: readonly string[];
  /** Absent if the member has not published it. */
  readonly dataDir?: string;
  readonly state: 'healthy' | 'unhealthy' | 'repairing' | 'unreachable';
  readonly alarms: readonly string[];
  /** How its settings differ from the responding member's. Absent if they were not compared. */
  readonly differences?: readonly string[];
}

/** Identifies the server that has responded. IDs are in hexadecimal. */
export interface RespondingServer {
  readonly memberId: string;
  /** It is random for each start, so it tells a server from a copy of it. */
  readonly instanceId: string;
  /** See state/history-id.ts. */
  readonly historyId?: string | undefined;
  /** The former members, including those of any cluster from which this one was recovered. */
  readonly removedIds: readonly string[];
}

/** The cluster as one member sees it. */
export interface ClusterStatus {
  readonly clusterId: string;
  readonly members: readonly MemberStatus[];
  readonly hasQuorum: boolean;
  /** The number of voters that may fail in addition, without ending the quorum. */
  readonly failureTolerance: number;
  readonly server: RespondingServer;
  /** The API server adds this. It is null if the cluster has no recovery key. */
  readonly recoveryKeyId?: string | null;
}

export interface JoinRequest {
  /** The new member chooses its ID at random, so that a repeated request has no further effect. */
  readonly id: bigint;
  readonly name: string;
  readonly peerUrls: readonly string[];
}

export type ChangeOutcome =
  | { readonly result: 'done' }
  /** The same request may succeed after 'postponed', but not after 'refused'. */
  | { readonly result: 'postponed' | 'refused'; readonly reason: string };

export const refuse = (reason: string): ChangeOutcome => ({ result: 'refused', reason });

/** These check no permissions. */
export interface ClusterOperations {
  /** Works without a quorum. */
  status(): Promise<ClusterStatus>;
  /** Adds a learner, in place of a member of that name that has long been unreachable. */
  join(request: JoinRequest): Promise<ChangeOutcome>;
  remove(nameOrId: string): Promise<ChangeOutcome>;
}

/** Each `reason` starts with the name of the kubeconfig or token. */
export type TargetAnswer =
  | { readonly type: 'status'; readonly status: ClusterStatus }
  /** No server has responded, or only a load balancer that has none. */
  | { readonly type: 'silent'; readonly reason: string }
  /** A server has responded, but is too old, rejects the kubeconfig, or is not trusted by it. */
  | { readonly type: 'rejected'; readonly reason: string }
  /** The kubeconfig is missing or invalid, or its URL does not serve the member list. */
  | { readonly type: 'unusable'; readonly reason: string };

/** The server that --join names. */
export interface JoinTarget extends Pick<ClusterOperations, 'join'> {
  /** Asks for the status of its cluster. It never rejects. */
  ask(timeoutMs: number): Promise<TargetAnswer>;
  /**
   * Called before a member without data opens its peer port to join.
   * @throws BootstrapError to refuse the join.
   */
  prepare?(status: ClusterStatus): Promise<void>;
}

/** Settings by name. They can hold fingerprints of keys, so they are sent only to peers. */
export type PublishedSettings = Readonly<Record<string, string>>;

export interface PeerSettings {
  readonly id: bigint;
  readonly name: string;
  /** Undefined if the member does not respond, or publishes none. */
  readonly settings: PublishedSettings | undefined;
}

export interface SettingDifference {
  /** If true, a member with this difference may not join. */
  readonly mustAgree: boolean;
  /** It names the flag, and has no fingerprint. */
  readonly text: string;
}

/** The settings of the program that embeds the store, which its members compare. */
export interface SharedSettings {
  read(): PublishedSettings;
  /** Compares another member's settings with this one's. */
  compare(theirs: PublishedSettings): readonly SettingDifference[];
}
