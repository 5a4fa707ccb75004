// Restores a snapshot from frontdesk or etcd 3.4 to 3.6 into the data directory of a member of a
// new cluster. Every member is restored from the same file with the same member list. The result
// looks like a newly bootstrapped member: the state at index 1 holds the data and the membership,
// and the log starts after it.
import { join } from 'node:path';
import type { MemberInfo } from '../member-api.js';
import { clusterIdOf, memberIdOf } from '../consensus/identity.js';
import { openLmdbTables } from '../backend/lmdb-backend.js';
import { nodeDisk } from '../consensus/wal/disk.js';
import { RaftLog } from '../consensus/wal/wal.js';
import type { LogIdentity } from '../consensus/wal/record.js';
import type { HardState } from '../consensus/raft/message.js';
import { openBbolt } from './bbolt-reader.js';
import { openFile } from './byte-source.js';
import { BackupRefused } from './errors.js';
import { bodyOf, checkDigest } from './digest.js';
import { fillTables, type Filled, type FillOptions } from './import-buckets.js';
import { membershipOf } from './members-bucket.js';
import { makeWholeFolder } from './atomic-directory.js';

export interface RestoreOptions {
  readonly file: string;
  /** Must be empty or not exist. */
  readonly dataDir: string;
  /** The name of this member, which must appear in `initialCluster`. */
  readonly name: string;
  readonly initialCluster: readonly {
    readonly name: string;
    readonly peerUrls: readonly string[];
  }[];
  readonly clusterToken: string;
  /** Needed for the `db` file of a data directory, which has no digest. */
  readonly skipHashCheck: boolean;
  /** See `ImportBucketsOptions.bumpRevision`. */
  readonly bumpRevision: number;
}

export interface Restored extends Filled, LogIdentity {
  readonly members: readonly MemberInfo[];
}

/** The log position of a newly bootstrapped member. */
const founded = { index: 1, term: 1 } as const;

/**
 * Restores a snapshot file. A failed restore leaves nothing behind.
 * @throws BackupRejectedError, BackupDamagedError, a data directory lock error or an I/O error.
 */
export async function restoreBackup(options: RestoreOptions): Promise<Restored> {
  const { file, dataDir, name, skipHashCheck, bumpRevision } = options;
  const members = membersOf(options);
  const own = members.find((member) => member.name === name);
  if (!own) throw new BackupRefused(`there is no member ${name} in the initial cluster`);
  const identity = { memberId: own.id, clusterId: clusterIdOf(members.map(({ id }) => id)) };
  const source = openFile(file);
  try {
    if (!skipHashCheck) await checkDigest(source);
    const filled = await makeWholeFolder(dataDir, (folder) =>
      fillMemberFolder(join(folder, 'member'), {
        source: bodyOf(source),
        identity,
        hardState: { term: founded.term, vote: 0n, commit: founded.index },
        tables: { ...founded, members, keepsRemoved: false, bumpRevision },
      }),
    );
    return { ...filled, ...identity, members };
  } finally {
    source.close();
  }
}

export interface MemberFolder {
  readonly source: ReturnType<typeof openFile>;
  readonly identity: LogIdentity;
  readonly hardState: HardState;
  readonly tables: FillOptions;
}

/**
 * Populates `snap/db` and initializes the WAL in `wal/`. The files are fsynced, but the caller must
 * fsync the directories.
 */
export async function fillMemberFolder(
  folder: string,
  { source, identity, hardState, tables: options }: MemberFolder,
): Promise<Filled> {
  const file = openBbolt(source);
  const tables = await openLmdbTables(join(folder, 'snap'));
  let filled: Filled;
  try {
    filled = await fillTables(tables, file, source.path, options);
  } finally {
    await tables.close();
  }
  const { index, term, members } = options;
  const start = { index, term, membership: membershipOf(members) };
  const log = new RaftLog(nodeDisk(join(folder, 'wal')), { identity, start });
  try {
    await log.save({ hardState, entries: [] });
  } finally {
    log.close();
  }
  return filled;
}

function membersOf({ initialCluster, clusterToken }: RestoreOptions): readonly MemberInfo[] {
  const members = initialCluster.map(({ name, peerUrls }) => ({
    id: memberIdOf(peerUrls, clusterToken),
    name,
    peerUrls: [...peerUrls].sort(),
    clientUrls: [],
    isLearner: false,
  }));
  if (new Set(members.map(({ id }) => id)).size < members.length)
    throw new BackupRefused('two members of the initial cluster have the same peer URLs');
  if (new Set(members.map(({ name }) => name)).size < members.length)
    throw new BackupRefused('two members of the initial cluster have the same name');
  return members;
}
