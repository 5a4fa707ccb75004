// Opens a replica: reads the log, finds the tables that belong to it, and starts the Raft core from both.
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

/** Errors: LogCorruption, TablesDamaged, an Error that says what is missing, or what the disk says. */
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
      else if (options.staysAlone === true) await stayAlone(log);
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

/** The first start: rows first, then the log, which says from then on that the member exists. */
async function begin(log: RaftLog, tables: Tables, start: ReplicaStart): Promise<void> {
  const { index, term, membership } = log.snapshot();
  // Rows that are there were restored from a backup.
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
      // What is in the tables was committed, though the log need not say so. The core gives it out at once, and with it
      // the membership changes in it: nobody may act on an older membership than his tables show.
      hardState: { ...log.hardState, commit: Math.max(log.hardState.commit, appliedIndex) },
      membership,
      // From the mark on, so that membership changes are seen again; the applier skips data it has.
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

/** What a crash cannot leave behind: then files are missing. */
function checkTogether(applied: number, log: RaftLog): void {
  if (applied > log.lastIndex) {
    throw new Error(
      `the tables hold entry ${applied} but the write-ahead log ends at ${log.lastIndex}: log files are missing`,
    );
  }
  // A sole founder can begin with its log alone; where several are, their tables alone say who and where.
  const { index, membership } = log.snapshot();
  if (applied < index && (index > 1 || membership.voters.length > 1)) {
    throw new Error(
      `the tables hold entry ${applied} but the write-ahead log begins behind ${index}: the tables are older than the log`,
    );
  }
}
