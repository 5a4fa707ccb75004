// The limits of a Replica. Only tests and the simulation override them.
import type { RaftConfig } from './raft/message.ts';
import type { ProposalLimits } from './proposals.ts';

export interface ReplicaLimits {
  /** The entries and bytes of already applied log that are retained for slow followers. */
  readonly trailingEntries: number;
  readonly trailingBytes: number;
  /** Log compaction is considered each time this many entries become durable in the backend. */
  readonly compactEveryEntries: number;
  /** While a snapshot is being sent, the log after it is retained up to this size. */
  readonly maxHeldBytes: number;
  readonly snapshotChunkBytes: number;
  /** The request timeout is this value plus two election timeouts. etcd uses 5 s. */
  readonly timeoutBaseMs: number;
}

export const defaultReplicaLimits: ReplicaLimits = {
  trailingEntries: 5_000,
  trailingBytes: 8 << 20,
  compactEveryEntries: 1_000,
  maxHeldBytes: 256 << 20,
  snapshotChunkBytes: 256 << 10,
  timeoutBaseMs: 5_000,
};

export const computeRequestTimeoutMs = (
  electionMs: number,
  baseMs = defaultReplicaLimits.timeoutBaseMs,
): number => baseMs + 2 * electionMs;

/** The default of --election-timeout, as in etcd. */
export const defaultElectionMs = 1_000;

/**
 * Extends a time limit that suits the default election timeout in proportion to a longer one. The
 * election timeout is all that a member knows about the distance to its peers.
 */
export const scaleToElection = (limitMs: number, electionMs: number): number =>
  limitMs * Math.max(1, electionMs / defaultElectionMs);

export const batchLimits: Omit<ProposalLimits, 'maxRequestBytes' | 'timeoutMs'> = {
  maxBatchBytes: 1 << 20,
  maxBatchCommands: 1024,
  maxPending: 100_000,
  maxPendingBytes: 256 << 20,
  maxInflightForwards: 32,
};

export const raftLimits: Pick<
  RaftConfig,
  'maxAppendBytes' | 'maxInflightMessages' | 'maxUncommittedBytes'
> = {
  maxAppendBytes: 512 << 10,
  maxInflightMessages: 512,
  maxUncommittedBytes: 64 << 20,
};
