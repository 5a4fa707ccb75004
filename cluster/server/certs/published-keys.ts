// Records in the data directory which CAs and public keys this server has published, because nothing
// else shows that its key was replaced while it was stopped. It then withdraws every key of that type,
// since a lost member cannot withdraw its own. Running servers publish theirs again. A key change at
// runtime is a rotation, and earlier signatures stay valid. This server's withdrawn keys are recorded
// too, because a restore of an earlier snapshot brings them back.
import { join, posix } from 'node:path';
import { readFileIfExists, writePrivate } from '../../../apiserver/pki/pki.ts';
import { encodeKey } from '../../../apiserver/storage/keys.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import { ensureDirectory, prefixEnd, type KeyValueStore, type Op } from '../../../store/index.ts';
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

/** Maps each `keyType` to its name in `frontdesk keys status`. */
export const publishedKeyTypes = {
  authorities: 'ca',
  'service-account-keys': 'service-account',
  'front-proxy-cas': 'front-proxy-ca',
} as const;

export function deleteAllPublished(root: string, keyType: string): Op {
  const key = encodeKey(`${root}/.${keyType}/`);
  return { type: 'delete', key, end: prefixEnd(key) };
}

/** Returns the storage key whose presence says that a server has withdrawn the entry at `key`. */
export const withdrawalMarkerOf = (root: string, key: string): string =>
  `${root}/.withdrawn/${posix.basename(key)}`;

/** The keys under another --etcd-prefix belong to another cluster, where they are still current. */
const isOfCluster = ({ root }: PublishedKeyRecord, key: string): boolean =>
  key.startsWith(`${root}/.`);

const earlierKeysIn = (record: PublishedKeyRecord, keys: readonly string[]): readonly string[] =>
  keys.filter((key) => isOfCluster(record, key) && key !== record.key);

const withdrawnFileOf = ({ keyType }: PublishedKeyRecord): string => `${keyType}.withdrawn`;

/** Must be called at startup, before `key` is published. */
export async function withdrawIfReplaced(record: PublishedKeyRecord): Promise<void> {
  const { store, root } = record;
  const exists = async (key: string): Promise<boolean> =>
    (await store.range({ key: encodeKey(key), countOnly: true })).count > 0;
  for (const key of earlierKeysIn(record, await readRecord(record, withdrawnFileOf(record)))) {
    if (await exists(withdrawalMarkerOf(root, key))) continue;
    // The store is from before the replacement, and so has the other keys of that time too.
    if (await exists(key)) await deleteAll(record);
    await markWithdrawn(record, key);
  }

  const published = await readRecord(record);
  const last = published.findLast((key) => isOfCluster(record, key));
  if (last === undefined) await recordRotation(record);
  else if (last !== record.key) await withdrawAll(record);
}

/** Withdraws every key of this type. It must be called before `key` is published. */
export async function withdrawAll(record: PublishedKeyRecord): Promise<void> {
  const published = await readRecord(record);
  const replaced = earlierKeysIn(record, published);
  await deleteAll(record);
  for (const key of replaced) await markWithdrawn(record, key);
  const withdrawn = await readRecord(record, withdrawnFileOf(record));
  await writeRecord(record, [...new Set([...withdrawn, ...replaced])], withdrawnFileOf(record));
  await writeRecord(record, [...published.filter((key) => !isOfCluster(record, key)), record.key]);
}

async function write({ store }: PublishedKeyRecord, ...success: Op[]): Promise<void> {
  await store.txn({ compare: [], success, failure: [] });
}

/** A full store accepts this, but not a marker. */
const deleteAll = (record: PublishedKeyRecord): Promise<void> =>
  write(record, deleteAllPublished(record.root, record.keyType));

async function markWithdrawn(record: PublishedKeyRecord, key: string): Promise<void> {
  const marker = encodeKey(withdrawalMarkerOf(record.root, key));
  const mark: Op = { type: 'put', key: marker, value: new Uint8Array() };
  // Another server may have published the key again before the marker exists.
  const remove: Op = { type: 'delete', key: encodeKey(key) };
  await deferWhileAlarmed(`withdraw ${key}`, () => write(record, mark, remove), record);
  record.log('replaced key withdrawn from the store', { key });
}

/** Must be called on rotation, before `key` is published. */
export async function recordRotation(record: PublishedKeyRecord): Promise<void> {
  const earlier = (await readRecord(record)).filter((earlierKey) => earlierKey !== record.key);
  await writeRecord(record, [...earlier, record.key]);
}

/** Stands for the --etcd-prefix, which a recovery does not know. */
const anyRoot = '*';

/**
 * Lets the first start after a recovery notice that the operator has replaced a restored key. Resolves
 * to the paths that it has written.
 */
export async function recordRestoredKey(
  dataDir: string,
  keyType: keyof typeof publishedKeyTypes,
  name: string,
): Promise<readonly string[]> {
  const record = { dataDir, keyType, root: anyRoot };
  if ((await readRecord(record)).length > 0) return [];
  await writeRecord(record, [`${anyRoot}/.${keyType}/${name}`]);
  return [recordDirectory(record), join(recordDirectory(record), keyType)];
}

type RecordFile = Pick<PublishedKeyRecord, 'dataDir' | 'keyType' | 'root'>;

/** The records are outside pki/, because operators delete that directory to get new keys. */
const recordDirectory = ({ dataDir }: RecordFile): string => join(dataDir, 'published');

/**
 * A file has one storage key per line. In the file of published keys, the last one under each prefix
 * is current.
 */
async function readRecord(record: RecordFile, file = record.keyType): Promise<readonly string[]> {
  const text = (await readFileIfExists(join(recordDirectory(record), file))) ?? '';
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => (line.startsWith(anyRoot) ? record.root + line.slice(anyRoot.length) : line));
}

async function writeRecord(
  record: RecordFile,
  keys: readonly string[],
  file = record.keyType,
): Promise<void> {
  ensureDirectory(recordDirectory(record));
  await writePrivate(join(recordDirectory(record), file), `${keys.join('\n')}\n`, {
    flush: true,
  });
}
