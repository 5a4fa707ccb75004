// Reads stored keys and their history for the console, at any revision that has not been compacted.
// A Secret's value is returned only on explicit request, one key at a time.
import { cellValueAt } from '../apiserver/kinds/columns/duration.ts';
import type { RequestRecord } from '../apiserver/apimachinery/test-control-types.ts';
import { decodeUtf8, encodeUtf8 } from '../runtime/text/utf8.ts';
import { StoreError, type KeyValue, type WatchEvent } from '../store/index.ts';
import type { Column } from '../apiserver/kinds/resource.ts';
import { shellQuote } from '../runtime/shell/shell-quote.ts';
import { keyHistory } from './key-history.ts';
import { shortDiff, wholeDiff } from './request-details.ts';
import { changesOfRequest, type RequestChange } from './request-table.ts';
import {
  formatStoredValue,
  parseObject,
  parseStoredObject,
  rangeOf,
  yieldBeforeParsing,
  type ConsoleStore,
} from './stored-value.ts';
import type { EventOfType, KeyChange } from './events.ts';
import { describeValue, summarizeValue } from './value-summary.ts';
import { loadOnDemand } from '../runtime/process/file-descriptors.ts';
import type { KeyResponse, ListedKey, TableResponse } from './api-types.ts';
import { firstPageLimit, maxPageBytes, nextPageLimit } from '../apiserver/storage/page-limit.ts';
import { readPages } from '../apiserver/storage/read-pages.ts';

const loadColumns = loadOnDemand(() => import('./object-columns.ts'));

export interface TableQuery {
  /** The full key prefix with a trailing slash, such as `/registry/deployments/default/`. */
  readonly prefix: string;
  /** 0 means the current revision. */
  readonly revision: number;
  /** The time that ages are computed from. */
  readonly nowMs: number;
}

interface KeyOptions {
  readonly revealsSecret?: boolean;
  /** Keeps the last change of the history from being shortened. */
  readonly showsWholeChange?: boolean;
}

export interface KeyPage {
  readonly revision: number;
  /** The total number of keys, including any beyond the last page. */
  readonly count: number;
  readonly keys: readonly ListedKey[];
}

const maxTableRows = 200;
const maxKeys = 300_000;
/** Further keys are listed without a size and a summary. */
const maxValues = 10_000;
const valuesPerPage = 200;
const keysPerPage = 2_000;
/** The maximum number of changes that are listed per revision. The rest are only counted. */
const maxChangesPerRevision = 50;

const mayReadAll: (key: string) => boolean = () => true;

export class KeyBrowser {
  readonly root: string;
  readonly #store: ConsoleStore;
  readonly #listsAllSizes: boolean;
  /** The prefix of the keys that are shown. It is empty if those outside the root are shown too. */
  readonly visiblePrefix: string;

  /**
   * @param root The key prefix, such as `/registry`.
   * @param listsAllSizes Lists the size of every key, which means reading the whole store.
   */
  constructor(
    store: ConsoleStore,
    root: string,
    listsAllSizes = false,
    visiblePrefix = `${root}/`,
  ) {
    this.visiblePrefix = visiblePrefix;
    this.#listsAllSizes = listsAllSizes;
    this.#store = store;
    this.root = root;
  }

  /** Returns the oldest and the newest available revision. */
  async revisionRange(): Promise<{ readonly oldest: number; readonly revision: number }> {
    const { compactRevision, revision } = await this.#store.status();
    return { oldest: Math.max(1, compactRevision), revision };
  }

  /** Yields at least one page. All pages are read at one revision, and 0 means the current one. */
  async *keys(at: number, mayRead = mayReadAll): AsyncGenerator<KeyPage> {
    const range = { ...rangeOf(this.visiblePrefix), revision: at };
    let valueLimit = firstPageLimit;
    for (let listedCount = 0; ;) {
      const keysOnly = listedCount >= maxValues && !this.#listsAllSizes;
      const limit = keysOnly ? keysPerPage : valueLimit;
      const page = await this.#store.range({ ...range, limit, keysOnly, maxBytes: maxPageBytes });
      range.revision ||= page.revision;
      const keys: ListedKey[] = [];
      for (const kv of page.kvs) {
        await yieldBeforeParsing(keysOnly ? kv.key : kv.value);
        if (mayRead(decodeUtf8(kv.key))) keys.push(toListedKey(kv));
      }
      yield { revision: range.revision, count: listedCount + page.count, keys };
      listedCount += page.kvs.length;
      const last = page.kvs.at(-1);
      if (!page.more || last === undefined || listedCount >= maxKeys) return;
      valueLimit = Math.min(valuesPerPage, nextPageLimit(page.kvs));
      // Appending a zero byte gives the smallest key after the last one.
      range.key = Uint8Array.from([...last.key, 0]);
    }
  }

