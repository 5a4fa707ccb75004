// Tells which cluster some data belongs to, and which keys encrypt it. The store's own IDs cannot
// tell clusters apart: servers with the same flags derive the same ones, and a restore replaces
// them. So the caller recognizes the values that do.
import { createHash } from 'node:crypto';
import type { BucketEntry } from '../backend/backend.ts';
import { keyToString } from '../backend/sorted-map.ts';
import type { KeyValue } from '../kv.ts';
import { recoveryKeyRecordKey } from '../key-record-guard.ts';
import { decodeKeyValue } from '../state/codec.ts';
import { parseRevisionKey } from '../state/mvcc/revision.ts';

export interface ValueFacts {
  /** A value that is unique to a cluster and never changes. */
  readonly clusterUid?: string | undefined;
  /** The fingerprint of a key that one of the cluster's servers has or had. */
  readonly serverKey?: string | undefined;
  /** The name of the key that encrypts the value. */
  readonly encryptionKey?: string | undefined;
}

export interface ValueSummary {
  /** Several clusters can share a store, so only the UIDs of the same key are comparable. */
  readonly clusterUid: { readonly key: string; readonly uid: string } | undefined;
  readonly serverKeys: ReadonlySet<string>;
  /** The keys that the current values need. A recovery compacts all earlier values. */
  readonly encryptionKeys: ReadonlySet<string>;
  /** The public half of the current recovery key. */
  readonly recoveryKey: string | undefined;
  /** Hashes of the oldest writes, with their revisions. */
  readonly oldestWrites: ReadonlySet<string>;
}

const maxOldestWrites = 1000;

/** @param entries the `key` bucket. */
export function summarizeValues(
  entries: Iterable<BucketEntry>,
  describeValue: (kv: KeyValue) => ValueFacts,
): ValueSummary {
  let clusterUid: ValueSummary['clusterUid'];
  let recoveryKey: string | undefined;
  const serverKeys = new Set<string>();
  const oldestWrites = new Set<string>();
  const encryptionKeyByName = new Map<string, string>();
  for (const entry of entries) {
    const kv = decodeKeyValue(entry.value);
    const name = keyToString(kv.key);
    encryptionKeyByName.delete(name);
    const { tombstone } = parseRevisionKey(entry.key);
    if (recoveryKeyRecordKey.equals(kv.key))
      recoveryKey = tombstone ? undefined : keyToString(kv.value);
    // A revision bump writes an entry without a key.
    if (name === '' || tombstone) continue;
    const facts = describeValue(kv);
    if (facts.clusterUid !== undefined) clusterUid ??= { key: name, uid: facts.clusterUid };
    if (facts.serverKey !== undefined) serverKeys.add(facts.serverKey);
    if (facts.encryptionKey !== undefined) encryptionKeyByName.set(name, facts.encryptionKey);
    if (oldestWrites.size < maxOldestWrites)
      oldestWrites.add(createHash('sha256').update(entry.value).digest('base64'));
  }
  const encryptionKeys = new Set(encryptionKeyByName.values());
  return { clusterUid, serverKeys, encryptionKeys, recoveryKey, oldestWrites };
}

export type Origin = 'same-cluster' | 'another-cluster' | 'unknown';

/** Tells how a recovery's source relates to the data that it replaces. */
export function findOrigin(source: ValueSummary, own: ValueSummary): Origin {
  if (source.clusterUid && source.clusterUid.key === own.clusterUid?.key)
    return source.clusterUid.uid === own.clusterUid.uid ? 'same-cluster' : 'another-cluster';
  if (source.serverKeys.size > 0 && own.serverKeys.size > 0)
    return source.serverKeys.isDisjointFrom(own.serverKeys) ? 'another-cluster' : 'same-cluster';
  if (isIdentified(own) && !isIdentified(source)) return 'another-cluster';
  // Without a common write, every key may have been rewritten and compacted since.
  return source.oldestWrites.isDisjointFrom(own.oldestWrites) ? 'unknown' : 'same-cluster';
}

const isIdentified = ({ clusterUid, serverKeys }: ValueSummary): boolean =>
  clusterUid !== undefined || serverKeys.size > 0;
