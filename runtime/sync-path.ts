// Makes files and directories durable on every platform.
import fs from 'node:fs';

/**
 * Flushes a file's contents, or a directory's entries, to the disk.
 *
 * Windows flushes only through a handle with write access and reports EPERM otherwise. Files are
 * therefore opened for writing. POSIX systems cannot open a directory that way, so EPERM from a
 * directory's fsync is ignored: NTFS journals directory changes itself, and fsync(2) has no such
 * error. Every other error is thrown.
 */
export function syncPath(path: string): void {
  const isDirectory = fs.statSync(path).isDirectory();
  const fd = fs.openSync(path, isDirectory ? 'r' : 'r+');
  try {
    fs.fsyncSync(fd);
  } catch (error) {
    // Safe because fsyncSync throws only system errors.
    if (!isDirectory || (error as NodeJS.ErrnoException).code !== 'EPERM') throw error;
  } finally {
    fs.closeSync(fd);
  }
}
