// Splits a very large commit into chunks, because preparing it at once would block the event loop
// for seconds. The entries of new revisions are written first, under a marker that names the first
// uncommitted revision. The last chunk removes the marker and updates the applied index. Readers
// that use committedEntries() therefore always see the state after some log entry.
//
// Entries left behind by a crash are deleted at the next start. Otherwise, a later commit of fewer
// log entries would remove the marker and expose them.
import { setImmediate } from 'node:timers';
import { counterBytes } from './counter.js';
import type { TableName, TableRow, Tables, TablesView, TableWrite } from './backend.js';

const aheadKey = Buffer.from('revisionAhead');

/** @param revision the last revision that is completely committed to the backend. */
export async function commitInParts(
  tables: Tables,
  writes: readonly TableWrite[],
  revision: number,
  partMax: number,
): Promise<void> {
  if (writes.length <= partMax) return tables.commit(writes);
  const mark = { table: 'meta', key: aheadKey } as const;
  const value = counterBytes(revision + 1);
  const last: TableWrite[] = [];
  let part: TableWrite[] = [{ ...mark, value }];
  for (const [at, write] of writes.entries()) {
    (mayGoAhead(write) ? part : last).push(write);
    if (part.length <= partMax && at < writes.length - 1) continue;
    await tables.commit(part);
    part = [{ ...mark, value }];
    // Yield explicitly, because an in-memory backend commits without waiting.
    await new Promise(setImmediate);
  }
  return tables.commit([...last, mark]);
}

/** Deletes the entries of an interrupted chunked commit. Call it before writing to a backend. */
export async function dropRowsAhead(tables: Tables, partMax = 5_000): Promise<void> {
  const first = tables.get('meta', aheadKey);
  if (!first) return;
  for (;;) {
    const rows: TableWrite[] = [];
    for (const { key } of tables.scan('key', first)) {
      rows.push({ table: 'key', key: Uint8Array.from(key) });
      if (rows.length === partMax) break;
    }
    if (rows.length === 0) break;
    await tables.commit(rows);
  }
  await tables.commit([{ table: 'meta', key: aheadKey }]);
}

/** A new entry of the `key` bucket can be written early, because nothing refers to it yet. */
const mayGoAhead = ({ table, value }: TableWrite): boolean =>
  table === 'key' && value !== undefined;

type Rows = Pick<TablesView, 'get' | 'scan'>;

/** Hides the entries of a chunked commit that has not finished. */
export function wholeRows(tables: Rows): Rows {
  const ahead = tables.get('meta', aheadKey);
  if (!ahead) return tables;
  return {
    get: (table, key) => (isAhead(ahead, table, key) ? undefined : tables.get(table, key)),
    *scan(table, start): Iterable<TableRow> {
      for (const row of tables.scan(table, start)) {
        if (!isAhead(ahead, table, row.key)) yield row;
        else if (table === 'key') return;
      }
    },
  };
}

export function wholeView(view: TablesView): TablesView {
  const rows = wholeRows(view);
  return {
    get: (table, key) => rows.get(table, key),
    scan: (table, start) => rows.scan(table, start),
    close: () => {
      view.close();
    },
  };
}

/** Keys in the `key` bucket start with their revision, in the same encoding as the marker. */
function isAhead(first: Uint8Array, table: TableName, key: Uint8Array): boolean {
  if (table === 'meta') return Buffer.compare(key, aheadKey) === 0;
  return table === 'key' && Buffer.compare(key.subarray(0, first.length), first) >= 0;
}
