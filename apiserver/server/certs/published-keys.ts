// Records in the data directory which CAs and public keys this server has published. If it restarts
// with a different key, it withdraws all earlier ones, so that replacing a stolen key revokes it. A
// key change at runtime is a rotation, and earlier signatures stay valid.
import { join } from 'node:path';
import { readIfThere, writePrivate } from '../../pki/pki.js';
import { encodeKey } from '../../storage/store-keys.js';
import { makeFolder, type KeyValueStore } from '../../../store/index.js';
import type { Log } from '../logger.js';

export interface Published {
  readonly store: KeyValueStore;
  readonly log: Log;
  readonly dataDir: string;
  /** The type of key, used as the record's file name. */
  readonly sort: string;
  /** The storage key of the server's current CA or public key. */
  readonly key: string;
}

/** Must be called at startup, before `key` is published. */
export async function withdrawReplaced(published: Published): Promise<void> {
  const { store, log, key: own } = published;
  const earlier = await noted(published);
  if (earlier.at(-1) === own) return;
  for (const key of earlier.filter((each) => each !== own)) {
    const success = [{ type: 'delete', key: encodeKey(key) }] as const;
    await store.txn({ compare: [], success, failure: [] });
    log('replaced key withdrawn from the store', { key });
  }
  await note(published, [own]);
}

/** Must be called on rotation, before `key` is published. */
export async function noteRotation(published: Published): Promise<void> {
  const earlier = (await noted(published)).filter((each) => each !== published.key);
  await note(published, [...earlier, published.key]);
}

/** The records are outside pki/, because operators delete that directory to get new keys. */
const folderOf = ({ dataDir }: Published): string => join(dataDir, 'published');

/** The file has one storage key per line, and the last one is current. */
async function noted(published: Published): Promise<readonly string[]> {
  const text = (await readIfThere(join(folderOf(published), published.sort))) ?? '';
  return text.split('\n').filter((line) => line !== '');
}

async function note(published: Published, keys: readonly string[]): Promise<void> {
  makeFolder(folderOf(published));
  await writePrivate(join(folderOf(published), published.sort), `${keys.join('\n')}\n`);
}
