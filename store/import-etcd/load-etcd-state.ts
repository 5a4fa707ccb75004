// Loads a state machine over etcd's database file, which is only read.
import { systemClock } from '../../runtime/clock.js';
import { openBbolt } from '../backup/bbolt-reader.js';
import { metaKey, revisionImpliedBy, validateEntry } from '../backup/buckets.js';
import type { ByteSource } from '../backup/byte-source.js';
import { withoutDigest } from '../backup/digest.js';
import { BackupRejectedError } from '../backup/errors.js';
import { encodeRevisionKey } from '../state/mvcc/revision.js';
import { StateMachine } from '../state/state-machine.js';
import { FileTables } from './file-tables.js';

/** etcd's users and members are left out. Only a replay of the WAL needs the leases. */
export async function loadEtcdState(
  source: ByteSource,
  withLeases: boolean,
): Promise<StateMachine> {
  const { path } = source;
  const tables = new FileTables(source);
  const file = openBbolt(withoutDigest(tables.source));
  const rows = file.rows('key');
  if (rows === undefined)
    throw new BackupRejectedError(
      `${path} is a bbolt database, but not etcd's: it has no bucket "key"`,
    );
  for (const row of rows) {
    validateEntry(path, 'key', row);
    tables.addKeyRow(row);
  }
  for (const row of (withLeases ? file.rows('lease') : undefined) ?? []) {
    validateEntry(path, 'lease', row);
    await tables.commit([{ table: 'lease', ...row }]);
  }
  let compacted = 0;
  for (const row of file.rows('meta') ?? []) {
    validateEntry(path, 'meta', row);
    compacted = Math.max(compacted, revisionImpliedBy('meta', row));
  }
  // An interrupted compaction is marked as finished, so that the store does not resume it.
  if (compacted > 0)
    await tables.commit([
      { table: 'meta', key: metaKey.finished, value: encodeRevisionKey(compacted, 0) },
    ]);
  return StateMachine.load(tables, { clock: systemClock, quotaBytes: Infinity });
}
