// etcd snapshots for tests: one taken from a real cluster, and synthetic ones.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { encodeFile, planFile } from '../../../store/backup/bbolt-writer.ts';
import { encodeRevisionKey } from '../../../store/state/mvcc/revision.ts';
import { encodeKeyValue } from '../../../store/state/codec.ts';

const fixture = (name: string): string =>
  fileURLToPath(new URL(`../../fixtures/real-cluster/${name}`, import.meta.url));

/**
 * Recorded from kube-apiserver and kube-controller-manager 1.34.3 on etcd 3.4, with objects of
 * nearly every kind. Secrets and Widgets are encrypted with the key in `encryptionConfig`.
 */
export const realCluster = {
  encryptionConfig: fixture('encryption.yaml'),
  snapshot: (): Buffer => gunzipSync(readFileSync(fixture('snapshot.db.gz'))),
  /** The items that the real server listed, by the path of the list. */
  lists: (): Record<string, unknown[]> =>
    JSON.parse(gunzipSync(readFileSync(fixture('objects.json.gz'))).toString()) as Record<
      string,
      unknown[]
    >,
};

/** Writes a snapshot in which each key has its own revision, starting at 2. */
export async function writeSnapshot(
  path: string,
  entries: () => Iterable<readonly [key: string, value: Uint8Array | string]>,
): Promise<void> {
  function* encodeEntries() {
    let revision = 1;
    for (const [key, value] of entries()) {
      revision += 1;
      const kv = {
        key: Buffer.from(key),
        value: Buffer.from(value),
        createRevision: revision,
        modRevision: revision,
        version: 1,
        lease: 0n,
      };
      yield { key: encodeRevisionKey(revision, 0), value: encodeKeyValue(kv) };
    }
  }
  const buckets = [{ name: 'key', entries: encodeEntries }];
  const hash = createHash('sha256');
  const file = await open(path, 'w');
  for await (const chunk of encodeFile(buckets, await planFile(buckets))) {
    hash.update(chunk);
    await file.write(chunk);
  }
  await file.write(hash.digest());
  await file.close();
}
