// Copies the buckets of a bbolt file into a member's backend, except for the original cluster's
// membership and Raft log position. Entries are committed in batches, so memory use does not depend
// on the file size.
import { memberRow } from '../state/members.js';
import { rowKey } from '../state/mvcc/revision.js';
import type { MemberInfo } from '../member-api.js';
import { confStateRow } from '../consensus/conf-state.js';
import { counterBytes } from '../backend/counter.js';
import {
  tableNames,
  type TableName,
  type Tables,
  type TableWrite,
} from '../backend/backend.js';
import type { BboltFile } from './bbolt-reader.js';
import { checkRow } from './validate-entry.js';
import { BackupDamaged } from './errors.js';
import { membershipOf } from './members-bucket.js';
import { metaKey, revisionOf } from './meta-bucket.js';

export interface FillOptions {
  /** The index of the log entry that the imported state corresponds to. */
  readonly index: number;
  readonly term: number;
  readonly members: readonly MemberInfo[];
  /** Whether to copy 'members_removed'. It is false for a new cluster, which has new member IDs. */
  readonly keepsRemoved: boolean;
  /**
   * Added to the revision, which is then marked as compacted so that no watcher can miss the gap.
   * Zero disables this.
   */
  readonly bumpRevision: number;
}

export interface Filled {
  readonly revision: number;
  /** Buckets that etcd 3.6 does not have. They were not imported. */
  readonly unknownBuckets: readonly string[];
}

const batchRowsMax = 10_000;
const batchBytesMax = 8 << 20;

/**
 * Imports `file` into an empty backend.
 * @throws BackupDamagedError or an I/O error.
 */
export async function fillTables(
  tables: Tables,
  file: BboltFile,
  path: string,
  options: FillOptions,
): Promise<Filled> {
  if (!file.bucketNames.includes('key'))
    throw new BackupDamaged(path, 'it has no bucket "key": it is not an etcd database');
  let revision = 1;
  let batch: TableWrite[] = [];
  let bytes = 0;
  for (const table of tableNames) {
    for (const { key, value } of file.rows(table) ?? []) {
      checkRow(path, table, { key, value });
      revision = Math.max(revision, revisionOf(table, { key, value }));
      if (isOfOldCluster(table, key, options)) continue;
      batch.push({ table, key, value });
      bytes += key.length + value.length;
      if (batch.length < batchRowsMax && bytes < batchBytesMax) continue;
      await tables.commit(batch);
      batch = [];
      bytes = 0;
    }
  }
  if (options.bumpRevision > 0) {
    revision += options.bumpRevision;
    batch.push(...bumpRows(revision));
  }
  await tables.commit([...batch, ...ownRows(options)]);
  const isKnown = (name: string): boolean => tableNames.some((table) => table === name);
  return { revision, unknownBuckets: file.bucketNames.filter((name) => !isKnown(name)) };
}

function isOfOldCluster(table: TableName, key: Uint8Array, options: FillOptions): boolean {
  if (table === 'members') return true;
  if (table === 'members_removed') return !options.keepsRemoved;
  if (table !== 'meta') return false;
  const { index, term, confState } = metaKey;
  return [index, term, confState].some((name) => name.compare(key) === 0);
}

/**
 * Bumps the revision as etcd does: writes an empty entry at the new revision and schedules a
 * compaction up to it, which runs at startup.
 */
function bumpRows(revision: number): readonly TableWrite[] {
  const mark = rowKey(revision, 0);
  return [
    { table: 'key', key: mark, value: new Uint8Array(0) },
    { table: 'meta', key: metaKey.scheduled, value: mark },
  ];
}

function ownRows({ index, term, members }: FillOptions): readonly TableWrite[] {
  return [
    { table: 'meta', key: metaKey.index, value: counterBytes(index) },
    { table: 'meta', key: metaKey.term, value: counterBytes(term) },
    confStateRow(membershipOf(members)),
    ...members.map(memberRow),
  ];
}
