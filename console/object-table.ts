// Renders the objects under a key prefix as a `kubectl get` table, at any revision that has not
// been compacted.
import { encodeUtf8, decodeUtf8 } from '../runtime/utf8.js';
import { prefixEnd, type KeyValueStore } from '../store/index.js';
import { parseTrustedJson } from '../apiserver/apimachinery/json/json.js';
import { isJsonObject } from '../apiserver/apimachinery/kube-object.js';
import type { Column } from '../apiserver/kinds/resource.js';
import { yieldToEventLoop } from '../runtime/scheduler/yield.js';
import { protobufToJson } from '../apiserver/storage/stored-protobuf.js';
import { loadOnDemand } from '../runtime/file-descriptors.js';

const loadColumns = loadOnDemand(() => import('./object-columns.js'));

export interface ObjectTable {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /**
   * The total number of objects, which may exceed the number of rows. If some rows were hidden from
   * the viewer, only the visible rows are counted.
   */
  readonly count: number;
}

export interface TableQuery {
  /** The full key prefix with a trailing slash, such as `/registry/deployments/default/`. */
  readonly prefix: string;
  /** 0 means the current revision. */
  readonly revision: number;
  /** The time that ages are computed from. */
  readonly nowMs: number;
}

const maxRows = 200;
/** The number of bytes to parse before yielding to the event loop. */
const bytesPerYield = 256 * 1024;

export async function objectTable(
  store: KeyValueStore,
  root: string,
  { prefix, revision, nowMs }: TableQuery,
  mayRead: (key: string) => boolean,
): Promise<ObjectTable> {
  const { columnsFor } = await loadColumns();
  const columns = columnsFor(prefix.slice(root.length + 1));
  const key = encodeUtf8(prefix);
  const { kvs, count } = await store.range({ key, end: prefixEnd(key), revision, limit: maxRows });
  const rows: string[][] = [];
  let bytesSinceYield = 0;
  for (const kv of kvs) {
    const name = decodeUtf8(kv.key);
    if (!mayRead(name)) continue;
    rows.push(
      renderCells(columns, kv.value, nowMs) ?? placeholderRow(columns, name.slice(prefix.length)),
    );
    bytesSinceYield += kv.value.length;
    if (bytesSinceYield < bytesPerYield) continue;
    bytesSinceYield = 0;
    await yieldToEventLoop();
  }
  const visibleCount = rows.length === kvs.length ? count : rows.length;
  return { columns: columns.map(({ name }) => name.toUpperCase()), rows, count: visibleCount };
}

/**
 * Returns undefined if the value is not an object of the expected kind, which is possible because
 * other clients can write to the store.
 */
function renderCells(
  columns: readonly Column[],
  value: Uint8Array,
  nowMs: number,
): string[] | undefined {
  try {
    const object = parseTrustedJson(decodeUtf8(protobufToJson(value)));
    if (!isJsonObject(object)) return undefined;
    return columns.map(({ cell }) => String(cell(object, nowMs) ?? '<none>'));
  } catch {
    return undefined;
  }
}

/** Returns a placeholder row. The name is the first column of every table. */
const placeholderRow = (columns: readonly Column[], name: string): string[] =>
  columns.map((_column, index) => (index === 0 ? name : '<unknown>'));
