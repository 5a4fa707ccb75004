// Makes files and directories durable on every platform.
import fs from 'node:fs';
import { join } from 'node:path';

/**
 * Flushes a file's contents, or a directory's entries, to the disk.
 *
 * Windows flushes only through a handle with write access and reports EPERM otherwise. Files are
 * therefore opened for writing. POSIX systems cannot open a directory that way, so EPERM from a
 * directory's fsync is ignored: NTFS journals directory changes itself, and fsync(2) has no such
 * error. Every other error is thrown.
 */
export function syncPath(path: string): void {
  const stats = fs.statSync(path);
  const isDirectory = stats.isDirectory();
  const isReadOnly = (stats.mode & 0o200) === 0;
  const fd = fs.openSync(path, isDirectory || isReadOnly ? 'r' : 'r+');
  try {
    fs.fsyncSync(fd);
  } catch (error) {
    // Safe because fsyncSync throws only system errors.
    if (!isDirectory || (error as NodeJS.ErrnoException).code !== 'EPERM') throw error;
  } finally {
    fs.closeSync(fd);
  }
}

/** The path is missing, or its permissions or its file system do not allow a flush. */
const cannotSyncCodes: readonly unknown[] = [
  'ENOENT',
  'ENOTDIR',
  'EACCES',
  'EPERM',
  'EROFS',
  'EINVAL',
  'ENOTSUP',
];

function ignoreCannotSync(operation: () => void): void {
  try {
    operation();
  } catch (error) {
    // Safe because file operations throw only system errors.
    if (!cannotSyncCodes.includes((error as NodeJS.ErrnoException).code)) throw error;
  }
}

/** Like `syncPath`, for a path that the operator provides. I/O errors are still thrown. */
export function syncIfPossible(path: string): void {
  ignoreCannotSync(() => {
    syncPath(path);
  });
}

/** Flushes a directory and its files and directories, children first. */
export function syncTree(dir: string, sync = syncPath): void {
  for (const entry of fs.readdirSync(dir, { withFileTypes: true })) {
    if (entry.isDirectory()) syncTree(join(dir, entry.name), sync);
    else if (entry.isFile()) sync(join(dir, entry.name));
  }
  sync(dir);
}

/** Like `syncTree`, for a directory that the operator provides. */
export function syncTreeIfPossible(dir: string): void {
  ignoreCannotSync(() => {
    syncTree(dir, syncIfPossible);
  });
}
