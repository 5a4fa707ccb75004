// Opens an etcd snapshot or the data directory of a stopped etcd as a store. The source is only
// read. Values stay in the file, so memory use depends on the number of keys and not on their size.
import fs from 'node:fs';
import { join } from 'node:path';
import { DatabaseFiles } from '../backend/database-files.js';
import { openBbolt, type BboltFile } from '../backup/bbolt-reader.js';
import { openFile, type ByteSource } from '../backup/byte-source.js';
import { validateEntry, metaKey, revisionImpliedBy } from '../backup/buckets.js';
import { BackupDamagedError, BackupRejectedError } from '../backup/errors.js';
import { withoutDigest, checkDigest, hasDigest } from '../backup/digest.js';
import { systemClock } from '../../runtime/clock.js';
import type { KeyValueStore } from '../kv.js';
import { LocalStore } from '../state/local-store.js';
import { encodeRevisionKey } from '../state/mvcc/revision.js';
import { StateMachine } from '../state/state-machine.js';
import type { Backend } from '../backend/backend.js';
import { isBbolt, requireUnused } from './migrate-data-dir.js';
import { copyOwnTables } from './copy-own-tables.js';
import { countUnappliedWrites } from './etcd-member.js';
import { FileTables } from './file-tables.js';

export interface OpenBackupOptions {
  /** A snapshot, a data directory, its `member` directory, or its `db` file. */
  readonly path: string;
  /** Accepts a snapshot whose SHA-256 does not match. */
  readonly skipHashCheck: boolean;
  /** Receives the fraction of the work that is done, from 0 to 1. */
  readonly onProgress: (fraction: number) => void;
  readonly onWarning: (message: string) => void;
}

/**
 * @throws BackupRejectedError for a file of another kind or a running etcd.
 * @throws BackupDamagedError if the data is corrupt.
 */
export async function openBackup(options: OpenBackupOptions): Promise<KeyValueStore> {
  const { path, member } = findDatabase(options.path);
  const tables =
    member !== undefined && hasMagic(readHeader(path), 24, lmdbMagic)
      ? await copyOwnTables(member, path, options.onWarning)
      : await openEtcdTables(path, member, options);
  try {
    const machine = await StateMachine.load(tables, { clock: systemClock, quotaBytes: Infinity });
    return new LocalStore(machine, systemClock);
  } catch (error) {
    await tables.close();
    throw error;
  }
}

async function openEtcdTables(
  path: string,
  member: string | undefined,
  options: OpenBackupOptions,
): Promise<Backend> {
  requireBbolt(path);
  requireUnused(path);
  const source = openFile(path);
  try {
    if (source.sizeBytes % 512 !== 0 && !hasDigest(source) && !options.skipHashCheck)
      throw new BackupDamagedError(
        path,
        `it is truncated: ${source.sizeBytes} bytes are not a whole number of pages`,
      );
    const checksDigest = hasDigest(source) && !options.skipHashCheck;
    // The file is read once for the rows, once for the key index and once for the digest.
    const totalBytes = source.sizeBytes * (checksDigest ? 3 : 2);
    const counted = withProgress(source, totalBytes, options.onProgress);
    if (checksDigest) await checkDigest(counted);
    const tables = new FileTables(counted);
    await loadRows(tables, openBbolt(withoutDigest(tables.source)), path);
    if (member !== undefined) checkLog(member, source, options.onWarning);
    return tables;
  } catch (error) {
    source.close();
    throw error;
  }
}

function findDatabase(path: string): { readonly path: string; readonly member?: string } {
  if (!fs.statSync(path).isDirectory()) return { path };
  for (const member of [join(path, 'member'), path]) {
    const database = new DatabaseFiles(join(member, 'snap')).current();
    if (fs.existsSync(database)) return { path: database, member };
  }
  throw new BackupRejectedError(`${path} is not an etcd data directory: it has no member/snap/db`);
}

function readHeader(path: string): Buffer {
  const source = openFile(path);
  try {
    return source.read(0, Math.min(source.sizeBytes, 512));
  } finally {
    source.close();
  }
}

const hasMagic = (header: Buffer, offset: number, magic: string): boolean =>
  header.toString('hex', offset, offset + magic.length / 2) === magic;

const lmdbMagic = 'dec0efbe';

/** Files that are mistaken for a snapshot, by the offset and the hexadecimal value of a marker. */
const otherFormats: readonly (readonly [offset: number, magic: string, advice: string])[] = [
  [0, '1f8b', 'it is compressed with gzip; decompress it first'],
  [0, '504b0304', 'it is a zip archive; extract it first'],
  [257, '7573746172', 'it is a tar archive; extract it first'],
  [0, '53514c697465', 'it is an SQLite database'],
  [24, lmdbMagic, 'it is the database of a frontdesk data directory; name that directory'],
];

function requireBbolt(path: string): void {
  if (isBbolt(path)) return;
  const header = readHeader(path);
  const [, , advice = header.length === 0 ? 'it is empty' : 'it has no bbolt header'] =
    otherFormats.find(([at, magic]) => hasMagic(header, at, magic)) ?? [];
  throw new BackupRejectedError(`${path} is not an etcd snapshot: ${advice}`);
}

function withProgress(
  source: ByteSource,
  totalBytes: number,
  onProgress: OpenBackupOptions['onProgress'],
): ByteSource {
  let readBytes = 0;
  return {
    ...source,
    read(offset, length) {
      if (readBytes < totalBytes) onProgress(readBytes / totalBytes);
      readBytes += length;
      return source.read(offset, length);
    },
  };
}

/** Leases are left out so that no key expires, and so are etcd's users and members. */
async function loadRows(tables: FileTables, file: BboltFile, path: string): Promise<void> {
  const rows = file.rows('key');
  if (rows === undefined)
    throw new BackupRejectedError(
      `${path} is a bbolt database, but not etcd's: it has no bucket "key"`,
    );
  for (const row of rows) {
    validateEntry(path, 'key', row);
    tables.addKeyRow(row);
  }
  let compacted = 0;
  for (const row of file.rows('meta') ?? []) {
    validateEntry(path, 'meta', row);
    compacted = Math.max(compacted, revisionImpliedBy('meta', row));
  }
  // An interrupted compaction is marked as finished, so that the store does not resume it.
  if (compacted > 0)
    await tables.commit([
      { table: 'meta', key: metaKey.finished, value: encodeRevisionKey(compacted, 0) },
    ]);
}

/** The database is consistent without the WAL, so a problem with the WAL is only a warning. */
function checkLog(member: string, database: ByteSource, warn: (message: string) => void): void {
  try {
    const count = countUnappliedWrites(member, database);
    if (count > 0)
      warn(`etcd did not stop cleanly: the last ${count} entries of its WAL are not shown`);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    warn(`the WAL cannot be read, so the newest writes may be missing: ${reason}`);
  }
}
