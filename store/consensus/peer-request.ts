// Requests between members outside of Raft, nearly always to the leader. An error is sent as its
// StoreError code, so the sender throws the same error as the handler.
import type {
  ChangeOutcome,
  JoinRequest,
  MemberReport,
  PublishedSettings,
} from '../cluster-operations.ts';
import type { MemberInfo } from '../member-api.ts';

export type PeerRequest =
  /** Replies with 'lease' and the renewed TTL, or fails with 'lease-not-found'. */
  | { readonly type: 'lease-renew'; readonly id: bigint }
  /** Replies with 'lease', or 'none' if the lease does not exist. */
  | { readonly type: 'lease-time-to-live'; readonly id: bigint; readonly withKeys: boolean }
  /** Replies with 'lease-ids', ordered by expiry. */
  | { readonly type: 'lease-ids' }
  /** Any member replies with 'history-id', or 'none'. */
  | { readonly type: 'history-id' }
  /** Any member replies with 'hash-kv'. */
  | { readonly type: 'hash-kv'; readonly revision: number }
  /** The leader's hash check tells the recipient its result. */
  | { readonly type: 'hash-verdict'; readonly isDifferent: boolean }
  /**
   * Any member starts to send its snapshot for a repair, and replies with 'none', or fails with
   * 'corrupt'.
   */
  | { readonly type: 'send-snapshot'; readonly to: bigint }
  /** Any member replies with 'status', or fails with 'corrupt' during its repair. */
  | { readonly type: 'status' }
  /**
   * Replies with 'members'. This is the only request allowed without a member ID: a joining member
   * uses it to discover its own.
   */
  | { readonly type: 'members' }
  /** Replies with 'outcome'. */
  | ({ readonly type: 'member-join' } & JoinRequest)
  /**
   * Membership changes, which the leader validates and proposes. The reply is 'members', with the
   * resulting list.
   */
  | {
      readonly type: 'member-add';
      readonly peerUrls: readonly string[];
      readonly isLearner: boolean;
    }
  | { readonly type: 'member-remove' | 'member-promote'; readonly id: bigint }
  /** Makes a voter a learner again. */
  | { readonly type: 'member-demote'; readonly id: bigint }
  | { readonly type: 'member-update'; readonly id: bigint; readonly peerUrls: readonly string[] };

export type PeerReply =
  | { readonly type: 'none' }
  /** `settings` is not in the report, because `member list` prints the whole report. */
  | {
      readonly type: 'status';
      readonly report: MemberReport;
      readonly settings?: PublishedSettings | undefined;
    }
  | { readonly type: 'outcome'; readonly outcome: ChangeOutcome }
  | { readonly type: 'history-id'; readonly historyId: string }
  | { readonly type: 'hash-kv'; readonly hash: number; readonly compactRevision: number }
  | {
      readonly type: 'lease';
      readonly id: bigint;
      readonly ttlSeconds: number;
      readonly grantedTtlSeconds: number;
      readonly keys: readonly Uint8Array[];
    }
  | { readonly type: 'lease-ids'; readonly ids: readonly bigint[] }
  | {
      readonly type: 'members';
      readonly clusterId: bigint;
      readonly members: readonly MemberInfo[];
      /** The ID of the new member, in a reply to 'member-add'. */
      readonly added?: bigint;
      /** The ID that the sender has chosen, while it asks to join. */
      readonly joiningId?: bigint;
      /** The sender's ID and settings, in a reply to 'members'. */
      readonly memberId?: bigint;
      readonly settings?: PublishedSettings | undefined;
    };
