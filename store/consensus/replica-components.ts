// Creates and wires together the components of a Replica.
import type { FaultInjector } from '../fault-injection.js';
import type { StateMachine } from '../state/state-machine.js';
import { Applier } from './applier.js';
import { ConfChanges } from './conf-changes.js';
import { EntryTracer } from './entry-tracing.js';
import { Leadership } from './leadership.js';
import { batchLimits, defaultReplicaLimits, computeRequestTimeoutMs } from './limits.js';
import { WalRetention } from './wal-retention.js';
import type { Wal } from './wal/wal.js';
import { Outbox } from './outbox.js';
import type { ReplicaOptions, ReplicaDeps } from './replica-deps.js';
import { Proposals } from './proposals.js';
import type { Raft } from './raft/raft.js';
import { LinearizableReads } from './linearizable-reads.js';
import { SnapshotReceiver } from './snapshot/receiver.js';
import { noTransport } from './transport.js';

/** The state after the WAL and the backend have been loaded. */
export interface OpenedState {
  readonly log: Wal;
  readonly machine: StateMachine;
  readonly raft: Raft;
}

export interface ReplicaComponents extends OpenedState {
  readonly walRetention: WalRetention;
  readonly applier: Applier;
  readonly leadership: Leadership;
  readonly proposals: Proposals;
  readonly confChanges: ConfChanges;
  readonly reads: LinearizableReads;
  readonly outbox: Outbox;
  readonly snapshots: SnapshotReceiver;
  readonly entryTracer: EntryTracer;
}

export interface ReplicaCallbacks {
  readonly driver: () => {
    onApplied(): void;
    fail(error: unknown): void;
    withRaft(action: (raft: Raft) => void): void;
    wake(): void;
  };
  /** Called when the member list may have changed. */
  readonly onMembers: () => void;
}

export function createReplicaComponents(
  deps: ReplicaDeps,
  options: ReplicaOptions,
  opened: OpenedState,
  { driver, onMembers }: ReplicaCallbacks,
): ReplicaComponents {
  const { log, machine, raft } = opened;
  const { clock, random, trace = {}, faultInjector } = deps;
  const { maxRequestBytes, electionMs } = options;
  const limits = { ...defaultReplicaLimits, ...options.limits };
  const timeoutMs = computeRequestTimeoutMs(electionMs, limits.timeoutBaseMs);
  const proposals = new Proposals(
    { ...batchLimits, maxRequestBytes, timeoutMs },
    clock,
    random,
    trace,
    {
      defer: deps.scheduler.defer,
      isLogRead: deps.disk !== undefined || deps.transport !== noTransport,
      faultInjector,
    },
  );
  if (faultInjector) connectFaults(faultInjector, raft, driver);
  const confChanges = new ConfChanges(timeoutMs);
  const applier = new Applier(
    {
      ...deps,
      machine,
      raft,
      proposals,
      confChanges,
      driver,
      onMembers,
      defer: deps.scheduler.defer,
    },
    log.snapshot(),
  );
  const walRetention = new WalRetention(log, machine, applier, limits);
  const chunkBytes = limits.snapshotChunkBytes;
  return {
    ...opened,
    proposals,
    confChanges,
    applier,
    walRetention,
    leadership: new Leadership(raft, () => applier.appliedIndex, clock),
    reads: new LinearizableReads(timeoutMs),
    outbox: new Outbox({ ...deps, machine, applier, walRetention, chunkBytes, electionMs, driver }),
    snapshots: new SnapshotReceiver(deps.backendStorage, machine, () => {
      driver().wake();
    }),
    entryTracer: new EntryTracer(trace, log.identity.memberId, proposals),
  };
}

function connectFaults(
  faults: FaultInjector,
  raft: Raft,
  driver: ReplicaCallbacks['driver'],
): void {
  faults.observer.raft = raft;
  faults.listen({
    changed: () => {
      driver().wake();
    },
    timedOut: () => {
      driver().withRaft(() => {
        raft.forceElection();
      });
    },
  });
}
