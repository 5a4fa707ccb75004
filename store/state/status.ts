// Statistics of a state machine, for status responses and metrics.
import type { StoreStatus } from '../kv.ts';
import type { State } from './state.ts';

export interface StateMachineStatus extends Omit<StoreStatus, 'hasLeader' | 'isLeader'> {
  /** The size of the backend file, including free pages. `sizeBytes` is the part in use. */
  readonly fileBytes: number;
  readonly keys: number;
  /** The numbers of puts and deletes since the backend was opened. */
  readonly puts: number;
  readonly deletes: number;
  readonly watchers: number;
}

/** @param quotaBytes only reported here; the proposer enforces it. */
export function collectStatus(
  state: State,
  quotaBytes: number,
  watchers: number,
): StateMachineStatus {
  const { keyspace, backend, compaction } = state;
  return {
    revision: keyspace.revision,
    compactRevision: Math.max(0, compaction.revision),
    sizeBytes: keyspace.sizeBytes,
    quotaBytes,
    alarms: [...new Set(state.alarms.list().map(({ alarm }) => alarm))],
    fileBytes: backend.fileBytes(),
    keys: keyspace.index.liveCount,
    puts: keyspace.puts,
    deletes: keyspace.deletes,
    watchers,
  };
}
