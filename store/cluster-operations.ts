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
}

export interface MemberStatus extends Partial<MemberReport> {
  /** In hexadecimal, as etcdctl shows it. */
  readonly id: string;
  /** Empty until the member has started. */
  readonly name: string;
  readonly role: 'leader' | 'follower' | 'learner';
  /** Empty if the member listens for no peers. */
  readonly peerUrls: readonly string[];
  /** An 'outdated' member responds, but runs 0.9.0 or earlier and sends no report. */
  readonly state: 'healthy' | 'unhealthy' | 'outdated' | 'repairing' | 'unreachable';
  readonly alarms: readonly string[];
}

/** The cluster as one member sees it. */
export interface ClusterStatus {
  readonly clusterId: string;
  readonly members: readonly MemberStatus[];
  readonly hasQuorum: boolean;
  /** The number of voters that may fail in addition, without ending the quorum. */
  readonly failureTolerance: number;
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

/** The running cluster that a new member joins. */
export type JoinTarget = Pick<ClusterOperations, 'status' | 'join'>;
