// HashKV: one number for everything the keyspace holds up to a revision, equal on members that agree, however far each
// one's background compaction has come. Byte for byte etcd's: CRC-32C over the bucket's name, then each row's key and
// value. Of the rows up to the last compaction only those count that are their key's newest at the revision asked for, and
// alive, so that it does not matter how many others are gone. etcd's quirk: where no key is alive at that revision, those
// count that were at the compaction.
import { setImmediate } from 'node:timers';
import { crc32c } from '../../backend/crc32c.js';
import { recordAt, type KeyIndex } from './key-index.js';
import type { Keyspace } from './keyspace.js';
import { parseRowKey } from './revision.js';
import { decodeKeyValue } from '../codec.js';
import type { RunningReads } from './active-reads.js';
import { keyText } from '../../backend/sorted-map.js';
import type { TableRow, Tables } from '../../backend/backend.js';
import type { WriteBuffer } from '../../backend/write-buffer.js';

export interface KeyHash {
  readonly hash: number;
  /** -1: never compacted. */
  readonly compactRevision: number;
  readonly hashRevision: number;
}

const rowsPerStep = 1_000;
const bytesPerStep = 2 ** 20;

export interface HashedState {
  readonly tables: Tables;
  readonly buffer: WriteBuffer;
  readonly keyspace: Keyspace;
  readonly reads: RunningReads;
}

/**
 * Works in steps so that the event loop goes on; undefined when a compaction came in between, which spoils it. Error:
 * 'stopped'.
 */
export async function hashFlushed(
  { tables, buffer, keyspace, reads }: HashedState,
  revision: number,
  compactRevision: () => number,
): Promise<KeyHash | undefined> {
  const end = reads.begin(revision);
  const compactedAt = compactRevision();
  const isSpoilt = (): boolean => {
    reads.check();
    return compactRevision() !== compactedAt;
  };
  try {
    // The revision may be one of an entry that is being applied: its rows go to the tables when all of it is.
    await buffer.whole();
    reads.check();
    await buffer.flush();
    if (isSpoilt()) return undefined;
    const hash = await hashKeyspace(tables, keyspace.index, { revision, compactedAt }, isSpoilt);
    return hash === undefined
      ? undefined
      : { hash, compactRevision: compactedAt, hashRevision: revision };
  } finally {
    end();
  }
}

async function hashKeyspace(
  tables: Tables,
  index: KeyIndex,
  { revision, compactedAt }: { readonly revision: number; readonly compactedAt: number },
  isSpoilt: () => boolean,
): Promise<number | undefined> {
  const keptAt = hasLiveKey(index, revision) ? revision : compactedAt;
  let hash = crc32c(0, Buffer.from('key'));
  let next: Uint8Array | undefined = new Uint8Array(0);
  while (next !== undefined) {
    let rowCount = 0;
    let bytes = 0;
    const start: Uint8Array = next;
    next = undefined;
    for (const row of tables.scan('key', start)) {
      if (rowCount++ === rowsPerStep || bytes > bytesPerStep) {
        next = Uint8Array.from(row.key);
        break;
      }
      bytes += row.value.length;
      const { main } = parseRowKey(row.key);
      if (main > revision) break;
      if (main > compactedAt || isKept(row, index, keptAt))
        hash = crc32c(crc32c(hash, row.key), row.value);
    }
    if (next !== undefined) await new Promise(setImmediate);
    if (isSpoilt()) return undefined;
  }
  return hash;
}

/** The row is its key's newest at `revision`, and alive. (A tombstone AT the compaction stays, but is never hashed.) */
function isKept({ key, value }: TableRow, index: KeyIndex, revision: number): boolean {
  const { main, sub, tombstone } = parseRowKey(key);
  if (tombstone) return false;
  const entry = index.get(keyText(decodeKeyValue(value).key));
  const newest = entry && recordAt(entry, revision);
  return newest?.main === main && newest.sub === sub;
}

function hasLiveKey(index: KeyIndex, revision: number): boolean {
  let isFound = false;
  index.forRange({ start: '', end: undefined }, (entry) => {
    isFound = (recordAt(entry, revision)?.version ?? 0) > 0;
    return !isFound;
  });
  return isFound;
}
