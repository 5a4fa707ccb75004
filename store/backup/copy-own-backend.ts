// Reads frontdesk's own data directory as a backup. LMDB writes to the files that it opens, so it
// is given a temporary copy.
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { BackupRejectedError } from './errors.ts';
import { checkBackendFile } from '../backend/file-check.ts';
import { openLmdbBackend } from '../backend/lmdb-backend.ts';
import type { Backend } from '../backend/backend.ts';
import { inspectLock } from '../data-dir.ts';
import { decodeKeyValue } from '../state/codec.ts';

interface CopyWarnings {
  /** Called if the file is damaged but can still be read. */
  readonly onDamage: (message: string) => void;
  readonly onUncleanStop?: (message: string) => void;
}

/**
 * The copy is removed when the process exits, and at once where open files can be removed.
 * @param member the `member` directory, or undefined if the file was copied out of it
 * @param database the LMDB file, which may be a symbolic link or read-only
 */
export async function copyOwnBackend(
  member: string | undefined,
  database: string,
  { onDamage, onUncleanStop = () => undefined }: CopyWarnings,
): Promise<Backend> {
  if (member !== undefined) await requireStopped(resolve(member, '..'), onUncleanStop);
  // An error must name the original.
  checkBackendFile(database, (reason) => {
    onDamage(`${database} is damaged: ${reason}. Some of its data may be wrong`);
  });
  const copy = fs.mkdtempSync(join(tmpdir(), 'frontdesk-open-'));
  const remove = (): void => {
    try {
      fs.rmSync(copy, { recursive: true, force: true });
    } catch {
      // Windows does not remove a file that is open.
    }
  };
  try {
    fs.copyFileSync(database, join(copy, 'db'), fs.constants.COPYFILE_FICLONE);
    fs.chmodSync(join(copy, 'db'), 0o600);
    return await openLmdbBackend(copy, {
      waitsForDisk: false,
      isTemporary: true,
      skipsCheck: true,
      onRepair: () => {
        onDamage(`${database} has a damaged meta page: its last commit may be lost`);
      },
      onLostValue: reportLostValues(onDamage),
    });
  } finally {
    remove();
    if (fs.existsSync(copy)) process.once('exit', remove);
  }
}

/** Reports each revision once, however often it is read. */
function reportLostValues(warn: (message: string) => void): (record: Uint8Array) => void {
  const reported = new Set<string>();
  return (record) => {
    const { key, modRevision } = decodeKeyValue(record);
    const name = JSON.stringify(Buffer.from(key).toString());
    const message = `the value of ${name} at revision ${modRevision} is damaged, and was replaced with an empty one`;
    if (!reported.has(message)) warn(message);
    reported.add(message);
  };
}

/**
 * Does not take the lock, because a backup is only read.
 * @throws BackupRejectedError if a process holds the lock of the data directory.
 */
export async function requireStopped(
  dataDir: string,
  warn: (message: string) => void,
): Promise<void> {
  const state = await inspectLock(dataDir);
  if (state === 'held')
    throw new BackupRejectedError(`${dataDir} is in use by a running frontdesk: stop it first`);
  if (state === 'stale') warn('frontdesk did not stop cleanly: its last writes may not be shown');
  if (state === 'unknown')
    warn(
      `cannot check the lock of ${dataDir}: if frontdesk is running or did not stop cleanly, its last writes may not be shown`,
    );
}
