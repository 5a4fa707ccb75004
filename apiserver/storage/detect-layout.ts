// Finds out which key layout a store uses, so that a real cluster's data needs no flag.
import { prefixEnd, type KeyValueStore } from '../../store/index.ts';
import { decodeKey, encodeKey, type StorageLayout } from './keys.ts';

/** Key prefixes below the root that occur in only one layout. */
const markers: Readonly<Record<StorageLayout, readonly string[]>> = {
  frontdesk: ['apiservices/v1.', 'services/default/', 'nodes/'],
  kubernetes: ['apiregistration.k8s.io/apiservices/v1.', 'services/specs/default/', 'minions/'],
};

/** Returns `preferred` unless the store has keys of the other layout only. */
export async function detectLayout(
  store: KeyValueStore,
  root: string,
  preferred: StorageLayout,
): Promise<StorageLayout> {
  const isUsed = async (layout: StorageLayout): Promise<boolean> => {
    const results = await Promise.all(
      markers[layout].map((marker) => {
        const key = encodeKey(`${root}/${marker}`);
        return store.range({ key, end: prefixEnd(key), countOnly: true });
      }),
    );
    return results.some(({ count }) => count > 0);
  };
  const other = preferred === 'frontdesk' ? 'kubernetes' : 'frontdesk';
  return (await isUsed(other)) && !(await isUsed(preferred)) ? other : preferred;
}

const defaultRoot = '/registry';

const suffix = '/namespaces/default';

/** Returns whether a cluster has this `--etcd-prefix`. Its `default` Namespace is never deleted. */
export async function hasRoot(store: KeyValueStore, root: string): Promise<boolean> {
  const { count } = await store.range({ key: encodeKey(root + suffix), countOnly: true });
  return count > 0;
}

/** Finds a cluster's `--etcd-prefix` from the key of its `default` Namespace. */
export async function detectRoot(store: KeyValueStore): Promise<string> {
  if (await hasRoot(store, defaultRoot)) return defaultRoot;
  const slash = encodeKey('/');
  for (let key = slash; ;) {
    const { kvs } = await store.range({ key, end: prefixEnd(slash), keysOnly: true, limit: 2000 });
    const keys = kvs.map((kv) => decodeKey(kv.key));
    const found = keys.find((it) => it.endsWith(suffix));
    if (found !== undefined) return found.slice(0, -suffix.length);
    const last = kvs.at(-1);
    if (last === undefined) return defaultRoot;
    key = Uint8Array.of(...last.key, 0);
  }
}
