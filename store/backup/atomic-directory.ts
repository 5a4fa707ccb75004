// Creates a directory atomically: populates a temporary sibling, fsyncs it and renames it.
import fs from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { lockDataDir } from '../data-dir.js';
import { syncPath } from '../../runtime/sync-path.js';
import { BackupRejectedError } from './errors.js';

/**
 * @param populate receives the path of the temporary directory.
 * @throws BackupRejectedError if `dir` exists and is not empty. Also throws if another process is
 * creating it.
 */
export async function createDirectoryAtomically<T>(
  dir: string,
  populate: (temporary: string) => Promise<T>,
): Promise<T> {
  const target = resolve(dir);
  requireAbsentOrEmpty(target);
  const temporary = `${target}.restore`;
  const unlock = await lockDataDir(temporary);
  try {
    clearDir(temporary);
    const result = await populate(temporary);
    unlock();
    syncTree(temporary);
    requireAbsentOrEmpty(target);
    // Windows cannot rename over a directory, even an empty one.
    if (fs.existsSync(target)) fs.rmdirSync(target);
    fs.renameSync(temporary, target);
    syncPath(dirname(target));
    return result;
  } catch (error) {
    // Windows cannot delete the lock file while it is held.
    unlock();
    fs.rmSync(temporary, { recursive: true, force: true });
    throw error;
  }
}

function requireAbsentOrEmpty(dir: string): void {
  if (fs.existsSync(dir) && !isEmptyDir(dir))
    throw new BackupRejectedError(
      `${dir} exists and is not empty: a restore creates a new data directory`,
    );
}

function isEmptyDir(path: string): boolean {
  return fs.statSync(path).isDirectory() && fs.readdirSync(path).length === 0;
}

/** Removes everything that an earlier attempt left behind, except the lock. */
function clearDir(dir: string): void {
  for (const name of fs.readdirSync(dir)) {
    if (!name.startsWith('lock')) fs.rmSync(join(dir, name), { recursive: true });
  }
}

/** Fsyncs every file and directory under `path`, children first. */
export function syncTree(path: string): void {
  if (fs.statSync(path).isDirectory()) {
    for (const name of fs.readdirSync(path)) syncTree(join(path, name));
  }
  syncPath(path);
}
