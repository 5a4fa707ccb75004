// A commit of so many writes that preparing it would hold the event loop for seconds goes to the tables in parts. The rows of
// new revisions go ahead, under a mark that says from which revision on they do not count yet; the last part takes the mark
// away, together with the applied index. So the invariant holds for who reads through wholeRows(): the tables are the state
// after some entry. What a crash leaves of the rows ahead goes at the next start: a commit of fewer entries than they are from
// would take the mark away, and make them count.
import { setImmediate } from 'node:timers';
import { counterBytes } from './counter.js';
import type { TableName, TableRow, Tables, TablesView, TableWrite } from './backend.js';

const aheadKey = Buffer.from('revisionAhead');

/** `revision`: the last one that is whole in the tables. */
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
    // Tables in memory do not wait for anything.
    await new Promise(setImmediate);
  }
  return tables.commit([...last, mark]);
}

/** Before anything is written to tables that were there. */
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

/** A key's new row: nothing refers to it yet. */
const mayGoAhead = ({ table, value }: TableWrite): boolean =>
  table === 'key' && value !== undefined;

type Rows = Pick<TablesView, 'get' | 'scan'>;

/** The rows without those that went ahead of their commit. */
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

/** The key of a key's row begins with its revision, as the mark is written. */
function isAhead(first: Uint8Array, table: TableName, key: Uint8Array): boolean {
  if (table === 'meta') return Buffer.compare(key, aheadKey) === 0;
  return table === 'key' && Buffer.compare(key.subarray(0, first.length), first) >= 0;
}
