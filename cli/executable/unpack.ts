// Unpacks the files that the standalone executable embeds into a directory that is private to the
// user. The archive is gzipped: a line of JSON that lists each file's path and size, and then the
// contents in that order.
import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';

/**
 * Returns the directory `name` in `parent`, and fills it first if it does not exist.
 * @throws If `parent` cannot be written, or is not private to the user.
 */
export function ensureUnpacked(parent: string, name: string, readArchive: () => Buffer): string {
  mkdirSync(parent, { recursive: true, mode: 0o700 });
  assertPrivate(parent);
  const target = join(parent, name);
  if (existsSync(target)) return target;
  // The rename makes the directory appear complete or not at all.
  const temporary = mkdtempSync(`${target}.partial-`);
  try {
    extract(gunzipSync(readArchive()), temporary);
    renameSync(temporary, target);
  } catch (error) {
    rmSync(temporary, { recursive: true, force: true });
    // The rename fails if a concurrent process finished first.
    if (!existsSync(target)) throw error;
  }
  return target;
}

/** The contents are executed, so no other user may be able to change them. */
function assertPrivate(directory: string): void {
  const currentUid = process.getuid?.();
  // On Windows, the ACL of the user's profile protects the directory.
  if (currentUid === undefined) return;
  const stats = lstatSync(directory);
  if (!stats.isDirectory() || stats.uid !== currentUid || (stats.mode & 0o077) !== 0)
    throw new Error(`${directory} is not a directory that only this user can access`);
}

function extract(archive: Buffer, directory: string): void {
  let offset = archive.indexOf('\n') + 1;
  // Safe because the build wrote the archive.
  const files = JSON.parse(archive.toString('utf8', 0, offset)) as [path: string, bytes: number][];
  for (const [path, bytes] of files) {
    const file = join(directory, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, archive.subarray(offset, offset + bytes));
    offset += bytes;
  }
}
