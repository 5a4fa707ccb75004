// The types of a member's reports for the console's Raft diagram. The console's page imports
// them, so this file imports nothing, and its values are JSON apart from member IDs.

/** Consecutive log entries of one term, from index `first` to `last` inclusive. */
export interface TermRun {
  readonly first: number;
  readonly last: number;
  readonly term: number;
}

/** A message's own fields, as message.ts describes them, without the data of its entries. */
export type MessageFields = { readonly term: number } & (
  | {
      readonly type: 'append';
      readonly prevIndex: number;
      readonly prevTerm: number;
      readonly entries: readonly TermRun[];
      readonly commit: number;
    }
  | {
      readonly type: 'append-reply';
      readonly index: number;
      readonly rejected: boolean;
      readonly hintIndex: number;
      readonly hintTerm: number;
    }
  | { readonly type: 'heartbeat'; readonly commit: number }
  | { readonly type: 'vote' | 'pre-vote'; readonly lastIndex: number; readonly lastTerm: number }
  | { readonly type: 'vote-reply' | 'pre-vote-reply'; readonly granted: boolean }
  | { readonly type: 'snapshot'; readonly lastIndex: number; readonly lastTerm: number }
  /** `forward` passes a follower's writes on to the leader. */
  | { readonly type: 'heartbeat-reply' | 'timeout-now' | 'forward' }
);

/** The rule that decides what a member does with a message. */
export type Verdict =
  | 'accepted'
  /** The message is from an earlier term (Raft §5.1). */
  | 'stale-term'
  /** A vote request is ignored, because the leader was heard recently (dissertation §4.2.3). */
  | 'leader-active'
  | 'already-voted'
  /** The candidate's log is less up to date than the voter's (Raft §5.4.1). */
  | 'log-behind'
  /** The log ends before an append's previous index (Raft §5.3). */
  | 'missing-entry'
  /** The entry at an append's previous index has another term. */
  | 'conflicting-entry';

/** `Member` is an ID in the store, and a name in the console. */
export interface RaftState<Member> {
  readonly role: 'follower' | 'pre-candidate' | 'candidate' | 'leader';
  readonly term: number;
  readonly vote: Member | undefined;
  readonly leader: Member | undefined;
  readonly commit: number;
  /** The end of the log, which may not be on disk yet. */
  readonly log: readonly TermRun[];
  /** A leader's nextIndex and matchIndex for each other member (Raft, Figure 2). */
  readonly progress: readonly {
    readonly member: Member;
    readonly next: number;
    readonly match: number;
  }[];
}
