// Loads a state machine over etcd's database file, which is only read.
import { systemClock } from '../../runtime/time/clock.ts';
import { openBbolt } from '../backup/bbolt-reader.ts';
import { metaKey, revisionImpliedBy, validateEntry } from '../backup/buckets.ts';
import type { ByteSource } from '../backup/byte-source.ts';
import { withoutDigest } from '../backup/digest.ts';
import { BackupRejectedError } from '../backup/errors.ts';
import { encodeRevisionKey } from '../state/mvcc/revision.ts';
import { StateMachine } from '../state/state-machine.ts';
import { BboltBackend } from './bbolt-backend.ts';

/** etcd's users and members are left out. Only a replay of the WAL needs the leases. */
export async function loadEtcdState(
  source: ByteSource,
  withLeases: boolean,
): Promise<StateMachine> {
  const { path } = source;
  const backend = new BboltBackend(source);
  const file = openBbolt(withoutDigest(backend.source));
  const entries = file.entries('key');
  if (entries === undefined)
    throw new BackupRejectedError(
      `${path} is a bbolt database, but not etcd's: it has no bucket "key"`,
    );
  for (const entry of entries) {
    validateEntry(path, 'key', entry);
    backend.addKeyEntry(entry);
  }
  for (const entry of (withLeases ? file.entries('lease') : undefined) ?? []) {
    validateEntry(path, 'lease', entry);
    await backend.commit([{ bucket: 'lease', ...entry }]);
  }
  let compacted = 0;
  for (const entry of file.entries('meta') ?? []) {
    validateEntry(path, 'meta', entry);
    compacted = Math.max(compacted, revisionImpliedBy('meta', entry));
  }
  // An interrupted compaction is marked as finished, so that the store does not resume it.
  if (compacted > 0)
    await backend.commit([
      { bucket: 'meta', key: metaKey.finished, value: encodeRevisionKey(compacted, 0) },
    ]);
  return StateMachine.load(backend, { clock: systemClock, quotaBytes: Infinity });
}
