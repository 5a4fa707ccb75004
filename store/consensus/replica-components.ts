// Creates and wires together the components of a Replica.
import type { FaultInjector } from '../fault-injection.ts';
import type { StateMachine } from '../state/state-machine.ts';
import { Applier } from './applier.ts';
import { ConfChanges } from './conf-changes.ts';
import { EntryTracer } from './entry-tracing.ts';
import { Leadership } from './leadership.ts';
import { batchLimits, defaultReplicaLimits, computeRequestTimeoutMs } from './limits.ts';
import { WalRetention } from './wal-retention.ts';
import type { Wal } from './wal/wal.ts';
import { Outbox } from './outbox.ts';
import type { ReplicaOptions, ReplicaDeps } from './replica-deps.ts';
import { Proposals } from './proposals.ts';
import type { Raft } from './raft/raft.ts';
import { LinearizableReads } from './linearizable-reads.ts';
import { SnapshotReceiver } from './snapshot/receiver.ts';
import { noTransport } from './transport.ts';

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
