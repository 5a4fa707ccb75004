// Reads an etcd data directory's identity (from the WAL), its membership (from the newest .snap
// file, later conf changes and the database) and its applied index. It rejects a directory whose
// WAL has unapplied writes, because importing it would lose them.
import { join } from 'node:path';
import { Buffer } from 'node:buffer';
import type { HardState } from '../consensus/raft/message.ts';
import type { MemberInfo } from '../member-api.ts';
import { readCounter } from '../backend/backend.ts';
import type { LogIdentity } from '../consensus/wal/record.ts';
import { openBbolt } from '../backup/bbolt-reader.ts';
import type { ByteSource } from '../backup/byte-source.ts';
import { BackupDamagedError, BackupRejectedError } from '../backup/errors.ts';
import { readEtcdLog, type EtcdEntry, type EtcdLog } from './etcd-wal.ts';
import { readNewestSnapshotMetadata } from './etcd-snap-file.ts';
import { readMember, readMemberEntry, metaKey } from '../backup/buckets.ts';
import { withoutDigest } from '../backup/digest.ts';
import { loadEtcdState } from './load-etcd-state.ts';
import { fieldMap, getNumberField } from './proto-fields.ts';
import { decodeRequests, replayRequests, type WalRequest } from './replay-wal.ts';

export interface EtcdMember {
  readonly identity: LogIdentity;
  readonly index: number;
  readonly term: number;
  readonly hardState: HardState;
  readonly members: readonly MemberInfo[];
}

/**
 * @param dir etcd's `member` directory.
 * @param database Its snap/db file.
 * @throws BackupRejectedError or BackupDamagedError.
 */
export async function readEtcdMember(dir: string, database: ByteSource): Promise<EtcdMember> {
  const { applied, storedMembers } = readDatabase(database);
  const { log, members } = readLog(dir, applied, storedMembers);
  const { clusterId, memberId, lastIndex, lastTerm } = log;
  await requireApplied(dir, log, applied, database);
  if (lastIndex > commitIndexOf(log, applied, members))
    throw new BackupRejectedError(
      `the log of ${dir} ends with entries that may not be committed; ${advice}`,
    );
  return {
    identity: { clusterId, memberId },
    index: lastIndex,
    term: lastTerm,
    hardState: { ...log.hardState, commit: lastIndex },
    members: members.list(dir),
  };
}

export interface UnappliedRequests {
  readonly committed: readonly WalRequest[];
  readonly uncommitted: readonly WalRequest[];
  /** With authentication or an alarm, etcd may reject a request when it applies it. */
  readonly canRejectWrites: boolean;
}

/**
 * Reads the requests in the WAL that follow the database's applied index.
 * @throws BackupRejectedError or BackupDamagedError if the WAL is incomplete or corrupt.
 */
export function readUnappliedRequests(dir: string, database: ByteSource): UnappliedRequests {
  const { applied, storedMembers, canRejectWrites } = readDatabase(database);
  const { log, members } = readLog(dir, applied, storedMembers);
  const entries = unappliedEntries(dir, log, applied);
  if (entries.length < log.lastIndex - applied)
    throw new BackupRejectedError(`it lacks some of the entries that follow entry ${applied}`);
  const commit = commitIndexOf(log, applied, members);
  return {
    committed: decodeRequests(entries.filter(({ index }) => index <= commit)),
    uncommitted: decodeRequests(entries.filter(({ index }) => index > commit)),
    canRejectWrites,
  };
}

function readLog(
  dir: string,
  applied: number,
  storedMembers: readonly MemberInfo[],
): { log: EtcdLog; members: Membership } {
  const isRelevant = ({ index, type }: EtcdEntry): boolean => type !== 'normal' || index > applied;
  const log = readEtcdLog(join(dir, 'wal'), isRelevant);
  const base = readNewestSnapshotMetadata(join(dir, 'snap'), log.snapshots);
  const changes = log.entries.filter(({ type }) => type !== 'normal').map(readChange);
  const members = new Membership(storedMembers, base?.membership ?? { voters: [], learners: [] });
  for (const change of changes) members.apply(change, change.index > (base?.index ?? 0));
  return { log, members };
}

interface Database extends Pick<UnappliedRequests, 'canRejectWrites'> {
  readonly applied: number;
  readonly storedMembers: readonly MemberInfo[];
}

