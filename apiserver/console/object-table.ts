// A folder's objects as `kubectl get` shows them, at any revision that is not compacted.
import { prefixEnd, type KeyValueStore } from '../../store/index.js';
import { parseOwnJson } from '../apimachinery/json/json.js';
import { isJsonObject } from '../apimachinery/kube-object.js';
import type { Column } from '../kinds/resource.js';
import { laterTurn } from '../../runtime/scheduler/yield.js';
import { protobufToJson } from '../storage/stored-protobuf.js';

export interface ObjectTable {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** All that there are, if the viewer may read those that are shown; a table has the first ones. */
  readonly count: number;
}

export interface TableQuery {
  /** Whole, with a slash at the end: `/registry/deployments/default/`. */
  readonly folder: string;
  /** 0: now. */
  readonly revision: number;
  /** For ages. */
  readonly nowMs: number;
}

const rowsMax = 200;
/** So much is taken apart in one turn. */
const stepBytes = 256 * 1024;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export async function objectTable(
  store: KeyValueStore,
  root: string,
  { folder, revision, nowMs }: TableQuery,
  mayRead: (key: string) => boolean,
): Promise<ObjectTable> {
  const { columnsFor } = await import('./object-columns.js');
  const columns = columnsFor(folder.slice(root.length + 1));
  const key = encoder.encode(folder);
  const { kvs, count } = await store.range({ key, end: prefixEnd(key), revision, limit: rowsMax });
  const rows: string[][] = [];
  let sinceTurn = 0;
  for (const kv of kvs) {
    const name = decoder.decode(kv.key);
    if (!mayRead(name)) continue;
    rows.push(cellsOf(columns, kv.value, nowMs) ?? unreadable(columns, name.slice(folder.length)));
    sinceTurn += kv.value.length;
    if (sinceTurn < stepBytes) continue;
    sinceTurn = 0;
    await laterTurn();
  }
  const seen = rows.length === kvs.length ? count : rows.length;
  return { columns: columns.map(({ name }) => name.toUpperCase()), rows, count: seen };
}

/** Undefined: it is no object, or not one of this kind. Others may write to the store, too. */
function cellsOf(
  columns: readonly Column[],
  value: Uint8Array,
  nowMs: number,
): string[] | undefined {
  try {
    const object = parseOwnJson(decoder.decode(protobufToJson(value)));
    if (!isJsonObject(object)) return undefined;
    return columns.map(({ cell }) => String(cell(object, nowMs) ?? '<none>'));
  } catch {
    return undefined;
  }
}

/** The name comes first in every table. */
const unreadable = (columns: readonly Column[], name: string): string[] =>
  columns.map((_column, at) => (at === 0 ? name : '<unknown>'));
