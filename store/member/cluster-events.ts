// What happens to a cluster, as one of its members sees it: for logs that people read.
import type { MemberInfo } from '../member-api.js';

/** Who tells. */
export interface ClusterIdentity {
  readonly clusterId: bigint;
  readonly memberId: bigint;
}

export type ClusterEvent =
  /** It has started, and a majority cannot be reached yet. */
  | { readonly type: 'waiting'; readonly unreachable: readonly MemberInfo[] }
  | { readonly type: 'elected'; readonly leader: MemberInfo; readonly term: number }
  | { readonly type: 'leader-lost'; readonly leader: MemberInfo; readonly term: number }
  /** There is no leader, and too few members can be reached to elect one. */
  | { readonly type: 'no-majority'; readonly unreachable: readonly MemberInfo[] }
  /** `other`: to whom it went, or from whom it came; `index`: of the log. */
  | {
      readonly type: 'snapshot-sent' | 'snapshot-received';
      readonly other: MemberInfo;
      readonly index: number;
      readonly bytes: number;
    }
  /** One came, and could not be kept. It will be sent again, until then the member is behind. */
  | { readonly type: 'snapshot-failed'; readonly other: MemberInfo; readonly why: string }
  | {
      readonly type: 'member-added' | 'member-removed' | 'member-promoted';
      readonly member: MemberInfo;
    }
  /** The rows of history up to `revision` are gone. */
  | { readonly type: 'compacted'; readonly revision: number };
