// Reads stored keys and their history for the console, at any revision that has not been compacted.
// A Secret's value is returned only on explicit request, one key at a time.
import type { RequestRecord } from '../apiserver/apimachinery/test-control-types.js';
import { encodeUtf8, decodeUtf8 } from '../runtime/utf8.js';
import { prefixEnd, StoreError, type KeyValueStore, type WatchEvent } from '../store/index.js';
import { shellQuote } from '../apiserver/apimachinery/shell-quote.js';
import { yieldToEventLoop } from '../runtime/scheduler/yield.js';
import { keyHistory } from './key-history.js';
import { listKeys, toKeyRow, type KeyPage } from './key-list.js';
import { objectTable, type ObjectTable, type TableQuery } from './object-table.js';
import { changesOfRequest } from './request-table.js';
import type { RequestChange } from './request-table-types.js';
import { getKind, parseStoredObject, formatStoredValue } from './stored-value.js';
import type { ConsoleEvent, KeyChange } from './events.js';
import { summarizeObject } from './value-summary.js';

/** The maximum number of changes that are listed per revision. The rest are only counted. */
const maxChangesPerRevision = 50;
/** The number of bytes to parse before yielding to the event loop. */
const bytesPerYield = 256 * 1024;

export class KeyBrowser {
  readonly root: string;
  readonly #store: KeyValueStore;
  readonly #listsAllSizes: boolean;

  /**
   * @param root The key prefix, such as `/registry`.
   * @param listsAllSizes Lists the size of every key, which means reading the whole store.
   */
  constructor(store: KeyValueStore, root: string, listsAllSizes = false) {
    this.#listsAllSizes = listsAllSizes;
    this.#store = store;
    this.root = root;
  }

  /** Returns the oldest and the newest available revision. */
  async revisionRange(): Promise<{ readonly oldest: number; readonly revision: number }> {
    const { compactRevision, revision } = await this.#store.status();
    return { oldest: Math.max(1, compactRevision), revision };
  }

  /** Lists the keys at `revision`, where 0 means the current revision. */
  keys(revision: number, mayRead: (key: string) => boolean): AsyncGenerator<KeyPage> {
    return listKeys(this.#store, this.root, revision, mayRead, this.#listsAllSizes);
  }

  table(query: TableQuery, mayRead: (key: string) => boolean): Promise<ObjectTable> {
    return objectTable(this.#store, this.root, query, mayRead);
  }

  changesOf(request: RequestRecord): Promise<readonly RequestChange[]> {
    return changesOfRequest(this.#store, this.root, request);
  }

  async key(key: string, revision: number, revealSecret: boolean): Promise<object | undefined> {
    const { kvs } = await this.#store.range({ key: encodeUtf8(key), revision });
    const { oldest, revision: newest } = await this.revisionRange();
    const history = await keyHistory(this.#store, encodeUtf8(key), oldest, revision || newest);
    const [kv] = kvs;
    if (kv === undefined && history.length === 0) return undefined;
    const flags = revision === 0 ? '' : ` --rev=${revision}`;
    const summary = { key, revision, etcdctl: `etcdctl get ${shellQuote(key)}${flags}`, history };
    if (kv === undefined) return summary;
    const isHidden = !revealSecret && this.#isSecret(key, kv.value);
    return {
      ...summary,
      ...toKeyRow(kv),
      ...(isHidden ? { isHidden } : { value: formatStoredValue(kv.value) }),
    };
  }

  /** Checks the key as well as the kind, because a Secret's value may be unparsable. */
  #isSecret(key: string, value: Uint8Array): boolean {
    return (
      key.startsWith(`${this.root}/secrets/`) || getKind(parseStoredObject(value)) === 'Secret'
    );
  }

  /** Emits an event for every change from revision `from` on, until `signal` aborts. */
  async watch(
    from: number,
    onEvent: (event: Extract<ConsoleEvent, { type: 'changed' }>) => void,
    signal: AbortSignal,
    now: () => number,
  ): Promise<void> {
    const key = encodeUtf8(`${this.root}/`);
    const query = { key, end: prefixEnd(key), startRevision: from };
    let bytesSinceYield = 0;
    for await (const { revision, events } of this.#store.watch(query, signal)) {
      if (events.length === 0) continue;
      const changes = events.slice(0, maxChangesPerRevision).map(toKeyChange);
      const more = events.length - changes.length;
      onEvent({ type: 'changed', at: now(), member: '', revision, changes, more });
      for (const { bytes } of changes) bytesSinceYield += bytes;
      if (bytesSinceYield < bytesPerYield) continue;
      bytesSinceYield = 0;
      await yieldToEventLoop();
    }
  }
}

export const isCompacted = (error: unknown): boolean =>
  error instanceof StoreError && error.code === 'compacted';

const toKeyChange = ({ type, kv }: WatchEvent): KeyChange => ({
  key: decodeUtf8(kv.key),
  type,
  bytes: kv.value.length,
  version: kv.version,
  summary: type === 'put' ? summarizeObject(parseStoredObject(kv.value)) : '',
});