function readDatabase(source: ByteSource): Database {
  const file = openBbolt(withoutDigest(source));
  let applied = 0;
  const storedMembers: MemberInfo[] = [];
  try {
    for (const { key, value } of file.entries('meta') ?? [])
      if (metaKey.index.compare(key) === 0) applied = readCounter(value);
    for (const entry of file.entries('members') ?? []) storedMembers.push(readMemberEntry(entry));
    const hasAuth = [...(file.entries('auth') ?? [])].some(
      ({ key, value }) => Buffer.from(key).toString() === 'authEnabled' && value[0] === 1,
    );
    const hasAlarm = [...(file.entries('alarm') ?? [])].length > 0;
    return { applied, storedMembers, canRejectWrites: hasAuth || hasAlarm };
  } catch (error) {
    if (error instanceof BackupDamagedError) throw error;
    throw new BackupDamagedError(source.path, String(error));
  }
}

const advice =
  'take a snapshot of it while it runs (etcdctl snapshot save) and restore that, or stop it with SIGTERM';

function unappliedEntries(dir: string, log: EtcdLog, applied: number): readonly EtcdEntry[] {
  if (log.lastIndex < applied) {
    throw new BackupRejectedError(
      `the database of ${dir} holds entry ${applied} but its log ends at ${log.lastIndex}: log files are missing`,
    );
  }
  return log.entries.filter(({ index }) => index > applied);
}

/** Every request that changes data must have been applied, so that a replay changes nothing. */
async function requireApplied(
  dir: string,
  log: EtcdLog,
  applied: number,
  database: ByteSource,
): Promise<void> {
  const requests = decodeRequests(unappliedEntries(dir, log, applied));
  if (requests.length === 0) return;
  const machine = await loadEtcdState({ ...database, close: () => undefined }, true);
  const count =
    replayRequests(machine, requests) + requests.filter(({ type }) => type === 'other').length;
  await machine.close();
  if (count === 0) return;
  throw new BackupRejectedError(
    `the WAL of ${dir} has ${count} writes that were not applied to its database: etcd was not shut down cleanly; ${advice}`,
  );
}

/** In a cluster with several voters, one member cannot tell whether its WAL tail was committed. */
const commitIndexOf = (log: EtcdLog, applied: number, members: Membership): number =>
  members.voterCount === 1 ? log.lastIndex : Math.max(log.hardState.commit, applied);

interface ConfChange {
  readonly index: number;
  readonly type: number;
  readonly id: bigint;
  /** The member as JSON, if present. */
  readonly context: Buffer | undefined;
}

const changeType = { add: 0, remove: 1, update: 2, addLearner: 3 } as const;

/** Parses a raftpb.ConfChange. */
function readChange({ index, type, data }: EtcdEntry): ConfChange {
  if (type === 'conf-change-v2')
    throw new BackupRejectedError(`entry ${index} changes several members at once`);
  const fields = fieldMap(data);
  return {
    index,
    type: getNumberField(fields, 2),
    id: fields.get(3)?.value ?? 0n,
    context: fields.get(4)?.bytes,
  };
}

class Membership {
  readonly #known: Map<bigint, MemberInfo>;
  /** Maps each current member's ID to whether it is a learner. */
  readonly #current: Map<bigint, boolean>;

  constructor(
    storedMembers: readonly MemberInfo[],
    base: { readonly voters: readonly bigint[]; readonly learners: readonly bigint[] },
  ) {
    this.#known = new Map(storedMembers.map((member) => [member.id, member]));
    this.#current = new Map([
      ...base.voters.map((id): [bigint, boolean] => [id, false]),
      ...base.learners.map((id): [bigint, boolean] => [id, true]),
    ]);
  }

  get voterCount(): number {
    return [...this.#current.values()].filter((isLearner) => !isLearner).length;
  }

  /** @param isNew True if the change is later than the base membership. */
  apply({ type, id, context }: ConfChange, isNew: boolean): void {
    if (context && context.length > 0 && type !== changeType.remove) this.#mergeMember(id, context);
    if (!isNew) return;
    if (type === changeType.add) this.#current.set(id, false);
    else if (type === changeType.addLearner) this.#current.set(id, true);
    else if (type === changeType.remove) this.#current.delete(id);
  }

  list(dir: string): readonly MemberInfo[] {
    if (this.#current.size === 0)
      throw new BackupRejectedError(`${dir} has no membership information`);
    return [...this.#current].map(([id, isLearner]) => {
      const member = this.#known.get(id);
      if (!member || member.peerUrls.length === 0)
        throw new BackupRejectedError(`${dir} has no peer URLs for member ${id.toString(16)}`);
      return { ...member, isLearner };
    });
  }

  /** Takes only the peer URLs of a known member. The database has newer names and client URLs. */
  #mergeMember(id: bigint, context: Buffer): void {
    const fromChange = readMember(id, context);
    const known = this.#known.get(id);
    const peerUrls = fromChange.peerUrls.length > 0 ? fromChange.peerUrls : (known?.peerUrls ?? []);
    this.#known.set(id, { ...(known ?? fromChange), peerUrls });
  }
}
