// Restores a snapshot from frontdesk or etcd 3.4 to 3.6 into the data directory of a member of a
// new cluster. Every member is restored from the same file with the same member list. The result
// looks like a newly bootstrapped member: the state at index 1 holds the data and the membership,
// and the log starts after it.
import { join } from 'node:path';
import type { MemberInfo } from '../member-api.js';
import { computeClusterId, computeMemberId } from '../consensus/identity.js';
import { openLmdbBackend } from '../backend/lmdb-backend.js';
import { nodeDisk } from '../consensus/wal/disk.js';
import { Wal } from '../consensus/wal/wal.js';
import type { LogIdentity } from '../consensus/wal/record.js';
import type { HardState } from '../consensus/raft/message.js';
import { openBbolt } from './bbolt-reader.js';
import { openFile } from './byte-source.js';
import { BackupRejectedError } from './errors.js';
import { withoutDigest, checkDigest } from './digest.js';
import {
  importBuckets,
  type ImportBucketsResult,
  type ImportBucketsOptions,
} from './import-buckets.js';
import { membershipOf } from './buckets.js';
import { createDirectoryAtomically } from './atomic-directory.js';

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

export interface RestoreResult extends ImportBucketsResult, LogIdentity {
  readonly members: readonly MemberInfo[];
}

/** The log position of a newly bootstrapped member. */
const bootstrapPosition = { index: 1, term: 1 } as const;

/**
 * Restores a snapshot file. A failed restore leaves nothing behind.
 * @throws BackupRejectedError, BackupDamagedError, a data directory lock error or an I/O error.
 */
export async function restoreBackup(options: RestoreOptions): Promise<RestoreResult> {
  const { file, dataDir, name, skipHashCheck, bumpRevision } = options;
  const members = buildInitialMembers(options);
  const localMember = members.find((member) => member.name === name);
  if (!localMember)
    throw new BackupRejectedError(`there is no member ${name} in the initial cluster`);
  const identity = {
    memberId: localMember.id,
    clusterId: computeClusterId(members.map(({ id }) => id)),
  };
  const source = openFile(file);
  try {
    if (!skipHashCheck) await checkDigest(source);
    const imported = await createDirectoryAtomically(dataDir, (dir) =>
      populateMemberDir(join(dir, 'member'), {
        source: withoutDigest(source),
        identity,
        hardState: { term: bootstrapPosition.term, vote: 0n, commit: bootstrapPosition.index },
        importOptions: { ...bootstrapPosition, members, keepsRemovedMembers: false, bumpRevision },
      }),
    );
    return { ...imported, ...identity, members };
  } finally {
    source.close();
  }
}

export interface MemberDirOptions {
  readonly source: ReturnType<typeof openFile>;
  readonly identity: LogIdentity;
  readonly hardState: HardState;
  readonly importOptions: ImportBucketsOptions;
}

/**
 * Populates `snap/db` and initializes the WAL in `wal/`. The files are fsynced, but the caller must
 * fsync the directories.
 */
export async function populateMemberDir(
  dir: string,
  { source, identity, hardState, importOptions }: MemberDirOptions,
): Promise<ImportBucketsResult> {
  const file = openBbolt(source);
  const backend = await openLmdbBackend(join(dir, 'snap'));
  let imported: ImportBucketsResult;
  try {
    imported = await importBuckets(backend, file, source.path, importOptions);
  } finally {
    await backend.close();
  }
  const { index, term, members } = importOptions;
  const start = { index, term, membership: membershipOf(members) };
  const log = new Wal(nodeDisk(join(dir, 'wal')), { identity, start });
  try {
    await log.save({ hardState, entries: [] });
  } finally {
    log.close();
  }
  return imported;
}

function buildInitialMembers({
  initialCluster,
  clusterToken,
}: RestoreOptions): readonly MemberInfo[] {
  const members = initialCluster.map(({ name, peerUrls }) => ({
    id: computeMemberId(peerUrls, clusterToken),
    name,
    peerUrls: [...peerUrls].sort(),
    clientUrls: [],
    isLearner: false,
  }));
  if (new Set(members.map(({ id }) => id)).size < members.length)
    throw new BackupRejectedError('two members of the initial cluster have the same peer URLs');
  if (new Set(members.map(({ name }) => name)).size < members.length)
    throw new BackupRejectedError('two members of the initial cluster have the same name');
  return members;
}
