// Creates and wires together the components of a Replica.
import type { StateMachine } from '../state/state-machine.js';
import { Applier } from './applier.js';
import { ConfChanges } from './conf-changes.js';
import { EntryMarks } from './entry-tracing.js';
import { Leadership } from './leadership.js';
import { batchLimits, limitsDefault, timeoutMsOf } from './limits.js';
import { LogKeeper } from './wal-retention.js';
import type { RaftLog } from './wal/wal.js';
import { Outbox } from './outbox.js';
import type { ReplicaOptions, ReplicaParts } from './replica-deps.js';
import { Proposals } from './proposals.js';
import type { Raft } from './raft/raft.js';
import { Reads } from './linearizable-reads.js';
import { SnapshotReceiver } from './snapshot/receiver.js';
import { noTransport } from './transport.js';

/** The state after the WAL and the backend have been loaded. */
export interface OpenedState {
  readonly log: RaftLog;
  readonly machine: StateMachine;
  readonly raft: Raft;
}

export interface Insides extends OpenedState {
  readonly logKeeper: LogKeeper;
  readonly applier: Applier;
  readonly leadership: Leadership;
  readonly proposals: Proposals;
  readonly confChanges: ConfChanges;
  readonly reads: Reads;
  readonly outbox: Outbox;
  readonly snapshots: SnapshotReceiver;
  readonly marks: EntryMarks;
}

/** Callbacks into the running Replica. */
export interface Surroundings {
  readonly driver: () => {
    applied(): void;
    fail(error: unknown): void;
    tell(act: (raft: Raft) => void): void;
    wake(): void;
  };
  /** Called when the member list may have changed. */
  readonly onMembers: () => void;
}

export function joinInsides(
  parts: ReplicaParts,
  options: ReplicaOptions,
  opened: OpenedState,
  { driver, onMembers }: Surroundings,
): Insides {
  const { log, machine, raft } = opened;
  const { clock, random, trace = {}, obstacles } = parts;
  const { maxRequestBytes, electionMs } = options;
  const limits = { ...limitsDefault, ...options.limits };
  const timeoutMs = timeoutMsOf(electionMs, limits.timeoutBaseMs);
  const proposals = new Proposals(
    { ...batchLimits, maxRequestBytes, timeoutMs },
    clock,
    random,
    trace,
    { isLogRead: parts.disk !== undefined || parts.transport !== noTransport, obstacles },
  );
  obstacles?.listen({
    changed: () => {
      driver().wake();
    },
  });
  const confChanges = new ConfChanges(timeoutMs);
  const applier = new Applier(
    { ...parts, machine, raft, proposals, confChanges, driver, onMembers },
    log.snapshot(),
  );
  const logKeeper = new LogKeeper(log, machine, applier, limits);
  const chunkBytes = limits.snapshotChunkBytes;
  return {
    ...opened,
    proposals,
    confChanges,
    applier,
    logKeeper,
    leadership: new Leadership(raft, () => applier.appliedIndex, clock),
    reads: new Reads(timeoutMs),
    outbox: new Outbox({ ...parts, machine, applier, logKeeper, chunkBytes, driver }),
    snapshots: new SnapshotReceiver(parts.tables, machine, () => {
      driver().wake();
    }),
    marks: new EntryMarks(trace, log.identity.memberId, proposals),
  };
}
