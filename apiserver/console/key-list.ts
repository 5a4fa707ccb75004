// Lists the keys at one revision, page by page. The first 10,000 keys include a summary of their
// value; the rest are listed without values. Pages are limited to a few megabytes.
import { prefixEnd, type KeyValue, type KeyValueStore } from '../../store/index.js';
import { laterTurn } from '../../runtime/scheduler/yield.js';
import { objectOf } from './stored-value.js';
import { summaryOf } from './value-summary.js';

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

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const keysMax = 300_000;
const valuesMax = 10_000;
const valuesInPage = 200;
const namesInPage = 2_000;
/** The target size of a page. Pages shrink when values are large, down to a single value. */
const pageBytesMax = 4 << 20;
const stepBytes = 256 * 1024;

export function rowOf(kv: KeyValue): KeyRow {
  return {
    key: decoder.decode(kv.key),
    bytes: kv.value.length,
    create: kv.createRevision,
    mod: kv.modRevision,
    version: kv.version,
    ...(kv.lease !== 0n && { lease: kv.lease.toString(16) }),
    summary: summaryOf(objectOf(kv.value)),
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
): AsyncGenerator<KeyPage> {
  const end = prefixEnd(encoder.encode(`${root}/`));
  let key: Uint8Array = encoder.encode(`${root}/`);
  let asked = revision;
  let values = valuesInPage;
  for (let told = 0; ;) {
    const keysOnly = told >= valuesMax;
    const limit = keysOnly ? namesInPage : values;
    const page = await store.range({ key, end, limit, keysOnly, revision: asked });
    if (asked === 0) asked = page.revision;
    const keys: KeyRow[] = [];
    const bytes = await inSteps(page.kvs, (kv) => {
      if (mayRead(decoder.decode(kv.key))) keys.push(rowOf(kv));
    });
    yield { revision: asked, count: told + page.count, keys };
    told += page.kvs.length;
    const last = page.kvs.at(-1);
    if (!page.more || last === undefined || told >= keysMax) return;
    const fitting = Math.floor((pageBytesMax * page.kvs.length) / bytes);
    values = Math.min(valuesInPage, Math.max(1, fitting));
    key = Uint8Array.from([...last.key, 0]);
  }
}

/**
 * Calls `task` for each pair, yielding to the event loop periodically. Returns the total size in
 * bytes.
 */
async function inSteps(kvs: readonly KeyValue[], task: (kv: KeyValue) => void): Promise<number> {
  let bytes = 1;
  let sinceTurn = 0;
  for (const kv of kvs) {
    task(kv);
    const size = kv.key.length + kv.value.length;
    bytes += size;
    sinceTurn += size;
    if (sinceTurn < stepBytes) continue;
    sinceTurn = 0;
    await laterTurn();
  }
  return bytes;
}
