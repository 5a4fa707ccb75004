// The one protocol that puts a new `member` into a data directory, for a restore, a recovery and
// the conversion of etcd's data:
//
// 1. `member.recover-TIME` is filled and synced.
// 2. `member`, if there is one, is renamed to `member.old-TIME`.
// 3. `member.recover-TIME` is renamed to `member`.
//
// The name from step 2 proves that step 1 is complete, so the next start can take step 3. Nothing
// outside the data directory is written, because that may be a volume.
import fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Clock } from '../runtime/time/clock.ts';
import { ignoreInGit, writtenNames } from '../runtime/files/git-ignore.ts';
import { syncIfPossible, syncPath, syncTree } from '../runtime/files/sync-path.ts';
import { DataDirError, ensureDirectory, isLockFile, lockDataDir } from './data-dir.ts';

const stagingPrefix = 'member.recover-';
const replacedPrefix = 'member.old-';

export const isStagingName = (name: string): boolean => name.startsWith(stagingPrefix);

const listPaths = (dataDir: string, matches: (name: string) => boolean): readonly string[] =>
  fs
    .readdirSync(dataDir)
    .filter(matches)
    .sort()
    .map((name) => join(dataDir, name));

/** Lists the directories of replacements that have not finished. */
export const listStagedData = (dataDir: string): readonly string[] =>
  listPaths(dataDir, isStagingName);

/** Lists what replacements have moved aside, oldest first. */
export const listReplacedData = (dataDir: string): readonly string[] =>
  listPaths(dataDir, (name) => name.startsWith(replacedPrefix));

const replacedPathOf = (staging: string): string =>
  join(dirname(staging), replacedPrefix + basename(staging).slice(stagingPrefix.length));

export interface Replacement<T> {
  readonly result: T;
  /** The new path of the old `member`, if there was one. */
  readonly replacedPath: string | undefined;
}

/**
 * The caller holds the lock of the data directory.
 * @param populate fills the directory that becomes `member`. If it fails, `member` is unchanged.
 */
export async function replaceMemberDir<T>(
  dataDir: string,
  clock: Clock,
  populate: (staging: string) => Promise<T>,
): Promise<Replacement<T>> {
  finishReplacement(dataDir);
  rejectOtherDisk(dataDir);
  const staging = chooseStagingPath(dataDir, clock.now());
  const result = await fillStaging(staging, populate);
  const member = join(dataDir, 'member');
  const replacedPath = fs.existsSync(member) ? replacedPathOf(staging) : undefined;
  if (replacedPath !== undefined) {
    moveAside(member, replacedPath, staging);
    syncPath(dataDir);
  }
  fs.renameSync(staging, member);
  syncPath(dataDir);
  // These go last, so that a failure changes nothing, and `populate` may read one of them.
  for (const path of listStagedData(dataDir)) fs.rmSync(path, { recursive: true });
  ignoreInGit(dataDir, writtenNames.store);
  return { result, replacedPath };
}

/** The new data is staged in the data directory, so it would leave a disk that holds the old data. */
function rejectOtherDisk(dataDir: string): void {
  const { dev } = fs.statSync(dataDir);
  for (const name of ['member', 'member/wal', 'member/snap', 'member/snap/db']) {
    const path = join(dataDir, name);
    const stats = fs.lstatSync(path, { throwIfNoEntry: false });
    if (stats?.isSymbolicLink()) throw otherDiskError(dataDir, `${path} is a symbolic link`);
    // On an overlay file system, a file reports the device of its layer.
    if (stats?.isDirectory() && stats.dev !== dev)
      throw otherDiskError(dataDir, `${path} is a mount point`);
    // The embedded store of envtest leaves a plain file, below which lstat fails.
    if (name === 'member' && stats?.isFile()) return;
  }
}

/** Only the rename shows a bind mount from the same file system. */
function moveAside(member: string, replacedPath: string, staging: string): void {
  try {
    fs.renameSync(member, replacedPath);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'EBUSY')) throw error;
    fs.rmSync(staging, { recursive: true });
    throw otherDiskError(dirname(member), `${member} is a mount point or is in use`);
  }
}

const otherDiskError = (dataDir: string, problem: string): DataDirError =>
  new DataDirError(
    `${problem}, so the new data cannot take its place. Copy the data directory to the store's disk ` +
      `with cp -RLp ${dataDir} NEW_DIR, and use --data-dir=NEW_DIR for this command and for the server`,
  );

/** Takes step 3 of a replacement that was interrupted after step 2. The caller holds the lock. */
export function finishReplacement(dataDir: string): void {
  const member = join(dataDir, 'member');
  if (fs.existsSync(member)) return;
  const complete = listStagedData(dataDir).find((staging) =>
    fs.existsSync(replacedPathOf(staging)),
  );
  if (complete === undefined) return;
  fs.renameSync(complete, member);
  syncIfPossible(dataDir);
}

/** @throws DataDirError if a member would start empty because a replacement was interrupted. */
export function rejectUnfinishedReplacement(dataDir: string): void {
  if (fs.existsSync(join(dataDir, 'member'))) return;
  const [staging] = listStagedData(dataDir);
  if (staging !== undefined)
    throw new DataDirError(
      `${staging} is from a restore or a recovery that did not finish: run the same frontdesk snapshot restore or frontdesk recover again, or delete it to start without data`,
    );
}

/**
 * Holds the lock during `work`. A data directory that this creates is removed if it stays empty.
 * @throws DataDirError if the data directory is in use.
 */
export async function withDataDirLock<T>(dataDir: string, work: () => Promise<T>): Promise<T> {
  const isNew = !fs.existsSync(dataDir);
  const unlock = await lockDataDir(dataDir);
  try {
    return await work();
  } finally {
    // Windows cannot delete the lock file while it is held.
    unlock();
    if (isNew && fs.readdirSync(dataDir).every(isLockFile)) fs.rmSync(dataDir, { recursive: true });
  }
}

/** Names the directory after the time in UTC, as in `member.recover-20260131T120000`. */
function chooseStagingPath(dataDir: string, nowMs: number): string {
  const time = new Date(nowMs).toISOString().replace(/[-:]|\..*/g, '');
  const path = join(dataDir, stagingPrefix + time);
  const isTaken = fs.existsSync(path) || fs.existsSync(replacedPathOf(path));
  return isTaken ? chooseStagingPath(dataDir, nowMs + 1000) : path;
}

/** Leaves the directory complete and durable, or removes it. */
async function fillStaging<T>(
  staging: string,
  populate: (staging: string) => Promise<T>,
): Promise<T> {
  try {
    ensureDirectory(staging);
    const result = await populate(staging);
    syncTree(staging);
    return result;
  } catch (error) {
    fs.rmSync(staging, { recursive: true, force: true });
    throw error;
  }
}
