// Copies a stopped member's database into the staging directory, and applies the rest of its WAL to
// the copy. As with --force-new-cluster, that includes entries that are not known to be committed,
// because the old leader may have acknowledged them.
import fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { Clock } from '../../runtime/time/clock.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { formatBytes } from '../../runtime/text/format-bytes.ts';
import type { Backend } from '../backend/backend.ts';
import { dropUncommittedEntries } from '../backend/chunked-commit.ts';
import { openLmdbBackend, type LmdbOptions } from '../backend/lmdb-backend.ts';
import type { FormatVersion } from '../backend/storage-format.ts';
import { BackupRejectedError } from '../backup/errors.ts';
import type { SealedKeys } from '../backup/sealed-keys.ts';
import { decodeCommands } from '../consensus/command.ts';
import { lmdbBackendStorage } from '../consensus/lmdb-backend-storage.ts';
import { checkBackendMatchesWal, openOwnBackend } from '../consensus/open-replica.ts';
import { changeMembership, decodeConfChange } from '../consensus/raft/membership.ts';
import { nodeDisk } from '../consensus/wal/disk.ts';
import { isSegmentName } from '../consensus/wal/segments.ts';
import { openExistingWal, type Wal } from '../consensus/wal/wal.ts';
import { ensureDirectory } from '../data-dir.ts';
import { isBbolt } from '../import-etcd/migrate-data-dir.ts';
import type { KeyValue } from '../kv.ts';
import type { MemberInfo } from '../member-api.ts';
import { StateMachine } from '../state/state-machine.ts';
import { summarizeValues, type ValueFacts, type ValueSummary } from './summarize-values.ts';

export interface CopyContext {
  readonly staging: string;
  readonly clock: Clock;
  readonly describeValue: (kv: KeyValue) => ValueFacts;
  readonly onProgress: (activity: string) => void;
  readonly onWarning: (message: string) => void;
}

export interface StoreSummary {
  readonly revision: number;
  readonly keyCount: number;
  readonly members: readonly MemberInfo[];
  /** Includes the removed members. */
  readonly memberIds: readonly bigint[];
  readonly values: ValueSummary;
  /** Only a snapshot can have these. */
  readonly sealedKeys?: SealedKeys | undefined;
  /** The member to which the data belongs, which only a WAL records. */
  readonly ownId?: bigint | undefined;
  /** Only a WAL records this too. */
  readonly formatVersion?: FormatVersion;
}

/** The database, and a received snapshot that is about to replace it. */
const databasePattern = /^db(\.generation-\d+|\.snapshot-[0-9a-f]+)?$/;

/** Leaves only `snap/` in the staging directory. */
export async function copyMember(member: string, context: CopyContext): Promise<StoreSummary> {
  const { staging } = context;
  const list = (dir: string, matches: (name: string) => boolean): string[] =>
    (fs.existsSync(join(member, dir)) ? fs.readdirSync(join(member, dir)) : [])
      .filter(matches)
      .map((name) => join(dir, name));
  const segments = list('wal', isSegmentName);
  if (segments.length === 0)
    throw new BackupRejectedError(
      `${member} has no write-ahead log to recover from. Check --data-dir, or name a snapshot with --from`,
    );
  if (isBbolt(join(member, 'snap', 'db')))
    throw new BackupRejectedError(
      `${member} belongs to etcd. Convert it with frontdesk etcd, or name a snapshot with --from`,
    );

  let log: Wal | undefined;
  try {
    const names = [...segments, ...list('snap', (name) => databasePattern.test(name))];
    requireSpace(
      staging,
      names.map((name) => join(member, name)),
    );
    for (const name of names) await copyFile(join(member, name), join(staging, name), context);
    const onTornFrame = (path: string, offset: number): void => {
      context.onWarning(
        `${join(member, 'wal', basename(path))} has a torn or damaged last frame at offset ${offset}: its writes are lost`,
      );
    };
    log = openExistingWal(nodeDisk(join(staging, 'wal')), onTornFrame);
    const options = warnOfRepair(join(member, 'snap', 'db'), context);
    const backend = await openOwnBackend(lmdbBackendStorage(join(staging, 'snap'), options), log);
    const summary = await summarize(member, backend, context, log);
    return { ...summary, ownId: log.identity.memberId, formatVersion: log.formatVersion };
  } catch (error) {
    throw nameOriginal(error, staging, member);
  } finally {
    log?.close();
    fs.rmSync(join(staging, 'wal'), { recursive: true, force: true });
  }
}

