// Cluster events as observed by one member, for the operator's log.
import type { MemberInfo } from '../member-api.ts';

export interface ClusterIdentity {
  readonly clusterId: bigint;
  readonly memberId: bigint;
}

export type ClusterEvent =
  /** The member has started but cannot reach a quorum yet. */
  | { readonly type: 'waiting'; readonly unreachable: readonly MemberInfo[] }
  | { readonly type: 'elected'; readonly leader: MemberInfo; readonly term: number }
  | { readonly type: 'leader-lost'; readonly leader: MemberInfo; readonly term: number }
  /** There is no leader, and too few members are reachable to elect one. */
  | { readonly type: 'no-majority'; readonly unreachable: readonly MemberInfo[] }
  /** The member is still starting, for a reason other than unreachable members. */
  | { readonly type: 'not-ready'; readonly reason: string }
  | { readonly type: 'member-unreachable'; readonly member: MemberInfo; readonly reason: string }
  /** A member that was reported as unreachable is connected again. */
  | { readonly type: 'member-reachable'; readonly member: MemberInfo }
  /** This member has started under another name than the member list had. */
  | { readonly type: 'member-renamed'; readonly oldName: string; readonly name: string }
  /** This member advertises `peerUrls`, and `member` is the entry that the member list had. */
  | {
      readonly type: 'peer-urls-updated' | 'peer-urls-outdated';
      readonly member: MemberInfo;
      readonly peerUrls: readonly string[];
    }
  /** `members` differ from the majority. The list is empty if no majority has the same hash. */
  | {
      readonly type: 'hash-mismatch';
      readonly revision: number;
      readonly members: readonly MemberInfo[];
    }
  /** A large snapshot is arriving, of which this member has `bytes`. */
  | { readonly type: 'receiving-snapshot'; readonly bytes: number }
  /** `other` is the recipient or the sender, and `index` is the snapshot's log index. */
  | {
      readonly type: 'snapshot-sent' | 'snapshot-received';
      readonly other: MemberInfo;
      readonly index: number;
      readonly bytes: number;
    }
  /**
   * A received snapshot could not be stored. The member stays behind until the leader resends it.
   */
  | { readonly type: 'snapshot-failed'; readonly other: MemberInfo; readonly reason: string }
  | {
      readonly type: 'member-added' | 'member-removed' | 'member-promoted';
      readonly member: MemberInfo;
    }
  /** Compaction has removed the history before `revision`. */
  | { readonly type: 'compacted'; readonly revision: number };
