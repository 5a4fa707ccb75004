// Verifies the source of a recovery, and puts its data into `snap/db` of the staging directory.
// The source is only read.
import fs from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../../runtime/time/clock.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { openLmdbBackend } from '../backend/lmdb-backend.ts';
import { openBbolt, type BboltFile } from '../backup/bbolt-reader.ts';
import { readMemberEntry } from '../backup/buckets.ts';
import { openFile, withProgress, type ByteSource } from '../backup/byte-source.ts';
import { requireStopped } from '../backup/copy-own-backend.ts';
import { checkDigest, hasDigest, withoutDigest } from '../backup/digest.ts';
import { BackupDamagedError } from '../backup/errors.ts';
import { importBuckets } from '../backup/import-buckets.ts';
import { rejectOtherFormat } from '../backup/other-formats.ts';
import { isOwnDatabase } from '../backup/own-database.ts';
import { readSealedKeys } from '../backup/sealed-keys.ts';
import { bootstrapPosition } from '../consensus/open-replica.ts';
import { dataDirOfDatabase, isSameDirectory } from '../data-dir.ts';
import { requireUnused } from '../import-etcd/migrate-data-dir.ts';
import type { MemberInfo } from '../member-api.ts';
import { defaultPeerUrl } from '../member-defaults.ts';
import { Members } from '../state/members.ts';
import {
  copyDatabase,
  copyMember,
  requireSpace,
  type CopyContext,
  type StoreSummary,
} from './copy-member.ts';
import { countKeys } from './count-keys.ts';
import { findOrigin, summarizeValues, type Origin } from './summarize-values.ts';

export interface SourceOptions extends Omit<CopyContext, 'staging' | 'clock'> {
  readonly dataDir: string;
  /** A snapshot, or a member's database file. Without it, the source is the data directory. */
  readonly from: string | undefined;
}

export interface StagedData {
  readonly source: StoreSummary;
  /** The data that the source replaces. Undefined if there is none, or it is unreadable. */
  readonly replaced: (StoreSummary & { readonly origin: Origin }) | undefined;
  /** The data directory's own data may be ahead of the source. */
  readonly highestRevision: number;
  /** The member to which the data directory belongs, if its data is readable. */
  readonly self: MemberInfo | undefined;
  readonly peers: readonly MemberInfo[];
  /** The IDs of all members that the old cluster has ever had. */
  readonly memberIds: readonly bigint[];
}

export async function stageSource(
  staging: string,
  options: SourceOptions,
  clock: Clock,
): Promise<StagedData> {
  const { dataDir, from } = options;
  const context = { ...options, staging, clock };
  const member = join(dataDir, 'member');
  if (from === undefined) {
    const own = await copyMember(member, context);
    return describeStagedData(own, own);
  }
  const file = openFile(from);
  try {
    const isDatabase = isOwnDatabase(file);
    if (!isDatabase) await verifySnapshot(file, context);
    const home = dataDirOfDatabase(from);
    const isInDataDir = home !== undefined && isSameDirectory(home, dataDir);
    if (isDatabase && home !== undefined && !isInDataDir)
      await requireStopped(home, () => undefined);
    const own = await readReplacedData(member, context, (cause) => {
      // A recovery from the directory's own database is the procedure for an unreadable log.
      if (isInDataDir) return;
      options.onWarning(
        `${member} could not be read, so ${from} was not compared with it, and only that file's members were checked. Cause: ${errorMessage(cause)}`,
      );
    });
    const source = await (isDatabase ? stageDatabase : importSnapshot)(file, context);
    const soleId = source.members.length === 1 ? source.members[0]?.id : undefined;
    return describeStagedData(
      source,
      own ?? (isInDataDir ? { ...source, ownId: soleId } : undefined),
    );
  } finally {
    file.close();
  }
}

function describeStagedData(source: StoreSummary, own: StoreSummary | undefined): StagedData {
  // A member may have been replaced or moved since the snapshot, so the directory's list comes last.
  const members = [...source.members, ...(own?.members ?? [])];
  const self = members.findLast(({ id }) => id === own?.ownId);
  // A server without peer flags records the default URL, but does not listen there.
  const isPeer = ({ id, peerUrls }: MemberInfo): boolean =>
    id !== own?.ownId &&
    !peerUrls.some((url) => self?.peerUrls.includes(url)) &&
    !(source.members.length === 1 && peerUrls.join() === defaultPeerUrl);
  return {
    source,
    replaced: own && { ...own, origin: findOrigin(source.values, own.values) },
    highestRevision: Math.max(source.revision, own?.revision ?? 0),
    self,
    peers: [...new Map(members.filter(isPeer).map((it) => [it.peerUrls.join(), it])).values()],
    memberIds: [...new Set([...source.memberIds, ...(own?.memberIds ?? [])])],
  };
}

/** Reads the members and the revision of the data that a snapshot replaces, which may be damaged. */
async function readReplacedData(
  member: string,
  context: CopyContext,
  onUnreadable: (cause: unknown) => void,
): Promise<StoreSummary | undefined> {
  if (!fs.existsSync(member)) return undefined;
  // etcd does not take the data directory's lock.
  if (fs.existsSync(join(member, 'snap', 'db'))) requireUnused(join(member, 'snap', 'db'));
  try {
    // The recovery keeps none of these writes, so the loss of the last ones needs no warning.
    return await copyMember(member, { ...context, onWarning: () => undefined });
  } catch (error) {
    onUnreadable(error);
    return undefined;
  } finally {
    fs.rmSync(join(context.staging, 'snap'), { recursive: true, force: true });
  }
}

async function verifySnapshot(file: ByteSource, context: CopyContext): Promise<void> {
  rejectOtherFormat(file);
  if (!hasDigest(file))
    throw new BackupDamagedError(
      file.path,
      'it has no SHA-256 at its end, so it is truncated, or is not from "snapshot save"',
    );
  await checkDigest(showReads(file, 'verifying', context));
}

async function importSnapshot(file: ByteSource, context: CopyContext): Promise<StoreSummary> {
  requireSpace(context.staging, [file.path]);
  const open = (verb: string): BboltFile =>
    openBbolt(withoutDigest(showReads(file, verb, context)));
  const values = summarizeValues(open('identifying').entries('key') ?? [], context.describeValue);
  const firstPass = open('counting the keys of');
  const members = [...(firstPass.entries('members') ?? [])].map(readMemberEntry);
  const keyCount = countKeys(firstPass);
  const sealedKeys = readSealedKeys(firstPass);
  // The whole staging directory is synced once, at the end.
  const backend = await openLmdbBackend(join(context.staging, 'snap'), { waitsForDisk: false });
  try {
    const importOptions = { ...bootstrapPosition, members, isNewCluster: false, bumpRevision: 0 };
    const { revision } = await importBuckets(backend, open('restoring'), file.path, importOptions);
    const memberIds = [...members.map(({ id }) => id), ...new Members(backend).removed];
    return { revision, keyCount, members, memberIds, values, sealedKeys };
  } finally {
    await backend.close();
  }
}

async function stageDatabase({ path }: ByteSource, context: CopyContext): Promise<StoreSummary> {
  const summary = await copyDatabase(path, context);
  context.onWarning(
    `${path} is a database at revision ${summary.revision}: any later writes, which only its write-ahead log had, are lost`,
  );
  return summary;
}

const showReads = (file: ByteSource, verb: string, { onProgress }: CopyContext): ByteSource =>
  withProgress(file, file.sizeBytes, (fraction) => {
    onProgress(`${verb} ${file.path}: ${Math.floor(100 * fraction)}%`);
  });
