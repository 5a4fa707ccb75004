// Serializes a member's backend in etcd's snapshot format, for Maintenance.Snapshot and scheduled
// snapshots. The backend already uses etcd's schema, so this only adds the entries that etcd alone
// reads: the ConfState and the storage version. One read transaction is walked twice, to lay out
// the pages and then to write them, so the size is known in advance without a temporary file.
import { Buffer } from 'node:buffer';
import { decodeRole, decodeUser } from '../auth/codec.ts';
import type { NodeSnapshot } from '../member-api.ts';
import { historyIdKey } from '../state/history-id.ts';
import { isShortenedKey, storedKey } from '../backend/stored-key.ts';
import {
  bucketNames,
  type BucketName,
  type BucketEntry,
  type BackendView,
} from '../backend/backend.ts';
import { encodeFile, planFile, type BucketSource, type FilePlan } from './bbolt-writer.ts';
import { maxBboltKeyBytes } from './bbolt-format.ts';
import { confStateWrite } from '../consensus/conf-state.ts';
import {
  membershipOf,
  readMemberEntry,
  metaKey,
  revisionImpliedBy,
  storageVersion,
} from './buckets.ts';
import { sealedKeysBucket, type SealedKeys, type SealKeys } from './sealed-keys.ts';

export interface WriteBackupOptions {
  readonly sealKeys?: SealKeys | undefined;
  /** Abandons the backup at its next entry. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Takes ownership of `view` and closes it when the stream ends, is canceled or fails. The backup
 * holds the state as of the log entry that `consistent_index` names.
 * @throws BackendDamagedError
 */
export async function writeBackup(
  view: BackendView,
  { sealKeys, signal }: WriteBackupOptions = {},
): Promise<NodeSnapshot> {
  try {
    // The keys are read after the view was opened, so they are at least as new as its data.
    const sealedKeys = await sealKeys?.();
    await view.verify?.();
    const seen = { revision: 1 };
    const buckets = collectBuckets(view, sealedKeys).map((bucket) => abortable(bucket, signal));
    const plan = await planFile(buckets.map((bucket) => trackRevision(bucket, seen)));
    return {
      sizeBytes: plan.sizeBytes,
      revision: seen.revision,
      chunks: { [Symbol.asyncIterator]: () => streamChunks(view, buckets, plan) },
    };
  } catch (error) {
    view.close();
    throw error;
  }
}

/**
 * Wraps the generator by hand, because one that never started would not run its `finally` block and
 * would leak the view.
 */
function streamChunks(
  view: BackendView,
  buckets: readonly BucketSource[],
  plan: FilePlan,
): AsyncIterator<Uint8Array, undefined> {
  const chunks = encodeFile(buckets, plan);
  return {
    async next() {
      try {
        const step = await chunks.next();
        if (step.done === true) view.close();
        return step;
      } catch (error) {
        view.close();
        throw error;
      }
    },
    async return() {
      await chunks.return(undefined);
      view.close();
      return { done: true, value: undefined };
    },
  };
}

function collectBuckets(
  view: BackendView,
  sealedKeys: SealedKeys | undefined,
): readonly BucketSource[] {
  const rewritten: Partial<Record<BucketName, readonly BucketEntry[]>> = {
    meta: metaEntries(view),
    cluster: [...view.scan('cluster')].filter(({ key }) => historyIdKey.compare(key) !== 0),
    authUsers: withFullNames(view.scan('authUsers'), decodeUser),
    authRoles: withFullNames(view.scan('authRoles'), decodeRole),
  };
  const buckets: BucketSource[] = bucketNames.map((name) => ({
    name,
    entries: () => rewritten[name] ?? view.scan(name),
  }));
  if (sealedKeys) buckets.push(sealedKeysBucket(sealedKeys));
  return buckets.sort((a, b) => (a.name < b.name ? -1 : 1));
}

const abortable = ({ name, entries }: BucketSource, signal?: AbortSignal): BucketSource => ({
  name,
  *entries() {
    for (const entry of entries()) {
      signal?.throwIfAborted();
      yield entry;
    }
  },
});

/** Restores the keys that LMDB shortened, because etcd looks users and roles up by full name. */
function withFullNames(
  entries: Iterable<BucketEntry>,
  decode: (value: Uint8Array) => { readonly name: string },
): readonly BucketEntry[] {
  return Array.from(entries, ({ key, value }) => {
    const name = isShortenedKey(key) ? Buffer.from(decode(value).name) : key;
    // A name that is too long even for bbolt stays shortened, and only frontdesk can look it up.
    return { key: name.length > maxBboltKeyBytes ? storedKey(name) : name, value };
  }).sort((a, b) => Buffer.compare(a.key, b.key));
}

function metaEntries(view: BackendView): readonly BucketEntry[] {
  const entries = new Map<string, BucketEntry>();
  const members = [...view.scan('members')].map(readMemberEntry);
  if (members.length > 0) {
    const { key, value } = confStateWrite(membershipOf(members));
    set(entries, key, value ?? noBytes);
  }
  set(entries, metaKey.storageVersion, Buffer.from(storageVersion));
  // Stored entries take precedence over the two defaults above.
  for (const { key, value } of view.scan('meta')) set(entries, key, value);
  return [...entries.values()].sort((a, b) => Buffer.compare(a.key, b.key));
}

function set(entries: Map<string, BucketEntry>, key: Uint8Array, value: Uint8Array): void {
  entries.set(Buffer.from(key).toString('latin1'), { key, value });
}

const noBytes = new Uint8Array(0);

/** Records the highest revision of any key entry or compaction marker in `seen`. */
function trackRevision({ name, entries }: BucketSource, seen: { revision: number }): BucketSource {
  if (name !== 'key' && name !== 'meta') return { name, entries };
  return {
    name,
    *entries() {
      for (const entry of entries()) {
        seen.revision = Math.max(seen.revision, revisionImpliedBy(name, entry));
        yield entry;
      }
    },
  };
}
