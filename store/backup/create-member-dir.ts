// Creates `member` in an empty data directory atomically: populates a temporary sibling, fsyncs it
// and renames it. The data directory itself stays in place, because it may be a mount point, or have
// a parent that this user cannot write to.
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { ensureDirectory, isLockFile, lockDataDir, unfinishedRestoreName } from '../data-dir.js';
import { syncPath, syncTree } from '../../runtime/sync-path.js';
import { BackupRejectedError } from './errors.js';
import { gitIgnoreName, ignoreInGit } from '../../runtime/git-ignore.js';

/**
 * @param populate receives the path of the temporary directory.
 * @throws BackupRejectedError if `dataDir` is not empty, or DataDirError if it is in use.
 */
export async function createMemberDir<T>(
  dataDir: string,
  populate: (temporary: string) => Promise<T>,
): Promise<T> {
  const target = resolve(dataDir);
  const isNew = !fs.existsSync(target);
  if (!isNew) requireEmpty(target);
  const unlock = await lockDataDir(target);
  const temporary = join(target, unfinishedRestoreName);
  try {
    // Another process may have filled the directory before this one got the lock.
    requireEmpty(target);
    fs.rmSync(temporary, { recursive: true, force: true });
    ensureDirectory(temporary);
    const result = await populate(temporary);
    syncTree(temporary);
    fs.renameSync(temporary, join(target, 'member'));
    syncPath(target);
    ignoreInGit(target);
    return result;
  } catch (error) {
    fs.rmSync(temporary, { recursive: true, force: true });
    // Windows cannot delete the lock file while it is held.
    unlock();
    if (isNew && fs.readdirSync(target).every(isLockFile)) fs.rmSync(target, { recursive: true });
    throw error;
  } finally {
    unlock();
  }
}

/**
 * A new ext4 volume has `lost+found`, and `rm -r DIR/*` leaves .gitignore. An interrupted restore
 * leaves the other names behind.
 */
const isIgnored = (name: string): boolean =>
  ['lost+found', gitIgnoreName, unfinishedRestoreName].includes(name) || isLockFile(name);

function requireEmpty(dir: string): void {
  if (!fs.statSync(dir).isDirectory() || !fs.readdirSync(dir).every(isIgnored))
    throw new BackupRejectedError(
      `${dir} exists and is not empty: a restore needs a new or empty data directory`,
    );
}
