// Validates a bucket entry during a restore. A file without a digest can be valid bbolt and still
// contain garbage, which should be rejected before a member starts from it.
import { decodeRole, decodeUser } from '../auth/codec.js';
import { readCounter } from '../backend/counter.js';
import { parseRevisionKey } from '../state/mvcc/revision.js';
import { decodeAlarm, decodeKeyValue, decodeLease } from '../state/codec.js';
import type { BucketName, BucketEntry } from '../backend/backend.js';
import { BackupDamagedError } from './errors.js';
import { readMemberEntry } from './members-bucket.js';
import { metaKey } from './meta-bucket.js';

/** @throws BackupDamagedError if the entry cannot be decoded. */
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
    const is = (name: Buffer): boolean => name.compare(key) === 0;
    if (is(metaKey.index) || is(metaKey.term)) readCounter(value);
    if (is(metaKey.scheduled) || is(metaKey.finished)) parseRevisionKey(value);
  },
  members: (entry) => void readMemberEntry(entry),
  authUsers: ({ value }) => void decodeUser(value),
  authRoles: ({ value }) => void decodeRole(value),
};
