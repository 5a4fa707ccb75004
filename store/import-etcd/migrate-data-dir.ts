// Converts an etcd data directory (restored from a snapshot, or cleanly stopped) to frontdesk's WAL
// and database, keeping the member ID, cluster ID and data. etcd's files are kept next to it.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import type { LogIdentity } from '../consensus/wal/record.ts';
import { openFile, type ByteSource } from '../backup/byte-source.ts';
import { BackupRejectedError } from '../backup/errors.ts';
import type { ImportBucketsResult } from '../backup/import-buckets.ts';
import { syncPath } from '../../runtime/files/sync-path.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { replaceMemberDir } from '../replace-member-dir.ts';

type MigratedDataDir = ImportBucketsResult & LogIdentity;

/**
 * Call it with the data directory locked and before anything else opens it. Returns undefined if
 * there was nothing to migrate.
 * @throws BackupRejectedError if etcd is running or has unapplied WAL entries.
 * @throws BackupDamagedError if its data is corrupt.
 */
export async function migrateEtcdDataDir(dataDir: string): Promise<MigratedDataDir | undefined> {
  const member = join(dataDir, 'member');
  const database = join(member, 'snap', 'db');
  if (!isBbolt(database)) return undefined;
  requireUnused(database);
  const { result, replacedPath } = await replaceMemberDir(dataDir, systemClock, (staging) =>
    convertMember(member, staging),
  );
  assert(replacedPath !== undefined, "etcd's directory was moved aside");
  fs.renameSync(replacedPath, freeName(join(dataDir, 'member.etcd')));
  syncPath(dataDir);
  return result;
}

async function convertMember(
  member: string,
  staging: string,
): Promise<ImportBucketsResult & LogIdentity> {
  // Every start loads this file, and few of them need these modules.
  const { readEtcdMember } = await import('./etcd-member.ts');
  const { populateMemberDir } = await import('../backup/restore.ts');
  const source = openFile(join(member, 'snap', 'db'));
  try {
    const { identity, hardState, index, term, members } = await readEtcdMember(member, source);
    const importOptions = { index, term, members, isNewCluster: false, bumpRevision: 0 };
    const options = { source, identity, hardState, importOptions };
    return { ...(await populateMemberDir(staging, options)), ...identity };
  } finally {
    source.close();
  }
}

const magicOffset = 16;
const magic = 0xed0cdaed;

/** Checks the bbolt magic number. frontdesk's own LMDB files have a different header. */
export const hasBboltHeader = (source: ByteSource): boolean =>
  source.sizeBytes >= magicOffset + 4 && source.read(magicOffset, 4).readUInt32LE() === magic;

export function isBbolt(path: string): boolean {
  if (!fs.existsSync(path)) return false;
  const source = openFile(path);
  try {
    return hasBboltHeader(source);
  } finally {
    source.close();
  }
}

/** bbolt locks its file with flock, which Node cannot query. Linux lists holders in /proc/locks. */
export function requireUnused(path: string): void {
  const locks = '/proc/locks';
  if (!fs.existsSync(locks)) return;
  const inode = String(fs.statSync(path).ino);
  for (const line of fs.readFileSync(locks, 'utf8').split('\n')) {
    const [, kind, , , pid, fileId = ''] = line.trim().split(/\s+/);
    if (kind === 'FLOCK' && fileId.split(':')[2] === inode)
      throw new BackupRejectedError(
        `${path} is in use by process ${pid ?? ''}: stop that etcd first`,
      );
  }
}

function freeName(path: string): string {
  if (!fs.existsSync(path)) return path;
  for (let number = 2; ; number++) {
    if (!fs.existsSync(`${path}.${number}`)) return `${path}.${number}`;
  }
}
