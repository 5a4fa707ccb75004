// Validates a bucket entry during a restore. A file without a digest can be valid bbolt and still
// contain garbage, which should be rejected before a member starts from it.
import { decodeRole, decodeUser } from '../auth/codec.js';
import { readCounter } from '../backend/counter.js';
import { parseRowKey } from '../state/mvcc/revision.js';
import { decodeAlarm, decodeKeyValue, decodeLease } from '../state/codec.js';
import type { TableName, TableRow } from '../backend/backend.js';
import { BackupDamaged } from './errors.js';
import { readMemberRow } from './members-bucket.js';
import { metaKey } from './meta-bucket.js';

/** @throws BackupDamagedError if the entry cannot be decoded. */
export function checkRow(path: string, table: TableName, row: TableRow): void {
  try {
    checks[table]?.(row);
  } catch (error) {
    const key = Buffer.from(row.key).toString('hex');
    const why = error instanceof Error ? error.message : String(error);
    throw new BackupDamaged(path, `entry ${key} of bucket ${table} is invalid: ${why}`);
  }
}

const checks: Partial<Record<TableName, (row: TableRow) => void>> = {
  key({ key, value }) {
    const { tombstone } = parseRowKey(key);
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
    if (is(metaKey.scheduled) || is(metaKey.finished)) parseRowKey(value);
  },
  members: (row) => void readMemberRow(row),
  authUsers: ({ value }) => void decodeUser(value),
  authRoles: ({ value }) => void decodeRole(value),
};
