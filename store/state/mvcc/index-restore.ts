// What is read of the tables before a state machine can go on with them: the key index, and which keys each lease has. In
// slices, since a million rows take seconds: at the start, and while a snapshot from the leader is taken in.
import { KeyIndex } from './key-index.js';
import { parseRowKey } from './revision.js';
import { decodeKeyValue, decodeLease, tombstoneOf, type LeaseRow } from '../codec.js';
import { rowEffort, type Steps } from '../incremental.js';
import { keyText } from '../../backend/sorted-map.js';
import type { TableName, TableRow, TablesView } from '../../backend/backend.js';

export interface StoredKeys {
  readonly index: KeyIndex;
  /** The newest one that a row has. */
  readonly revision: number;
  /** What the rows take, as rowBytes() counts it. */
  readonly sizeBytes: number;
  readonly leases: readonly StoredLease[];
}

export interface StoredLease extends LeaseRow {
  readonly keys: Set<string>;
}

/** The tables must not change meanwhile. */
export function* readStoredKeys(
  tables: Pick<TablesView, 'scan'>,
  turnEffort: number,
): Steps<StoredKeys> {
  const index = new KeyIndex();
  let revision = 1;
  let sizeBytes = 0;
  yield* forRows(tables, 'key', turnEffort, ({ key, value }) => {
    const { main, sub, tombstone } = parseRowKey(key);
    const kv = decodeKeyValue(value);
    const { createRevision: create, version, lease } = tombstone ? tombstoneOf(kv.key, main) : kv;
    const bytes = rowBytes(key.length, value.length);
    index.add(keyText(kv.key), { main, sub, create, version, lease, bytes });
    sizeBytes += bytes;
    revision = Math.max(revision, main);
  });
  const leases = yield* readLeases(tables, index, turnEffort);
  return { index, revision, sizeBytes, leases };
}

/** The rows say which lease a key has; which keys a lease has is rebuilt from them. */
function* readLeases(
  tables: Pick<TablesView, 'scan'>,
  index: KeyIndex,
  turnEffort: number,
): Steps<readonly StoredLease[]> {
  const leases = new Map<bigint, StoredLease>();
  yield* forRows(tables, 'lease', turnEffort, ({ value }) => {
    const row = decodeLease(value);
    leases.set(row.id, { ...row, keys: new Set() });
  });
  if (leases.size === 0) return [];
  let next: string | undefined = '';
  while (next !== undefined) {
    const start: string = next;
    next = undefined;
    let effort = 0;
    index.forRange({ start, end: undefined }, ({ key, version, lease }) => {
      if (effort++ >= turnEffort) {
        next = key;
        return false;
      }
      // A lease the table no longer has: its revoke was cut off before the keys' rows were.
      if (version > 0 && lease !== 0n) leases.get(lease)?.keys.add(key);
      return true;
    });
    yield undefined;
  }
  return [...leases.values()];
}

export function* forRows(
  tables: Pick<TablesView, 'scan'>,
  table: TableName,
  turnEffort: number,
  visit: (row: TableRow) => void,
): Steps<void> {
  let next: Uint8Array | undefined = new Uint8Array(0);
  while (next !== undefined) {
    const start: Uint8Array = next;
    next = undefined;
    let effort = 0;
    for (const row of tables.scan(table, start)) {
      if (effort >= turnEffort) {
        next = Uint8Array.from(row.key);
        break;
      }
      visit(row);
      effort += rowEffort(row.value.length);
    }
    if (next !== undefined) yield undefined;
  }
}

const pageBytes = 4096;
const nodeOverheadBytes = 24;
const inlineBytesMax = 2038;

/** LMDB puts a row above half a page into whole pages of its own. An estimate, but the same on every machine. */
export function rowBytes(keyLength: number, valueLength: number): number {
  const bytes = keyLength + valueLength + nodeOverheadBytes;
  if (bytes <= inlineBytesMax) return bytes;
  return keyLength + nodeOverheadBytes + Math.ceil((valueLength + 16) / pageBytes) * pageBytes;
}
