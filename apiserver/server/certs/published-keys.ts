// What a server with a folder has told the others to trust, noted in that folder. A server that starts with another key than it
// ended with takes it all back: who replaces a stolen key must not find that the store has kept it. A key that was changed while the
// server ran is a rotation, and what was signed before it holds on.
import { join } from 'node:path';
import { readIfThere, writePrivate } from '../../pki/pki.js';
import { encodeKey } from '../../storage/store-keys.js';
import { makeFolder, type KeyValueStore } from '../../../store/index.js';
import type { Log } from '../logger.js';

export interface Published {
  readonly store: KeyValueStore;
  readonly log: Log;
  readonly dataDir: string;
  /** Of the file: what sort of keys these are. */
  readonly sort: string;
  /** In the store, of what the server has now. */
  readonly key: string;
}

/** At a start, before `key` is published. */
export async function withdrawReplaced(published: Published): Promise<void> {
  const { store, log, key: own } = published;
  const earlier = await noted(published);
  if (earlier.at(-1) === own) return;
  for (const key of earlier.filter((each) => each !== own)) {
    const success = [{ type: 'delete', key: encodeKey(key) }] as const;
    await store.txn({ compare: [], success, failure: [] });
    log('replaced key is withdrawn', { key });
  }
  await note(published, [own]);
}

/** While the server runs, before `key` is published. */
export async function noteRotation(published: Published): Promise<void> {
  const earlier = (await noted(published)).filter((each) => each !== published.key);
  await note(published, [...earlier, published.key]);
}

/** Not in pki/: who wants new keys deletes that. */
const folderOf = ({ dataDir }: Published): string => join(dataDir, 'published');

/** One key a line; the last is in use. */
async function noted(published: Published): Promise<readonly string[]> {
  const text = (await readIfThere(join(folderOf(published), published.sort))) ?? '';
  return text.split('\n').filter((line) => line !== '');
}

async function note(published: Published, keys: readonly string[]): Promise<void> {
  makeFolder(folderOf(published));
  await writePrivate(join(folderOf(published), published.sort), `${keys.join('\n')}\n`);
}