/** Like `copyMember`, for a database file without its WAL. */
export async function copyDatabase(path: string, context: CopyContext): Promise<StoreSummary> {
  const copy = join(context.staging, 'snap', 'db');
  try {
    requireSpace(context.staging, [path]);
    await copyFile(path, copy, context);
    const backend = await openLmdbBackend(dirname(copy), warnOfRepair(path, context));
    await dropUncommittedEntries(backend).catch(async (error: unknown) => {
      await backend.close();
      throw error;
    });
    return await summarize(path, backend, context);
  } catch (error) {
    throw nameOriginal(error, copy, path);
  }
}

const warnOfRepair = (database: string, { onWarning }: CopyContext): LmdbOptions => ({
  onRepair: () => {
    onWarning(
      `${database} has a damaged meta page, so its last commit may have been undone. Check the disk`,
    );
  },
});

/** The copy is about to be deleted, so an error must name the file that the operator has. */
const nameOriginal = (cause: unknown, copy: string, original: string): Error =>
  new Error(errorMessage(cause).split(copy).join(original), { cause });

/** Applies the log, if there is one, and closes the backend. */
async function summarize(
  path: string,
  backend: Backend,
  { clock, describeValue, onProgress }: CopyContext,
  log?: Wal,
): Promise<StoreSummary> {
  let machine: StateMachine | undefined;
  try {
    onProgress(`reading the keys of ${path}`);
    machine = await StateMachine.load(backend, { clock, quotaBytes: Infinity });
    if (log) applyLog(log, machine);
    if (machine.appliedIndex === 0)
      throw new BackupRejectedError(
        `${path} has no data. Recover on another member, or name a snapshot with --from`,
      );
    await machine.flush();
    const members = machine.members.list();
    const memberIds = [...members.map(({ id }) => id), ...machine.members.removed];
    const values = summarizeValues(backend.scan('key'), describeValue);
    const { revision } = machine;
    return { revision, keyCount: machine.status().keys, members, memberIds, values };
  } finally {
    await (machine ?? backend).close();
  }
}

function applyLog(log: Wal, machine: StateMachine): void {
  checkBackendMatchesWal(machine.appliedIndex, log);
  let { membership } = log.snapshot();
  const entries = log.entries(log.firstIndex, log.lastIndex + 1, Infinity);
  for (const { index, term, type, data } of entries) {
    const change = type === 'conf-change' ? decodeConfChange(data) : undefined;
    if (change) membership = changeMembership(membership, change);
    if (index <= machine.appliedIndex) continue;
    if (change) {
      const writes = machine.members.applyConfChange(change.member, membership, change.context);
      machine.apply(index, term, [], writes);
    } else machine.apply(index, term, data.length > 0 ? decodeCommands(data) : []);
  }
}

/** Unlike `fs.copyFileSync`, this reports its progress. */
async function copyFile(from: string, to: string, { onProgress }: CopyContext): Promise<void> {
  const { size } = fs.statSync(from);
  ensureDirectory(dirname(to));
  const source = fs.createReadStream(from, { highWaterMark: 1 << 20 }).on('data', () => {
    onProgress(`copying ${from}: ${Math.floor((100 * source.bytesRead) / size)}%`);
  });
  await pipeline(source, fs.createWriteStream(to, { mode: 0o600 }));
}

/** Covers a new WAL segment and the last commits. */
const spareBytes = 16 << 20;

/** @throws BackupRejectedError if the disk has no room for a copy of the files. */
export function requireSpace(staging: string, files: readonly string[]): void {
  const bytes = files.reduce((sum, path) => sum + fs.statSync(path).size, spareBytes);
  const { bavail, bsize } = fs.statfsSync(staging);
  if (bavail * bsize >= bytes) return;
  throw new BackupRejectedError(
    `${dirname(staging)} has too little disk space: the recovery needs ${formatBytes(bytes)}, ` +
      `and ${formatBytes(bavail * bsize)} are free. Free some space, or move the directory to a larger disk`,
  );
}
