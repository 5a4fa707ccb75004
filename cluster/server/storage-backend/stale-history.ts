// Keeps a snapshot from holding values that the operator has rewritten in order to encrypt them. Their
// earlier revisions stay in the history until a compaction, so a snapshot compacts them first.
import {
  hasPrefixOf,
  type EncryptedResource,
  type EncryptionKeyLookup,
} from '../../../apiserver/encryption/value-transformer.ts';
import { decodeKey, encodeKey, type KeyLayout } from '../../../apiserver/storage/keys.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import {
  isStoreError,
  prefixEnd,
  type KeyValue,
  type KeyValueStore,
  type MemberApi,
} from '../../../store/index.ts';
import type { Encryption } from './encryption.ts';

export interface StaleHistoryDeps {
  /** The store below the encryption layer. */
  readonly store: KeyValueStore;
  readonly node: Pick<MemberApi, 'maintenance'>;
  readonly encryption: Pick<Encryption, 'keys'>;
  readonly resourceOf: (storeKey: string) => EncryptedResource | undefined;
  readonly layout: Pick<KeyLayout, 'root'>;
  readonly signal: AbortSignal;
}

export class StaleHistory {
  readonly #deps: StaleHistoryDeps;
  /** With these keys, the history up to this revision is known to have no stale value. */
  #checked: { readonly keys: EncryptionKeyLookup; readonly revision: number } | undefined;

  constructor(deps: StaleHistoryDeps) {
    this.#deps = deps;
  }

  /** Resolves when no earlier revision has a value that lacks the key with which it would be written. */
  async compact(): Promise<void> {
    const { store, node, encryption } = this.#deps;
    const keys = encryption.keys();
    const { revision, compactRevision } = await store.status();
    const checkedRevision = this.#checked?.keys === keys ? this.#checked.revision : 0;
    try {
      const from = Math.max(checkedRevision, compactRevision, 1);
      const last = from < revision ? await this.#findLastReplacement(keys, from, revision) : 0;
      if (last > 0) await store.compact(last);
    } catch (cause) {
      if (isStoreError(cause, 'compacted')) return this.compact();
      throw new Error(
        `the history may have unencrypted copies of encrypted objects, and cannot be compacted: ${errorMessage(cause)}`,
        { cause },
      );
    }
    await node.maintenance.flush();
    this.#checked = { keys, revision };
  }

  /** Resolves to the last revision after `from` that has replaced a stale value, or to 0. */
  async #findLastReplacement(keys: EncryptionKeyLookup, from: number, to: number): Promise<number> {
    const { store, resourceOf, layout, signal } = this.#deps;
    const isStale = ({ key, value }: KeyValue): boolean => {
      const resource = resourceOf(decodeKey(key));
      const writeKey = resource && keys(resource)?.[0];
      return writeKey !== undefined && !hasPrefixOf(writeKey, value);
    };
    const key = encodeKey(`${layout.root}/`);
    const query = {
      key,
      end: prefixEnd(key),
      startRevision: from + 1,
      prevKv: true,
      progress: true,
    };
    let last = 0;
    for await (const { events, revision } of store.watch(query, signal)) {
      if (events.some(({ prevKv }) => prevKv && isStale(prevKv))) last = revision;
      if (revision >= to) break;
    }
    signal.throwIfAborted();
    return last;
  }
}
