// Copies the buckets of a backup into a member's backend, except for the original cluster's
// membership and Raft log position. Entries are committed in batches, so memory use does not depend
// on the file size.
import { historyIdKey, historyIdWrite, partialHistoryId } from '../state/history-id.ts';
import { memberWrite } from '../state/members.ts';
import { encodeRevisionKey } from '../state/mvcc/revision.ts';
import type { MemberInfo } from '../member-api.ts';
import { confStateWrite } from '../consensus/conf-state.ts';
import {
  encodeCounter,
  bucketNames,
  type BucketName,
  type BucketEntry,
  type Backend,
  type BackendWrite,
} from '../backend/backend.ts';
import { validateEntry, membershipOf, metaKey, revisionImpliedBy } from './buckets.ts';
import { BackupDamagedError } from './errors.ts';
import { sealedKeysBucketName } from './sealed-keys.ts';

/** The contents of a bbolt file or of a member's database. */
export interface Buckets {
  readonly bucketNames: readonly string[];
  entries(bucket: BucketName): Iterable<BucketEntry> | undefined;
}

export interface ImportBucketsOptions {
  /** The index of the log entry that the imported state corresponds to. */
  readonly index: number;
  readonly term: number;
  readonly members: readonly MemberInfo[];
  /** False if the member keeps its IDs and log position, and with them 'members_removed'. */
  readonly isNewCluster: boolean;
  /**
   * Added to the revision, which is then marked as compacted so that no watcher can miss the gap.
   * Zero disables this.
   */
  readonly bumpRevision: number;
}

export interface ImportBucketsResult {
  readonly revision: number;
  /** Buckets that etcd 3.6 does not have. They were not imported. */
  readonly unknownBuckets: readonly string[];
}

const maxBatchEntries = 10_000;
const maxBatchBytes = 8 << 20;

/**
 * Imports `file` into an empty backend.
 * @throws BackupDamagedError or an I/O error.
 */
export async function importBuckets(
  backend: Backend,
  file: Buckets,
  path: string,
  options: ImportBucketsOptions,
): Promise<ImportBucketsResult> {
  if (!file.bucketNames.includes('key'))
    throw new BackupDamagedError(path, 'it has no bucket "key": it is not an etcd database');
  let revision = 1;
  let batch: BackendWrite[] = [];
  let bytes = 0;
  for (const bucket of bucketNames) {
    for (const { key, value } of file.entries(bucket) ?? []) {
      validateEntry(path, bucket, { key, value });
      revision = Math.max(revision, revisionImpliedBy(bucket, { key, value }));
      if (belongsToOldCluster(bucket, key, options)) continue;
      batch.push({ bucket, key, value });
      bytes += key.length + value.length;
      if (batch.length < maxBatchEntries && bytes < maxBatchBytes) continue;
      await backend.commit(batch);
      batch = [];
      bytes = 0;
    }
  }
  if (options.bumpRevision > 0) {
    revision += options.bumpRevision;
    batch.push(...revisionBumpWrites(revision));
  }
  if (options.isNewCluster) batch.push(historyIdWrite(partialHistoryId(revision)));
  await backend.commit([...batch, ...newClusterWrites(options)]);
  const isKnown = (name: string): boolean => [...bucketNames, sealedKeysBucketName].includes(name);
  return { revision, unknownBuckets: file.bucketNames.filter((name) => !isKnown(name)) };
}

function belongsToOldCluster(
  bucket: BucketName,
  key: Uint8Array,
  options: ImportBucketsOptions,
): boolean {
  if (bucket === 'members') return true;
  if (bucket === 'members_removed') {
    // A restore by etcd 3.4 keeps this bucket, and can give a new member an ID that it lists.
    const hex = Buffer.from(key).toString('latin1');
    return options.isNewCluster || options.members.some(({ id }) => id.toString(16) === hex);
  }
  if (bucket === 'cluster') return historyIdKey.compare(key) === 0;
  if (bucket !== 'meta') return false;
  const { index, term, confState } = metaKey;
  return [index, term, confState].some((name) => name.compare(key) === 0);
}

/**
 * Bumps the revision as etcd does: writes an empty entry at the new revision and schedules a
 * compaction up to it, which runs at startup.
 */
export function revisionBumpWrites(revision: number): readonly BackendWrite[] {
  const revisionKey = encodeRevisionKey(revision, 0);
  return [
    { bucket: 'key', key: revisionKey, value: new Uint8Array(0) },
    { bucket: 'meta', key: metaKey.scheduled, value: revisionKey },
  ];
}

export function newClusterWrites({
  index,
  term,
  members,
}: Pick<ImportBucketsOptions, 'index' | 'term' | 'members'>): readonly BackendWrite[] {
  return [
    { bucket: 'meta', key: metaKey.index, value: encodeCounter(index) },
    { bucket: 'meta', key: metaKey.term, value: encodeCounter(term) },
    confStateWrite(membershipOf(members)),
    ...members.map(memberWrite),
  ];
}
