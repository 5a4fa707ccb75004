// Statistics of a state machine, for status responses and metrics.
import type { StoreStatus } from '../kv.js';
import type { AlarmMember } from './codec.js';
import type { State } from './state.js';

export interface StateMachineStatus extends Omit<StoreStatus, 'hasLeader' | 'isLeader'> {
  readonly memberAlarms: readonly AlarmMember[];
  /** The size of the backend file, including free pages. `sizeBytes` is the part in use. */
  readonly fileBytes: number;
  readonly keys: number;
  /** The numbers of puts and deletes since the backend was opened. */
  readonly puts: number;
  readonly deletes: number;
  readonly leases: number;
  readonly watchers: number;
  /** The number of writes that are applied but not yet passed to the backend. */
  readonly pendingOps: number;
}

/** @param quotaBytes only reported here; the proposer enforces it. */
export function collectStatus(
  state: State,
  quotaBytes: number,
  watchers: number,
): StateMachineStatus {
  const { keyspace, backend, compaction, buffer, leases } = state;
  const memberAlarms = state.alarms.list();
  return {
    revision: keyspace.revision,
    compactRevision: Math.max(0, compaction.revision),
    sizeBytes: keyspace.sizeBytes,
    quotaBytes,
    alarms: [...new Set(memberAlarms.map(({ alarm }) => alarm))],
    memberAlarms,
    fileBytes: backend.fileBytes(),
    keys: keyspace.index.liveCount,
    puts: keyspace.puts,
    deletes: keyspace.deletes,
    leases: leases.size,
    watchers,
    pendingOps: buffer.pendingOps,
  };
}
