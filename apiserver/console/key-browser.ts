// Registry: the keys as they are stored, now or at a revision that is not compacted, and each one's history. What a Secret holds is
// shown for one key at a time, to whoever asks for it. Read next: key-list.ts, key-history.ts.
import { prefixEnd, StoreError, type KeyValueStore, type WatchEvent } from '../../store/index.js';
import { shellWord } from '../apimachinery/shell-quote.js';
import { laterTurn } from '../../runtime/scheduler/yield.js';
import { keyHistory } from './key-history.js';
import { listKeys, rowOf, type KeyPage } from './key-list.js';
import { objectTable, type ObjectTable, type TableQuery } from './object-table.js';
import { kindOf, objectOf, textOf } from './stored-value.js';
import type { Fact, KeyChange } from './events.js';
import { summaryOf } from './value-summary.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder();
/** Of one revision, on the page: a thousand deleted keys are a number. */
const changesMax = 50;
/** So much is taken apart in one turn. */
const stepBytes = 256 * 1024;

export class Registry {
  readonly root: string;
  readonly #store: KeyValueStore;

  /** @param root path below which the keys are, such as `/registry` */
  constructor(store: KeyValueStore, root: string) {
    this.#store = store;
    this.root = root;
  }

  /** The oldest revision that can still be shown, and the newest. */
  async reach(): Promise<{ readonly oldest: number; readonly revision: number }> {
    const { compactRevision, revision } = await this.#store.status();
    return { oldest: Math.max(1, compactRevision), revision };
  }

  /** `revision` 0: now. */
  keys(revision: number, mayRead: (key: string) => boolean): AsyncGenerator<KeyPage> {
    return listKeys(this.#store, this.root, revision, mayRead);
  }

  table(query: TableQuery, mayRead: (key: string) => boolean): Promise<ObjectTable> {
    return objectTable(this.#store, this.root, query, mayRead);
  }

  async key(key: string, revision: number, reveals: boolean): Promise<object | undefined> {
    const { kvs } = await this.#store.range({ key: encoder.encode(key), revision });
    const { oldest, revision: newest } = await this.reach();
    const history = await keyHistory(this.#store, encoder.encode(key), oldest, revision || newest);
    const [kv] = kvs;
    if (kv === undefined && history.length === 0) return undefined;
    const flags = revision === 0 ? '' : ` --rev=${revision}`;
    const head = { key, revision, etcdctl: `etcdctl get ${shellWord(key)}${flags}`, history };
    if (kv === undefined) return head;
    const isHidden = !reveals && this.#isSecret(key, kv.value);
    return { ...head, ...rowOf(kv), ...(isHidden ? { isHidden } : { value: textOf(kv.value) }) };
  }

  /** What cannot be read as an object may still be one. */
  #isSecret(key: string, value: Uint8Array): boolean {
    return key.startsWith(`${this.root}/secrets/`) || kindOf(objectOf(value)) === 'Secret';
  }

  /** Every change of the keys from `from` on, as facts, until `signal` aborts. */
  async follow(
    from: number,
    tell: (fact: Fact) => void,
    signal: AbortSignal,
    now: () => number,
  ): Promise<void> {
    const key = encoder.encode(`${this.root}/`);
    const query = { key, end: prefixEnd(key), startRevision: from };
    let unseenBytes = 0;
    for await (const { revision, events } of this.#store.watch(query, signal)) {
      if (events.length === 0) continue;
      const changes = events.slice(0, changesMax).map(changeOf);
      const more = events.length - changes.length;
      tell({ type: 'changed', at: now(), member: '', revision, changes, more });
      for (const { bytes } of changes) unseenBytes += bytes;
      if (unseenBytes < stepBytes) continue;
      unseenBytes = 0;
      await laterTurn();
    }
  }
}

export const isCompacted = (error: unknown): boolean =>
  error instanceof StoreError && error.code === 'compacted';

const changeOf = ({ type, kv }: WatchEvent): KeyChange => ({
  key: decoder.decode(kv.key),
  type,
  bytes: kv.value.length,
  version: kv.version,
  summary: type === 'put' ? summaryOf(objectOf(kv.value)) : '',
});
