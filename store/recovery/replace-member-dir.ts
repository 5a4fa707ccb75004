// Replaces `member` in a data directory, and keeps the old one beside it. Nothing outside the data
// directory is written, because that may be a volume. data-dir.ts explains the names, and finishes
// a replacement that was interrupted between the two renames.
import fs from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../../runtime/clock.js';
import { syncPath, syncTree } from '../../runtime/sync-path.js';
import {
  ensureDirectory,
  finishRecovery,
  isLockFile,
  listReplacedData,
  listStagedRecoveries,
  lockDataDir,
  replacedPathOf,
  stagedRecoveryPrefix,
} from '../data-dir.js';
import { ignoreInGit } from '../../runtime/git-ignore.js';

/**
 * @param populate fills the directory that becomes `member`. If it fails, nothing has changed.
 * @throws DataDirError if the data directory is in use.
 */
export async function replaceMemberDir<T>(
  dataDir: string,
  clock: Clock,
  populate: (staging: string) => Promise<T>,
): Promise<T & { readonly oldDataPaths: readonly string[] }> {
  const isNew = !fs.existsSync(dataDir);
  const unlock = await lockDataDir(dataDir);
  const member = join(dataDir, 'member');
  try {
    finishRecovery(dataDir);
    for (const path of listStagedRecoveries(dataDir)) fs.rmSync(path, { recursive: true });
    // The server's user could not clear a lock of root that a kill leaves behind.
    giveToOwner(dataDir, fs.readdirSync(dataDir).filter(isLockFile), dataDir);
    const staging = chooseStagingPath(dataDir, clock.now());
    const result = await fillStaging(dataDir, staging, populate);
    if (fs.existsSync(member)) {
      fs.renameSync(member, replacedPathOf(staging));
      syncPath(dataDir);
    }
    fs.renameSync(staging, member);
    syncPath(dataDir);
    ignoreInGit(dataDir);
    return { ...result, oldDataPaths: listReplacedData(dataDir) };
  } finally {
    unlock();
    if (isNew && fs.readdirSync(dataDir).every(isLockFile)) fs.rmSync(dataDir, { recursive: true });
  }
}

/** Names the directory after the time in UTC, as in `member.recover-20260131T120000`. */
function chooseStagingPath(dataDir: string, nowMs: number): string {
  const time = new Date(nowMs).toISOString().replace(/[-:]|\..*/g, '');
  const path = join(dataDir, stagedRecoveryPrefix + time);
  return fs.existsSync(replacedPathOf(path)) ? chooseStagingPath(dataDir, nowMs + 1000) : path;
}

/** Leaves the directory complete and durable, or removes it. */
async function fillStaging<T>(
  dataDir: string,
  staging: string,
  populate: (staging: string) => Promise<T>,
): Promise<T> {
  try {
    ensureDirectory(staging);
    const result = await populate(staging);
    const names = fs.readdirSync(staging, { recursive: true, encoding: 'utf8' });
    giveToOwner(staging, [...names, '.'], dataDir);
    syncTree(staging);
    return result;
  } catch (error) {
    fs.rmSync(staging, { recursive: true, force: true });
    throw error;
  }
}

/**
 * Under sudo, gives files to the owner of the data directory. A volume may belong to root although
 * the server runs as another user, who then owns `member` and `pki`.
 */
function giveToOwner(parent: string, names: readonly string[], dataDir: string): void {
  if (process.geteuid?.() !== 0) return;
  const owner = [dataDir, join(dataDir, 'member'), join(dataDir, 'pki')]
    .map((path) => fs.statSync(path, { throwIfNoEntry: false }))
    .find((stats) => stats !== undefined && stats.uid !== 0);
  if (owner) for (const name of names) fs.lchownSync(join(parent, name), owner.uid, owner.gid);
}
