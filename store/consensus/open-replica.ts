// Opens a Replica: replays the WAL, opens the matching backend and starts the Raft core from both.
import { StateMachine } from '../state/state-machine.ts';
import { readApplied } from '../state/state.ts';
import { encodeCounter, type Backend } from '../backend/backend.ts';
import { indexKey, termKey } from '../backend/write-buffer.ts';
import {
  BackendUnusableError,
  damagedDatabaseAdvice,
  damagedWalAdvice,
} from '../recovery-advice.ts';
import type { BackendStorage } from './backend-storage.ts';
import { confStateWrite } from './conf-state.ts';
import { raftLimits } from './limits.ts';
import { emptySnapshot, openExistingWal, Wal } from './wal/wal.ts';
import type { ReplicaOptions, ReplicaDeps, ReplicaStart } from './replica-deps.ts';
import { readHistoryFile } from './wal/history-file.ts';
import type { LogIdentity } from './wal/record.ts';
import type { Membership, SnapshotMetadata } from './raft/message.ts';
import { Raft } from './raft/raft.ts';
import { Repair } from './repair.ts';
import { Replica } from './replica.ts';
import { openBackend } from './snapshot/receiver.ts';
import { forceNewCluster, lastMembership } from './force-new-cluster.ts';

/** The log position of a newly bootstrapped member. */
export const bootstrapPosition = { index: 1, term: 1 } as const;

/** A member whose WAL is intact, but whose database is unusable. */
export class DamagedReplica {
  readonly damage: BackendUnusableError;
  readonly identity: LogIdentity;
  readonly lastMembership: Membership;
  /** The history that the member last announced, if it has had peers. */
  readonly history: string | undefined;
  readonly #deps: ReplicaDeps;
  readonly #options: ReplicaOptions;
  readonly #log: Wal;

  constructor(deps: ReplicaDeps, options: ReplicaOptions, log: Wal, damage: BackendUnusableError) {
    this.damage = damage;
    this.identity = log.identity;
    this.lastMembership = lastMembership(log);
    this.history = deps.disk && readHistoryFile(deps.disk);
    this.#deps = deps;
    this.#options = options;
    this.#log = log;
  }

