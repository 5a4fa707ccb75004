// Opens an etcd snapshot or the data directory of a stopped etcd as a store. The source is only
// read. Values stay in the file, so memory use depends on the number of keys and not on their size.
import fs from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { DatabaseFiles } from '../backend/database-files.ts';
import { hasLmdbHeader } from '../backend/meta-pages.ts';
import { openFile, withProgress, type ByteSource } from '../backup/byte-source.ts';
import { BackupDamagedError, BackupRejectedError } from '../backup/errors.ts';
import { checkDigest, hasDigest } from '../backup/digest.ts';
import {
  describeOtherFormat,
  gzipMagic,
  hasMagic,
  readHeader,
  zipMagic,
} from '../backup/other-formats.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import type { KeyValueStore } from '../kv.ts';
import { StateMachine } from '../state/state-machine.ts';
import { hasBboltHeader, requireUnused } from './migrate-data-dir.ts';
import { copyOwnBackend } from '../backup/copy-own-backend.ts';
import { decompress } from './decompress.ts';
import { readUnappliedRequests } from './etcd-member.ts';
import { loadEtcdState } from './load-etcd-state.ts';
import { isReplayable, replayRequests, type WalRequest } from './replay-wal.ts';
import { StoreError } from '../errors.ts';

export interface OpenBackupOptions {
  /**
   * A snapshot (plain, gzip or zip), a data directory, its `member` directory, or its `db` file.
   */
  readonly path: string;
  /** Accepts a snapshot whose SHA-256 does not match, or a database with a wrong checksum. */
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
  const file = openFile(path);
  const header = readHeader(file);
  file.close();
  const machine =
    member !== undefined && hasLmdbHeader(header)
      ? await loadOwnState(member, path, options)
      : await openEtcdDatabase(await openDecompressed(path, header), member, options);
  return readOnlyStore(machine);
}

/** Nothing expires leases here, because that would delete keys of the backup. */
function readOnlyStore(machine: StateMachine): KeyValueStore {
  let isClosed = false;
  const read = <T>(getResult: () => T | Promise<T>): Promise<T> =>
    new Promise((resolve) => {
      if (isClosed) throw new StoreError('stopped');
      resolve(getResult());
    });
  const rejectWrite = () => Promise.reject(new StoreError('permission-denied'));
  return {
    range: (query) => read(() => machine.reader.range(query)),
    status: () => read(() => ({ ...machine.status(), hasLeader: true, isLeader: true })),
    watch: (query, signal) => machine.watch(query, signal),
    txn: rejectWrite,
    compact: rejectWrite,
    grantLease: rejectWrite,
    keepLeaseAlive: rejectWrite,
    revokeLease: rejectWrite,
    close() {
      isClosed = true;
      return machine.close();
    },
  };
}

async function loadOwnState(
  member: string,
  path: string,
  options: OpenBackupOptions,
): Promise<StateMachine> {
  const backend = await copyOwnBackend(member, path, {
    onDamage: (message) => {
      if (!options.skipHashCheck)
        throw new BackupRejectedError(`${message}. To open it anyway, use --skip-hash-check`);
      options.onWarning(message);
    },
    onUncleanStop: options.onWarning,
  });
  try {
    return await StateMachine.load(backend, { clock: systemClock, quotaBytes: Infinity });
  } catch (error) {
    await backend.close();
    throw error;
  }
}

async function openDecompressed(path: string, header: Buffer): Promise<ByteSource> {
  if (hasMagic(header, 0, gzipMagic)) return decompress(path, 'gzip');
  return hasMagic(header, 0, zipMagic) ? decompress(path, 'zip') : openFile(path);
}

async function openEtcdDatabase(
  source: ByteSource,
  member: string | undefined,
  options: OpenBackupOptions,
): Promise<StateMachine> {
  const { path } = source;
  const { onWarning } = options;
  try {
    requireBbolt(source);
    requireUnused(path);
    if (source.sizeBytes % 512 !== 0 && !hasDigest(source) && !options.skipHashCheck)
      throw new BackupDamagedError(
        path,
        `it is truncated: ${source.sizeBytes} bytes are not a whole number of pages`,
      );
    const checksDigest = hasDigest(source) && !options.skipHashCheck;
    // The file is read once for the entries, once for the key index and once for the digest.
    const totalBytes = source.sizeBytes * (checksDigest ? 3 : 2);
    const counted = withProgress(source, totalBytes, options.onProgress);
    if (checksDigest) await checkDigest(counted);
    const requests = member === undefined ? [] : readRequestsToReplay(member, source, onWarning);
    const machine = await loadEtcdState(counted, requests.length > 0);
    const count = replayRequests(machine, requests);
    if (count > 0)
      onWarning(`etcd did not stop cleanly: ${count} writes were replayed from its WAL`);
    // Whole pages without a digest mean a `db` file that was copied out of a data directory.
    if (member === undefined && source.sizeBytes % 512 === 0)
      onWarning(`${path} is a database without its WAL, so the newest writes may be missing`);
    return machine;
  } catch (error) {
    source.close();
    throw error;
  }
}

function findDatabase(path: string): { readonly path: string; readonly member?: string } {
  const absolute = resolve(path);
  if (!fs.statSync(path).isDirectory()) {
    const member = resolve(path, '..', '..');
    return absolute === join(member, 'snap', 'db') ? findDatabase(member) : { path };
  }
  const parents = basename(absolute) === 'snap' ? [dirname(absolute)] : [];
  for (const member of [join(path, 'member'), path, ...parents]) {
    const database = new DatabaseFiles(join(member, 'snap')).current();
    if (fs.existsSync(database)) return { path: database, member };
  }
  throw new BackupRejectedError(`${path} is not an etcd data directory: it has no member/snap/db`);
}

function requireBbolt(source: ByteSource): void {
  if (hasBboltHeader(source)) return;
  const header = readHeader(source);
  const advice =
    describeOtherFormat(header) ?? (header.length === 0 ? 'it is empty' : 'it has no bbolt header');
  throw new BackupRejectedError(`${source.path} is not an etcd snapshot: ${advice}`);
}

/** The database is consistent without the WAL, so a problem with the WAL is only a warning. */
function readRequestsToReplay(
  member: string,
  database: ByteSource,
  warn: (message: string) => void,
): readonly WalRequest[] {
  try {
    const { committed, uncommitted, canRejectWrites } = readUnappliedRequests(member, database);
    const isSimple = !canRejectWrites && committed.every(isReplayable);
    const skipped = isSimple ? uncommitted.length : committed.length + uncommitted.length;
    const reason = isSimple ? 'they may not be committed' : 'etcd has authentication or an alarm';
    if (skipped > 0)
      warn(`the last ${skipped} requests in etcd's WAL are not replayed, because ${reason}`);
    return isSimple ? committed : [];
  } catch (error) {
    const reason = errorMessage(error);
    warn(`the WAL cannot be read, so the newest writes may be missing: ${reason}`);
    return [];
  }
}
