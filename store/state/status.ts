// The condition of a state machine in figures.
import type { StoreStatus } from '../kv.js';
import type { AlarmRow } from './codec.js';
import type { State } from './state.js';

export interface StateMachineStatus extends Omit<StoreStatus, 'hasLeader' | 'isLeader'> {
  readonly alarmRows: readonly AlarmRow[];
  /** The table file, free pages included; sizeBytes is what is in use. */
  readonly fileBytes: number;
  readonly keys: number;
  /** Keys put and deleted since the tables were opened. */
  readonly puts: number;
  readonly deletes: number;
  readonly leases: number;
  readonly watchers: number;
  /** Writes applied but not handed to the tables yet. */
  readonly pendingOps: number;
}

/** @param quotaBytes told on; enforced by the proposer */
export function statusOf(state: State, quotaBytes: number, watchers: number): StateMachineStatus {
  const { keyspace, tables, compaction, buffer, leases } = state;
  const alarmRows = state.alarms.list();
  return {
    revision: keyspace.revision,
    compactRevision: Math.max(0, compaction.revision),
    sizeBytes: keyspace.sizeBytes,
    quotaBytes,
    alarms: [...new Set(alarmRows.map(({ alarm }) => alarm))],
    alarmRows,
    fileBytes: tables.fileBytes(),
    keys: keyspace.index.liveCount,
    puts: keyspace.puts,
    deletes: keyspace.deletes,
    leases: leases.size,
    watchers,
    pendingOps: buffer.pendingOps,
  };
}
