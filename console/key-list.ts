// Lists the keys at one revision, page by page. The first 10,000 keys include a summary of their
// value; the rest are listed without values. Pages are limited to a few megabytes.
import { encodeUtf8, decodeUtf8 } from '../runtime/utf8.js';
import { prefixEnd, type KeyValue, type KeyValueStore } from '../store/index.js';
import { yieldToEventLoop } from '../runtime/scheduler/yield.js';
import { parseStoredObject } from './stored-value.js';
import { summarizeObject } from './value-summary.js';

export interface KeyRow {
  readonly key: string;
  /** The size of the value, or 0 if the value was not read. */
  readonly bytes: number;
  readonly create: number;
  readonly mod: number;
  readonly version: number;
  readonly lease?: string;
  readonly summary: string;
}

export interface KeyPage {
  readonly revision: number;
  /** The total number of keys, including any beyond the last page. */
  readonly count: number;
  readonly keys: readonly KeyRow[];
}

const maxKeys = 300_000;
const maxValues = 10_000;
const valuesPerPage = 200;
const keysPerPage = 2_000;
/** The target size of a page. Pages shrink when values are large, down to a single value. */
const maxPageBytes = 4 << 20;
const bytesPerYield = 256 * 1024;

export function toKeyRow(kv: KeyValue): KeyRow {
  return {
    key: decodeUtf8(kv.key),
    bytes: kv.value.length,
    create: kv.createRevision,
    mod: kv.modRevision,
    version: kv.version,
    ...(kv.lease !== 0n && { lease: kv.lease.toString(16) }),
    summary: summarizeObject(parseStoredObject(kv.value)),
  };
}

/**
 * Yields at least one page. All pages are read at the same revision, and 0 means the current one.
 */
export async function* listKeys(
  store: KeyValueStore,
  root: string,
  revision: number,
  mayRead: (key: string) => boolean,
  listsAllSizes = false,
): AsyncGenerator<KeyPage> {
  const end = prefixEnd(encodeUtf8(`${root}/`));
  let key: Uint8Array = encodeUtf8(`${root}/`);
  let readRevision = revision;
  let valueLimit = valuesPerPage;
  for (let listedCount = 0; ;) {
    const keysOnly = listedCount >= maxValues && !listsAllSizes;
    const limit = keysOnly ? keysPerPage : valueLimit;
    const page = await store.range({ key, end, limit, keysOnly, revision: readRevision });
    if (readRevision === 0) readRevision = page.revision;
    const keys: KeyRow[] = [];
    const bytes = await forEachYielding(page.kvs, (kv) => {
      if (mayRead(decodeUtf8(kv.key))) keys.push(toKeyRow(kv));
    });
    yield { revision: readRevision, count: listedCount + page.count, keys };
    listedCount += page.kvs.length;
    const last = page.kvs.at(-1);
    if (!page.more || last === undefined || listedCount >= maxKeys) return;
    const fitting = Math.floor((maxPageBytes * page.kvs.length) / bytes);
    valueLimit = Math.min(valuesPerPage, Math.max(1, fitting));
    // Appending a zero byte gives the smallest key after the last one.
    key = Uint8Array.from([...last.key, 0]);
  }
}

/**
 * Calls `task` for each pair, yielding to the event loop periodically. Returns the total size in
 * bytes.
 */
async function forEachYielding(
  kvs: readonly KeyValue[],
  task: (kv: KeyValue) => void,
): Promise<number> {
  // This starts at 1, because the caller divides by it.
  let bytes = 1;
  let bytesSinceYield = 0;
  for (const kv of kvs) {
    task(kv);
    const size = kv.key.length + kv.value.length;
    bytes += size;
    bytesSinceYield += size;
    if (bytesSinceYield < bytesPerYield) continue;
    bytesSinceYield = 0;
    await yieldToEventLoop();
  }
  return bytes;
}
