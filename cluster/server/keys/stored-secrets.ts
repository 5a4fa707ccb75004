// Counts the Secrets of each encryption key, and rewrites those that lack the newest one.
import {
  isUndecryptable,
  type DecryptingStore,
} from '../../../apiserver/storage/decryption-state.ts';
import { readEncryptionKey } from '../../../apiserver/storage/describe-value.ts';
import { decodeKey, encodeKey } from '../../../apiserver/storage/keys.ts';
import { scheduler } from '../../../runtime/scheduler/scheduler.ts';
import {
  prefixEnd,
  type KeyValue,
  type KeyValueStore,
  type RangeResult,
} from '../../../store/index.ts';

/** A page is rewritten concurrently, and other writes wait behind it. */
const pageLimits = { limit: 100, maxBytes: 2 << 20 } as const;
/** The earlier revisions count against the quota until they are compacted. */
const maxQuotaShare = 0.9;

/** Each page is read at the latest revision, so a compaction does not interrupt it. */
async function* readPages(backend: KeyValueStore, keyRoot: string): AsyncIterable<RangeResult> {
  let key = encodeKey(`${keyRoot}/secrets/`);
  const end = prefixEnd(key);
  for (let linearizable = true; ; linearizable = false) {
    const page = await backend.range({ key, end, linearizable, ...pageLimits });
    yield page;
    const last = page.kvs.at(-1);
    if (!page.more || last === undefined) return;
    key = Uint8Array.of(...last.key, 0);
    await scheduler.admit(1);
  }
}

/** The names are like `aesgcm:key1`. Unencrypted Secrets are counted under undefined. */
export async function countSecretsByKey(
  backend: KeyValueStore,
  keyRoot: string,
): Promise<ReadonlyMap<string | undefined, number>> {
  const counts = new Map<string | undefined, number>();
  for await (const { kvs } of readPages(backend, keyRoot))
    for (const name of kvs.map(({ value }) => readEncryptionKey(value)))
      counts.set(name, (counts.get(name) ?? 0) + 1);
  return counts;
}

export interface RewriteDeps {
  /** The store below the encryption layer. */
  readonly backend: KeyValueStore;
  readonly store: DecryptingStore;
  readonly keyRoot: string;
}

/** Resolves to a revision at which every Secret is encrypted with the named key. */
export async function rewriteSecrets(
  deps: RewriteDeps,
  keyName: string,
  onProgress: (text: string) => void,
): Promise<number> {
  const { backend, keyRoot } = deps;
  // Only a pass that finds nothing to rewrite shows that the work is done.
  for (let pass = 1; ; pass++) {
    let total: number | undefined;
    let seen = 0;
    let isClean = true;
    for await (const { kvs, count } of readPages(backend, keyRoot)) {
      total ??= count;
      onProgress(pass === 1 ? `${seen} of ${Math.max(total, seen)}` : 'checking the result');
      const stale = kvs.filter(({ value }) => readEncryptionKey(value) !== `aesgcm:${keyName}`);
      seen += kvs.length;
      if (stale.length === 0) continue;
      isClean = false;
      await requireSpace(backend, stale);
      await Promise.all(stale.map((kv) => rewrite(deps, kv)));
    }
    if (isClean) return (await backend.status()).revision;
  }
}

async function requireSpace(backend: KeyValueStore, kvs: readonly KeyValue[]): Promise<void> {
  const { sizeBytes, quotaBytes } = await backend.status();
  const addedBytes = kvs.reduce((sum, { value }) => sum + value.length, 0);
  if (quotaBytes > 0 && sizeBytes + addedBytes > maxQuotaShare * quotaBytes)
    throw new Error(
      'the store is nearly full. The work goes on after the next compaction, or when you delete objects',
    );
}

/** A Secret that has changed meanwhile already has the new key. */
async function rewrite({ store }: RewriteDeps, kv: KeyValue): Promise<void> {
  const { key, modRevision, lease } = kv;
  const value = store.decrypt?.(kv) ?? kv.value;
  if (isUndecryptable(value))
    throw new Error(
      `${decodeKey(key)} cannot be decrypted. See "An encryption key is lost" in docs/guides/troubleshoot.md`,
    );
  await store.txn({
    compare: [{ key, target: 'mod', result: 'equal', number: modRevision }],
    success: [{ type: 'put', key, value, lease }],
    failure: [],
  });
}
