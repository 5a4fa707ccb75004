// Records in the data directory which CAs and public keys this server has published. If it restarts
// with a different key, it withdraws all earlier ones, so that replacing a stolen key revokes it. A
// key change at runtime is a rotation, and earlier signatures stay valid. Withdrawn keys are recorded
// too, because a restore of an earlier snapshot brings them back.
import { join, posix } from 'node:path';
import { readFileIfExists, writePrivate } from '../../../apiserver/pki/pki.ts';
import { encodeKey } from '../../../apiserver/storage/keys.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import { ensureDirectory, type KeyValueStore, type Op } from '../../../store/index.ts';
import type { Log } from '../logger.ts';
import { deferWhileAlarmed } from '../storage-backend/defer-while-alarmed.ts';

export interface PublishedKeyRecord {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly log: Log;
  /** The prefix of all storage keys, such as `/registry`. */
  readonly root: string;
  readonly dataDir: string;
  /** The type of key, used as the record's file name. */
  readonly keyType: string;
  /** The storage key of the server's current CA or public key. */
  readonly key: string;
}

/** Returns the storage key whose presence says that a server has withdrawn the entry at `key`. */
export const withdrawalMarkerOf = (root: string, key: string): string =>
  `${root}/.withdrawn/${posix.basename(key)}`;

/** Must be called at startup, before `key` is published. */
export async function withdrawReplaced(record: PublishedKeyRecord): Promise<void> {
  const { store, root, key: currentKey } = record;
  const withdrawnFile = `${record.keyType}.withdrawn`;
  // The keys under another --etcd-prefix belong to another cluster, where they are still current.
  const isOfThisCluster = (key: string): boolean => key.startsWith(`${root}/.`);
  const isReplaced = (key: string): boolean => isOfThisCluster(key) && key !== currentKey;
  const withdrawn = await readRecord(record, withdrawnFile);
  for (const key of withdrawn.filter(isReplaced)) {
    const marker = encodeKey(withdrawalMarkerOf(root, key));
    const { count } = await store.range({ key: marker, countOnly: true });
    if (count === 0) await withdraw(record, key);
  }

  const earlier = await readRecord(record);
  if (earlier.findLast(isOfThisCluster) === currentKey) return;
  const replaced = earlier.filter(isReplaced);
  for (const key of replaced) await withdraw(record, key);
  if (replaced.length > 0)
    await writeRecord(record, [...new Set([...withdrawn, ...replaced])], withdrawnFile);
  await writeRecord(record, [...earlier.filter((key) => !isOfThisCluster(key)), currentKey]);
}

async function withdraw(record: PublishedKeyRecord, key: string): Promise<void> {
  const { store, log, root } = record;
  const write = async (...success: Op[]): Promise<void> => {
    await store.txn({ compare: [], success, failure: [] });
  };
  const remove: Op = { type: 'delete', key: encodeKey(key) };
  const marker = encodeKey(withdrawalMarkerOf(root, key));
  const mark: Op = { type: 'put', key: marker, value: new Uint8Array() };
  // A full store accepts only the deletion. Another server may publish the key again before the
  // marker exists, so the deletion is repeated with it.
  await write(remove);
  await deferWhileAlarmed(`withdraw ${key}`, () => write(mark, remove), record);
  log('replaced key withdrawn from the store', { key });
}

/** Must be called on rotation, before `key` is published. */
export async function recordRotation(record: PublishedKeyRecord): Promise<void> {
  const earlier = (await readRecord(record)).filter((earlierKey) => earlierKey !== record.key);
  await writeRecord(record, [...earlier, record.key]);
}

/** The records are outside pki/, because operators delete that directory to get new keys. */
const recordDirectory = ({ dataDir }: PublishedKeyRecord): string => join(dataDir, 'published');

/**
 * A file has one storage key per line. In the file of published keys, the last one under each prefix
 * is current.
 */
async function readRecord(
  record: PublishedKeyRecord,
  file = record.keyType,
): Promise<readonly string[]> {
  const text = (await readFileIfExists(join(recordDirectory(record), file))) ?? '';
  return text.split('\n').filter((line) => line !== '');
}

async function writeRecord(
  record: PublishedKeyRecord,
  keys: readonly string[],
  file = record.keyType,
): Promise<void> {
  ensureDirectory(recordDirectory(record));
  await writePrivate(join(recordDirectory(record), file), `${keys.join('\n')}\n`, {
    flush: true,
  });
}
