// Restores a snapshot or a database file from frontdesk or etcd 3.4 to 3.7 into the data directory
// of a member of a new cluster. Every member is restored from the same file with the same member
// list. The result looks like a newly bootstrapped member: the state at index 1 holds the data and
// the membership, and the log starts after it.
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { systemClock } from '../../runtime/time/clock.ts';
import { gitIgnoreName } from '../../runtime/files/git-ignore.ts';
import { isLockFile } from '../data-dir.ts';
import { isStagingName, replaceMemberDir, withDataDirLock } from '../replace-member-dir.ts';
import type { MemberInfo } from '../member-api.ts';
import { computeClusterId, computeMemberId } from '../consensus/identity.ts';
import { bootstrapPosition } from '../consensus/open-replica.ts';
import type { Backend } from '../backend/backend.ts';
import { openLmdbBackend } from '../backend/lmdb-backend.ts';
import { nodeDisk, type WalDisk } from '../consensus/wal/disk.ts';
import { Wal, type WalOptions } from '../consensus/wal/wal.ts';
import type { LogIdentity } from '../consensus/wal/record.ts';
import type { HardState } from '../consensus/raft/message.ts';
import { openBbolt } from './bbolt-reader.ts';
import { openFile, type ByteSource } from './byte-source.ts';
import { BackupRejectedError } from './errors.ts';
import { withoutDigest, checkDigest, hasDigest } from './digest.ts';
import {
  importBuckets,
  type Buckets,
  type ImportBucketsResult,
  type ImportBucketsOptions,
} from './import-buckets.ts';
import { membershipOf } from './buckets.ts';
import { rejectOtherFormat } from './other-formats.ts';
import { isOwnDatabase, withOwnDatabase } from './own-database.ts';

export interface RestoreOptions {
  readonly file: string;
  /** Must be empty or not exist, unless `replacesMember` is set. */
  readonly dataDir: string;
  /** If true, the data directory may have other files, and its `member` is moved aside. */
  readonly replacesMember?: boolean;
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
  /** True if the file is a member's database, which lacks the writes that are only in its WAL. */
  readonly isDatabaseFile: boolean;
  /** Describes damage that `skipHashCheck` has let through. */
  readonly warnings: readonly string[];
}

export const bootstrapHardState: HardState = {
  term: bootstrapPosition.term,
  vote: 0n,
  commit: bootstrapPosition.index,
};

/**
 * Restores a snapshot file. A failed restore leaves nothing behind.
 * @throws BackupRejectedError, BackupDamagedError, a data directory lock error or an I/O error.
 */
export async function restoreBackup(options: RestoreOptions): Promise<RestoreResult> {
  const { file, skipHashCheck } = options;
  const plan = planRestore(options);
  const source = openFile(file);
  try {
    const warnings: string[] = [];
    const onDamage = (message: string): void => void warnings.push(message);
    if (!isOwnDatabase(source)) rejectOtherFormat(source);
    if (!skipHashCheck) await checkDigest(source);
    const restore = (buckets: Buckets): Promise<ImportBucketsResult> =>
      createMemberDir(options, (dir) => populate(directoryTarget(dir), buckets, file, plan));
    const imported = await (isOwnDatabase(source)
      ? withOwnDatabase(file, onDamage, restore)
      : restore(openBbolt(withoutDigest(source))));
    const { members } = plan.importOptions;
    return { ...imported, ...plan.identity, members, isDatabaseFile: !hasDigest(source), warnings };
  } finally {
    source.close();
  }
}

async function createMemberDir<T>(
  options: RestoreOptions,
  fill: (staging: string) => Promise<T>,
): Promise<T> {
  const dataDir = resolve(options.dataDir);
  const checkDataDir = (): void => {
    if (options.replacesMember !== true) requireEmpty(dataDir);
  };
  checkDataDir();
  return withDataDirLock(dataDir, async () => {
    // Another process may have filled the directory before this one got the lock.
    checkDataDir();
    return (await replaceMemberDir(dataDir, systemClock, fill)).result;
  });
}

/**
 * A new ext4 volume has `lost+found`, and `rm -r DIR/*` leaves .gitignore. An interrupted restore
 * leaves the other names behind.
 */
const isIgnored = (name: string): boolean =>
  ['lost+found', gitIgnoreName].includes(name) || isStagingName(name) || isLockFile(name);

function requireEmpty(dir: string): void {
  if (!fs.existsSync(dir)) return;
  if (!fs.statSync(dir).isDirectory() || !fs.readdirSync(dir).every(isIgnored))
    throw new BackupRejectedError(
      `${dir} exists and is not empty: a restore needs a new or empty data directory. To replace a server's data, use frontdesk recover --data-dir DIR --from SNAPSHOT`,
    );
}

type NewMember = Pick<RestoreOptions, 'name' | 'initialCluster' | 'clusterToken' | 'bumpRevision'>;

/** The empty backend and WAL directory that a restore fills. */
export interface RestoreTarget {
  readonly openBackend: () => Promise<Backend>;
  readonly openWalDisk: () => WalDisk;
}

/** Like `restoreBackup`, without a file system. After a failure, the target must be discarded. */
export async function restoreInto(
  target: RestoreTarget,
  source: ByteSource,
  member: NewMember,
): Promise<ImportBucketsResult> {
  const plan = planRestore(member);
  await checkDigest(source);
  return populate(target, openBbolt(withoutDigest(source)), source.path, plan);
}

function planRestore(options: NewMember): Omit<MemberDirOptions, 'source'> {
  const { name, bumpRevision } = options;
  const members = buildInitialMembers(options);
  const localMember = members.find((member) => member.name === name);
  if (!localMember)
    throw new BackupRejectedError(`there is no member ${name} in the initial cluster`);
  return {
    identity: {
      memberId: localMember.id,
      clusterId: computeClusterId(members.map(({ id }) => id)),
    },
    hardState: bootstrapHardState,
    importOptions: { ...bootstrapPosition, members, isNewCluster: true, bumpRevision },
  };
}

export interface MemberDirOptions {
  readonly source: ByteSource;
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
  options: MemberDirOptions,
): Promise<ImportBucketsResult> {
  const { source } = options;
  return populate(directoryTarget(dir), openBbolt(source), source.path, options);
}

const directoryTarget = (dir: string): RestoreTarget => ({
  openBackend: () => openLmdbBackend(join(dir, 'snap')),
  openWalDisk: () => nodeDisk(join(dir, 'wal')),
});

async function populate(
  target: RestoreTarget,
  buckets: Buckets,
  path: string,
  { identity, hardState, importOptions }: Omit<MemberDirOptions, 'source'>,
): Promise<ImportBucketsResult> {
  const backend = await target.openBackend();
  let imported: ImportBucketsResult;
  try {
    imported = await importBuckets(backend, buckets, path, importOptions);
  } finally {
    await backend.close();
  }
  await createWal(target.openWalDisk(), identity, hardState, importOptions);
  return imported;
}

type WalStart = Pick<ImportBucketsOptions, 'index' | 'term' | 'members'> &
  Pick<WalOptions, 'formatVersion'>;

/** Creates an empty log that starts after the state of a restored database. */
export async function createWal(
  disk: WalDisk,
  identity: LogIdentity,
  hardState: HardState,
  { index, term, members, formatVersion }: WalStart,
): Promise<void> {
  const start = { index, term, membership: membershipOf(members) };
  const log = new Wal(disk, { identity, start, formatVersion });
  try {
    await log.save({ hardState, entries: [] });
  } finally {
    log.close();
  }
}

function buildInitialMembers({ initialCluster, clusterToken }: NewMember): readonly MemberInfo[] {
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