  /** Renders the objects under a key prefix as `kubectl get` does. */
  async table(query: TableQuery, mayRead = mayReadAll): Promise<TableResponse> {
    const { prefix, revision, nowMs } = query;
    const columns = (await loadColumns()).columnsFor(prefix.slice(this.root.length + 1));
    const range = { ...rangeOf(prefix), revision, limit: maxTableRows };
    const rows: string[][] = [];
    let count: number | undefined;
    let readCount = 0;
    for await (const page of readPages(this.#store, range)) {
      count ??= page.count;
      readCount += page.kvs.length;
      for (const kv of page.kvs) {
        const key = decodeUtf8(kv.key);
        if (!mayRead(key)) continue;
        await yieldBeforeParsing(kv.value);
        // The name is the first column of every table.
        const name = key.slice(prefix.length);
        const placeholder = columns.map((_, n) => (n === 0 ? name : '<unknown>'));
        rows.push(renderCells(columns, kv.value, nowMs) ?? placeholder);
      }
    }
    const visibleCount = rows.length === readCount ? (count ?? 0) : rows.length;
    return { columns: columns.map(({ name }) => name.toUpperCase()), rows, count: visibleCount };
  }

  changesOf(request: RequestRecord): Promise<readonly RequestChange[]> {
    return changesOfRequest(this.#store, this.root, request);
  }

  async key(
    key: string,
    revision: number,
    { revealsSecret = false, showsWholeChange = false }: KeyOptions = {},
  ): Promise<KeyResponse | undefined> {
    const { kvs } = await this.#store.range({ key: encodeUtf8(key), revision });
    const { oldest, revision: newest } = await this.revisionRange();
    const limits = showsWholeChange ? wholeDiff : shortDiff;
    const last = revision || newest;
    const history = await keyHistory(this.#store, encodeUtf8(key), oldest, last, limits);
    const [kv] = kvs;
    if (kv === undefined && history.length === 0) return undefined;
    const flags = revision === 0 ? '' : ` --rev=${revision}`;
    const summary = { key, revision, etcdctl: `etcdctl get ${shellQuote(key)}${flags}`, history };
    if (kv === undefined) return summary;
    const isHidden = !revealsSecret && this.#isSecret(key, kv.value);
    return {
      ...summary,
      stored: toListedKey(kv),
      ...(isHidden ? { isHidden } : { value: formatStoredValue(kv.value) }),
    };
  }

  /** Checks the key as well as the kind, because a Secret's value may be unparsable. */
  #isSecret(key: string, value: Uint8Array): boolean {
    const isInSecrets = key.startsWith(`${this.root}/secrets/`);
    return isInSecrets || parseStoredObject(value)?.['kind'] === 'Secret';
  }

  /** Emits an event for every change from revision `from` on, until `signal` aborts. */
  async watch(
    from: number,
    onEvent: (event: EventOfType<'changed'>) => void,
    signal: AbortSignal,
    now: () => number,
  ): Promise<void> {
    const query = { ...rangeOf(this.visiblePrefix), startRevision: from };
    for await (const { revision, events } of this.#store.watch(query, signal)) {
      if (events.length === 0) continue;
      const changes = events.slice(0, maxChangesPerRevision).map(toKeyChange);
      const more = events.length - changes.length;
      onEvent({ type: 'changed', at: now(), member: '', revision, changes, more });
      for (const { kv } of events.slice(0, changes.length)) await yieldBeforeParsing(kv.value);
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
  ...(type === 'put' ? describeValue(kv.value) : { summary: '' }),
});

function toListedKey(kv: KeyValue): ListedKey {
  return {
    key: decodeUtf8(kv.key),
    bytes: kv.value.length,
    create: kv.createRevision,
    mod: kv.modRevision,
    version: kv.version,
    ...(kv.lease !== 0n && { lease: kv.lease.toString(16) }),
    summary: summarizeValue(kv.value),
  };
}

/** Returns undefined unless the value is of the expected kind. An etcd client can store any. */
function renderCells(columns: readonly Column[], value: Uint8Array, nowMs: number) {
  const object = parseObject(value);
  try {
    return (
      object && columns.map(({ cell }) => String(cellValueAt(cell(object), nowMs) ?? '<none>'))
    );
  } catch {
    return undefined;
  }
}