  /** Replaces the database with a peer's. If that fails, call halt(). See `Repair.run`. */
  async repair(): Promise<Replica> {
    const log = this.#log;
    const backend = await new Repair(this.#deps, this.#options, log).run(this.damage);
    return loadReplica(this.#deps, this.#options, log, backend);
  }

  async halt(): Promise<void> {
    await this.#deps.transport.stop();
    this.#log.close();
  }
}

/** @throws if the WAL is corrupt or incomplete, or on an I/O error. */
export async function openReplica(
  deps: ReplicaDeps,
  options: ReplicaOptions,
  start: ReplicaStart,
): Promise<Replica | DamagedReplica> {
  const { disk, onTornFrame } = deps;
  const log =
    start.type === 'resume'
      ? openExistingWal(disk, onTornFrame)
      : new Wal(disk, { identity: start.identity, start: initialSnapshot(start), onTornFrame });
  const { isNew } = log;
  try {
    const backend = await openOwnBackend(deps.backendStorage, log);
    return await loadReplica(deps, options, log, backend, isNew ? start : undefined);
  } catch (error) {
    if (error instanceof BackendUnusableError && !isNew)
      return new DamagedReplica(deps, options, log, error);
    await deps.transport.stop();
    log.close();
    throw error;
  }
}

export async function openOwnBackend(storage: BackendStorage, log: Wal): Promise<Backend> {
  storage.setFormat?.(log);
  const hasSealedBackend = storage.sealedIndex() === log.snapshot().index;
  if (!hasSealedBackend && !canStartWithoutBackend(log)) storage.requireCurrent?.();
  return openBackend(storage, log.snapshot());
}

/**
 * Closes the backend if it fails.
 * @param firstStart is set if the WAL is new.
 */
async function loadReplica(
  deps: ReplicaDeps,
  options: ReplicaOptions,
  log: Wal,
  backend: Backend,
  firstStart?: ReplicaStart,
): Promise<Replica> {
  try {
    if (firstStart) await initialize(log, backend, firstStart);
    else if (options.forceNewCluster === true) await forceNewCluster(log);
    checkBackendMatchesWal(readApplied(backend).index, log);
    const { clock, scheduler, random } = deps;
    const machine = await StateMachine.load(backend, {
      ...options.machine,
      clock,
      scheduler,
    }).catch(explainLoadError);
    const raft = startRaft(log, machine.appliedIndex, options, random);
    if (machine.appliedIndex < log.snapshot().index) deps.onRebuild?.();
    return new Replica(deps, options, { log, machine, raft });
  } catch (error) {
    await backend.close();
    throw error;
  }
}

/** In a file from a release without checksums, damage shows only when a record is decoded. */
function explainLoadError(error: unknown): never {
  const decodingErrors = ['AssertionError', 'WireError', 'RangeError', 'SyntaxError'];
  if (!(error instanceof Error) || !decodingErrors.includes(error.name)) throw error;
  throw new BackendUnusableError(
    `member/snap/db is damaged: a record is invalid (${error.message})`,
    damagedDatabaseAdvice,
    { cause: error },
  );
}

const initialSnapshot = (start: ReplicaStart): SnapshotMetadata =>
  start.type === 'bootstrap'
    ? { ...bootstrapPosition, membership: { voters: start.voters, learners: [] } }
    : emptySnapshot;

/**
 * Initializes a new member. The backend is written first, because the existence of the WAL marks
 * the member as initialized.
 */
async function initialize(log: Wal, backend: Backend, start: ReplicaStart): Promise<void> {
  const { index, term, membership } = log.snapshot();
  // If the backend already has data, it was restored from a backup.
  const startsEmpty = start.type === 'bootstrap' && readApplied(backend).index === 0;
  if (startsEmpty) {
    await backend.commit([
      ...start.writes,
      confStateWrite(membership),
      { bucket: 'meta', key: indexKey, value: encodeCounter(index) },
      { bucket: 'meta', key: termKey, value: encodeCounter(term) },
    ]);
  }
  await log.save({ hardState: { term, vote: 0n, commit: index }, entries: [], startsEmpty });
}

function startRaft(
  log: Wal,
  appliedIndex: number,
  { electionMs, heartbeatMs }: ReplicaOptions,
  random: () => number,
): Raft {
  const { index, membership } = log.snapshot();
  const raft = new Raft(
    {
      id: log.identity.memberId,
      // Everything in the backend was committed, even if the WAL's HardState lags. The core emits
      // those entries immediately, so this member never acts on a membership that is older than its
      // backend's.
      hardState: { ...log.hardState, commit: Math.max(log.hardState.commit, appliedIndex) },
      membership,
      // Replay from the snapshot metadata to rebuild the membership. The applier skips applied
      // data.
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
export function checkBackendMatchesWal(applied: number, log: Wal): void {
  if (applied > log.lastIndex) {
    throw new Error(
      `the database is at entry ${applied} but the write-ahead log ends at ${log.lastIndex}: log files are missing from member/wal. Do not move the database aside, because only it has those entries. ${damagedWalAdvice}`,
    );
  }
  const { index } = log.snapshot();
  if (applied < index && !canStartWithoutBackend(log)) {
    throw new BackendUnusableError(
      `the database is at entry ${applied} but the write-ahead log starts after ${index}: the database is older than the log. Check member/snap/db`,
    );
  }
}

function canStartWithoutBackend(log: Wal): boolean {
  const { index, membership } = log.snapshot();
  if (log.isNew || index === emptySnapshot.index) return true;
  // A single member can start from a WAL that has every write. The data of a restore, and the names
  // and URLs of other members, are only in the backend.
  return log.hasEveryWrite && membership.voters.length <= 1;
}
