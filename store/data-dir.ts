// Creates and locks a member's data directory, so that only one process uses it at a time.
import fs from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { syncIfPossible, syncTreeIfPossible } from '../runtime/files/sync-path.ts';
import { lockDirectory } from './data-dir-lock.ts';
import { errorCode } from '../runtime/text/error-message.ts';

export { inspectLock, isLockFile } from './data-dir-lock.ts';

export class DataDirError extends Error {
  constructor(message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'DataDirError';
  }
}

/**
 * Creates the directory if needed, locks it and returns a function that releases the lock.
 * @throws DataDirError if the directory is not writable or is in use.
 */
export async function lockDataDir(dir: string): Promise<() => void> {
  try {
    ensureDirectory(dir);
    fs.accessSync(dir, fs.constants.W_OK | fs.constants.R_OK);
  } catch (error) {
    throw new DataDirError(`data directory ${dir} is not writable: ${describeError(error)}`, error);
  }
  const lock = await lockDirectory(dir).catch((error: unknown) => {
    throw new DataDirError(`cannot lock ${dir}: ${describeError(error)}`, error);
  });
  if ('release' in lock) return lock.release;
  throw new DataDirError(`data directory ${dir} is in use by ${lock.owner}`);
}

/** If `path` is the `member/snap/db` of a data directory, returns that directory. */
export function dataDirOfDatabase(path: string): string | undefined {
  const dir = resolve(path, '..', '..', '..');
  return resolve(path) === join(dir, 'member', 'snap', 'db') ? dir : undefined;
}

export function isSameDirectory(one: string, other: string): boolean {
  const canonical = (dir: string): string =>
    fs.existsSync(dir) ? fs.realpathSync(dir) : resolve(dir);
  return canonical(one) === canonical(other);
}

/**
 * Makes a subdirectory and the path to it durable. An operator may have just copied or moved it,
 * and neither cp nor mv syncs.
 */
export function syncDataSubdirectory(dataDir: string, name: string): void {
  syncTreeIfPossible(join(dataDir, name));
  syncIfPossible(dataDir);
  syncIfPossible(dirname(resolve(dataDir)));
}

/**
 * Works like a durable `mkdir -p`, with owner-only access by default. Node's recursive mkdir loops
 * forever when a parent exists but returns ENOENT for new entries (/proc). This version throws on
 * the second ENOENT.
 */
export function ensureDirectory(path: string, mode = 0o700): void {
  try {
    makeLeafDirectory(path, mode);
  } catch (error) {
    if (errorCode(error) !== 'ENOENT' || dirname(path) === path) throw error;
    ensureDirectory(dirname(path), mode);
    makeLeafDirectory(path, mode);
  }
}

function makeLeafDirectory(path: string, mode: number): void {
  try {
    fs.mkdirSync(path, { mode });
    syncIfPossible(dirname(path));
  } catch (error) {
    if (errorCode(error) !== 'EEXIST') throw error;
    requireDirectory(path);
  }
}

/** Throws ENOTDIR if the path is a regular file. */
function requireDirectory(path: string): void {
  fs.opendirSync(path).closeSync();
}

/** Formats an error as `EACCES: permission denied`. The caller adds the operation and the path. */
export const describeError = (error: unknown): string =>
  errorCode(error) === undefined
    ? String(error)
    : String(error)
        .replace(/^Error: /, '')
        .replace(/, .*$/s, '');
