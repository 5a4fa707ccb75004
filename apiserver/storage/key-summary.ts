// Counts the keys of a store by prefix, for `frontdesk inspect` and `frontdesk open`.
import type { KeyValueStore } from '../../store/index.ts';
import { loadKind } from './cache/initial-list.ts';
import { decodeKey } from './keys.ts';
import { isEncrypted } from './decryption-state.ts';

export interface KeySummary {
  readonly revision: number;
  /** One entry per resource, in key order. */
  readonly prefixes: readonly PrefixSummary[];
  /** The largest values, in descending order. */
  readonly largest: readonly { readonly key: string; readonly bytes: number }[];
}

export interface PrefixSummary {
  readonly prefix: string;
  readonly count: number;
  /** The total size of the values as stored. */
  readonly bytes: number;
  /** The number of values that are encrypted at rest. */
  readonly encrypted: number;
}

const maxLargest = 5;

/** Matches a resource's path: `pods/`, `example.com/widgets/` or `services/specs/`. */
const resourcePath = /^(?:[^/.]+\.[^/]+\/[^/]+\/|services\/(?:specs|endpoints)\/(?=.*\/)|[^/]*\/?)/;

/** @param root the prefix of all keys, without a trailing slash */
export async function summarizeKeys(store: KeyValueStore, root: string): Promise<KeySummary> {
  const prefixes = new Map<string, { count: number; bytes: number; encrypted: number }>();
  let largest: KeySummary['largest'] = [];
  const revision = await loadKind(store, `${root}/`, (kvs) => {
    const page = kvs.map(({ key: keyBytes, value }) => {
      const key = decodeKey(keyBytes);
      const prefix = `${root}/${resourcePath.exec(key.slice(root.length + 1))?.[0] ?? ''}`;
      const totals = prefixes.get(prefix) ?? { count: 0, bytes: 0, encrypted: 0 };
      prefixes.set(prefix, totals);
      totals.count += 1;
      totals.bytes += value.length;
      if (isEncrypted(value)) totals.encrypted += 1;
      return { key, bytes: value.length };
    });
    largest = [...largest, ...page].sort((a, b) => b.bytes - a.bytes).slice(0, maxLargest);
  });
  return {
    revision,
    prefixes: Array.from(prefixes, ([prefix, totals]) => ({ prefix, ...totals })),
    largest,
  };
}
