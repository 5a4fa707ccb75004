// Opens a Replica: replays the WAL, opens the matching backend and starts the Raft core from both.
import { StateMachine } from '../state/state-machine.js';
import { readApplied } from '../state/state.js';
import { counterBytes } from '../backend/counter.js';
import type { Tables } from '../backend/backend.js';
import { indexKey, termKey } from '../backend/write-buffer.js';
import { confStateRow } from './conf-state.js';
import { raftLimits } from './limits.js';
import { RaftLog } from './wal/wal.js';
import type { ReplicaOptions, ReplicaParts, ReplicaStart } from './replica-deps.js';
import type { SnapshotMark } from './raft/message.js';
import { Raft } from './raft/raft.js';
import { Replica } from './replica.js';
import { openTables } from './snapshot/receiver.js';
import { stayAlone } from './force-new-cluster.js';

const foundingMark = { index: 1, term: 1 } as const;

/** @throws if the WAL or the backend is corrupt or incomplete, or on an I/O error. */
export async function openReplica(
  parts: ReplicaParts,
  options: ReplicaOptions,
  start: ReplicaStart,
): Promise<Replica> {
  const log = new RaftLog(parts.disk, { identity: start.identity, start: markOf(start) });
  try {
    const tables = await openTables(parts.tables, log.snapshot());
    try {
      if (log.isNew) await begin(log, tables, start);
      else if (options.forceNewCluster === true) await stayAlone(log);
      const { clock, defer, random } = parts;
      const machine = await StateMachine.load(tables, { ...options.machine, clock, defer });
      const raft = startRaft(log, machine.appliedIndex, options, random);
      return new Replica(parts, options, { log, machine, raft });
    } catch (error) {
      await tables.close();
      throw error;
    }
  } catch (error) {
    log.close();
    throw error;
  }
}

const markOf = (start: ReplicaStart): SnapshotMark =>
  start.type === 'found'
    ? { ...foundingMark, membership: { voters: start.voters, learners: [] } }
    : { index: 0, term: 0, membership: { voters: [], learners: [] } };

/**
 * Initializes a new member. The backend is written first, because the existence of the WAL marks
 * the member as initialized.
 */
async function begin(log: RaftLog, tables: Tables, start: ReplicaStart): Promise<void> {
  const { index, term, membership } = log.snapshot();
  // If the backend already has data, it was restored from a backup.
  if (start.type === 'found' && readApplied(tables).index === 0) {
    await tables.commit([
      ...start.rows,
      confStateRow(membership),
      { table: 'meta', key: indexKey, value: counterBytes(index) },
      { table: 'meta', key: termKey, value: counterBytes(term) },
    ]);
  }
  await log.save({ hardState: { term, vote: 0n, commit: index }, entries: [] });
}

function startRaft(
  log: RaftLog,
  appliedIndex: number,
  { electionMs, heartbeatMs }: ReplicaOptions,
  random: () => number,
): Raft {
  checkTogether(appliedIndex, log);
  const { index, membership } = log.snapshot();
  const raft = new Raft(
    {
      id: log.identity.memberId,
      // Everything in the backend was committed, even if the WAL's HardState lags. The core emits
      // those entries immediately, so this member never acts on a membership that is older than its
      // backend's.
      hardState: { ...log.hardState, commit: Math.max(log.hardState.commit, appliedIndex) },
      membership,
      // Replay from the snapshot mark to rebuild the membership. The applier skips applied data.
      applied: index,
      electionTicks: Math.max(2, Math.round(electionMs / heartbeatMs)),
      heartbeatTicks: 1,
      ...raftLimits,
      random,
    },
    log,
  );
  if (membership.voters.length === 1) raft.campaign();
  return raft;
}

/**
 * Checks that the backend and the WAL match. A mismatch cannot come from a crash, only from missing
 * files.
 */
function checkTogether(applied: number, log: RaftLog): void {
  if (applied > log.lastIndex) {
    throw new Error(
      `the database is at entry ${applied} but the write-ahead log ends at ${log.lastIndex}: log files are missing`,
    );
  }
  // A single-member cluster can start from its WAL alone. With several members, only the backend
  // holds their names and URLs.
  const { index, membership } = log.snapshot();
  if (applied < index && (index > 1 || membership.voters.length > 1)) {
    throw new Error(
      `the database is at entry ${applied} but the write-ahead log starts after ${index}: the database is older than the log`,
    );
  }
}
