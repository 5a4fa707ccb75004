// The limits of a Replica. Only tests and the simulation override them.
import type { RaftConfig } from './raft/message.js';
import type { ProposalLimits } from './proposals.js';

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

export const limitsDefault: ReplicaLimits = {
  trailingEntries: 5_000,
  trailingBytes: 8 << 20,
  compactEveryEntries: 1_000,
  maxHeldBytes: 256 << 20,
  snapshotChunkBytes: 256 << 10,
  timeoutBaseMs: 5_000,
};

export const timeoutMsOf = (electionMs: number, baseMs = limitsDefault.timeoutBaseMs): number =>
  baseMs + 2 * electionMs;

export const batchLimits: Omit<ProposalLimits, 'maxRequestBytes' | 'timeoutMs'> = {
  batchBytesMax: 1 << 20,
  batchCommandsMax: 1024,
  pendingMax: 100_000,
  pendingBytesMax: 256 << 20,
  forwardsMax: 32,
};

export const raftLimits: Pick<
  RaftConfig,
  'appendBytesMax' | 'inflightMessagesMax' | 'uncommittedBytesMax'
> = {
  appendBytesMax: 512 << 10,
  inflightMessagesMax: 512,
  uncommittedBytesMax: 64 << 20,
};
