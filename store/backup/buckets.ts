// Decodes and validates the entries of etcd's buckets in a backup.
import { Buffer } from 'node:buffer';
import { parseRevisionKey } from '../state/mvcc/revision.ts';
import { readCounter, type BucketName, type BucketEntry } from '../backend/backend.ts';
import { indexKey, termKey } from '../backend/write-buffer.ts';
import { decodeMember } from '../state/members.ts';
import type { MemberInfo } from '../member-api.ts';
import type { Membership } from '../consensus/raft/message.ts';
import { decodeRole, decodeUser } from '../auth/codec.ts';
import { decodeAlarm, decodeKeyValue, decodeLease } from '../state/codec.ts';
import { BackupDamagedError } from './errors.ts';

export const metaKey = {
  index: indexKey,
  term: termKey,
  confState: Buffer.from('confState'),
  storageVersion: Buffer.from('storageVersion'),
  scheduled: Buffer.from('scheduledCompactRev'),
  finished: Buffer.from('finishedCompactRev'),
} as const;

/** The etcd release whose storage schema frontdesk uses. */
export const storageVersion = '3.6.0';

/**
 * Returns a lower bound on the store revision, or 0 if the entry implies none. Compaction markers
 * count, because the key entries of a compacted revision may have been removed.
 */
export function revisionImpliedBy(bucket: BucketName, { key, value }: BucketEntry): number {
  if (bucket === 'key') return parseRevisionKey(key).main;
  const { scheduled, finished } = metaKey;
  const isCompactionMarker =
    bucket === 'meta' && [scheduled, finished].some((name) => name.compare(key) === 0);
  return isCompactionMarker ? parseRevisionKey(value).main : 0;
}

/** Decodes an entry of the `members` bucket. Throws if it is invalid. */
export function readMemberEntry({ key, value }: BucketEntry): MemberInfo {
  const hex = Buffer.from(key).toString('latin1');
  if (!/^[0-9a-f]{1,16}$/.test(hex))
    throw new Error(`${JSON.stringify(hex)} is not a valid member ID`);
  return readMember(BigInt(`0x${hex}`), value);
}

/** Decodes a member from etcd's JSON encoding. Throws if it is invalid. */
export function readMember(id: bigint, json: Uint8Array): MemberInfo {
  const member = decodeMember(id, json);
  const isString = (value: unknown): boolean => typeof value === 'string';
  const isStringArray = (value: unknown): boolean => Array.isArray(value) && value.every(isString);
  if (
    !isStringArray(member.peerUrls) ||
    !isStringArray(member.clientUrls) ||
    !isString(member.name)
  )
    throw new Error(`the entry for member ${id.toString(16)} is invalid`);
  return member;
}

export function membershipOf(members: readonly MemberInfo[]): Membership {
  const ids = (isLearner: boolean): readonly bigint[] =>
    members
      .filter((member) => member.isLearner === isLearner)
      .map(({ id }) => id)
      .sort((a, b) => (a < b ? -1 : 1));
  return { voters: ids(false), learners: ids(true) };
}

/**
 * Validates a bucket entry during a restore. A file without a digest can be valid bbolt and still
 * contain garbage, which should be rejected before a member starts from it.
 * @throws BackupDamagedError if the entry cannot be decoded.
 */
export function validateEntry(path: string, bucket: BucketName, entry: BucketEntry): void {
  try {
    validators[bucket]?.(entry);
  } catch (error) {
    const key = Buffer.from(entry.key).toString('hex');
    const reason = error instanceof Error ? error.message : String(error);
    throw new BackupDamagedError(path, `entry ${key} of bucket ${bucket} is invalid: ${reason}`);
  }
}

const validators: Partial<Record<BucketName, (entry: BucketEntry) => void>> = {
  key({ key, value }) {
    const { tombstone } = parseRevisionKey(key);
    const kv = decodeKeyValue(value);
    // --bump-revision writes an entry with an empty value.
    if (value.length > 0 && kv.key.length === 0) throw new Error('it has no key');
    if (!tombstone && value.length > 0 && kv.version === 0) throw new Error('it has no version');
  },
  lease({ key, value }) {
    const { id } = decodeLease(value);
    if (Buffer.from(key).readBigInt64BE(0) !== id || key.length !== 8)
      throw new Error('its key does not match the lease ID');
  },
  alarm: ({ key }) => void decodeAlarm(key),
  meta({ key, value }) {
    const isKey = (name: Buffer): boolean => name.compare(key) === 0;
    if (isKey(metaKey.index) || isKey(metaKey.term)) readCounter(value);
    if (isKey(metaKey.scheduled) || isKey(metaKey.finished)) parseRevisionKey(value);
  },
  members: (entry) => void readMemberEntry(entry),
  authUsers: ({ value }) => void decodeUser(value),
  authRoles: ({ value }) => void decodeRole(value),
};
