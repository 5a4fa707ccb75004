// Unpacks the files that the standalone executable embeds into a directory that is private to the
// user. The archive is gzipped: a line of JSON that lists each file's path and size, and then the
// contents in that order.
import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';

/** Lists the unpacked files, one on each line. */
const indexName = 'files.txt';

/**
 * Returns the directory `name` in `parent`, and fills it first if any of its files is missing.
 * @throws If `parent` cannot be written, or is not private to the user.
 */
export function ensureUnpacked(parent: string, name: string, readArchive: () => Buffer): string {
  mkdirSync(parent, { recursive: true, mode: 0o700 });
  assertPrivate(parent);
  const target = join(parent, name);
  if (isComplete(target)) return target;
  using temporary = mkdtempDisposableSync(`${target}.partial-`);
  try {
    const paths = extract(gunzipSync(readArchive()), temporary.path);
    writeFileSync(join(temporary.path, indexName), paths.join('\n'));
    // Each file appears whole, and the directory stays, because other processes may be using it.
    for (const path of [...paths, indexName]) {
      const file = join(target, path);
      if (path !== indexName && existsSync(file)) continue;
      mkdirSync(dirname(file), { recursive: true });
      renameSync(join(temporary.path, path), file);
    }
  } catch (error) {
    // On Windows, a rename fails if a concurrent process finished first and has the file open.
    if (!isComplete(target)) throw error;
  }
  return target;
}

/** Programs that clean caches and temporary directories delete single files. */
function isComplete(directory: string): boolean {
  const index = join(directory, indexName);
  if (!existsSync(index)) return false;
  const paths = readFileSync(index, 'utf8').split('\n');
  return paths.every((path) => path !== '' && existsSync(`${directory}/${path}`));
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

/** Returns the paths of the files. */
function extract(archive: Buffer, directory: string): string[] {
  let offset = archive.indexOf('\n') + 1;
  // Safe because the build wrote the archive.
  const files = JSON.parse(archive.toString('utf8', 0, offset)) as [path: string, bytes: number][];
  for (const [path, bytes] of files) {
    const file = join(directory, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, archive.subarray(offset, offset + bytes));
    offset += bytes;
  }
  return files.map(([path]) => path);
}
