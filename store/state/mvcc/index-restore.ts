// Rebuilds the key index and each lease's key set from the backend, at startup and when a snapshot
// is received. It runs incrementally, because a million entries take seconds.
import { KeyIndex } from './key-index.ts';
import { parseRevisionKey } from './revision.ts';
import { decodeKeyValue, decodeLease, tombstoneKeyValue, type LeaseRecord } from '../codec.ts';
import { keyToString } from '../../backend/sorted-map.ts';
import type { BucketEntry, Backend, Outline } from '../../backend/backend.ts';
import type { Incremental } from '../../../runtime/scheduler/incremental.ts';
import { entryWork } from '../work-meter.ts';

export interface RestoredIndex {
  readonly index: KeyIndex;
  /** The highest revision in the `key` bucket. */
  readonly revision: number;
  /** The total size of the entries, as estimated by estimateStoredBytes(). */
  readonly sizeBytes: number;
  readonly leases: readonly StoredLease[];
}

export interface StoredLease extends LeaseRecord {
  readonly keys: Set<string>;
}

/** The backend must not change while this runs. */
export function* restoreIndex(
  backend: ScannedBackend,
  sliceBudget: number,
): Incremental<RestoredIndex> {
  const index = new KeyIndex();
  let revision = 1;
  let sizeBytes = 0;
  const scan = (start: Uint8Array): Iterable<BucketEntry & Partial<Outline>> =>
    backend.scanOutlines?.(start) ?? backend.scan('key', start);
  yield* forEachEntry(scan, sliceBudget, ({ key, value, recordBytes = value.length }) => {
    const { main, sub, tombstone } = parseRevisionKey(key);
    const kv = decodeKeyValue(value);
    const {
      createRevision: create,
      version,
      lease,
    } = tombstone ? tombstoneKeyValue(kv.key, main) : kv;
    const bytes = estimateStoredBytes(key.length, recordBytes);
    const name = keyToString(kv.key);
    index.add(name, { main, sub, create, version, lease, bytes }, index.getUncached(name));
    sizeBytes += bytes;
    revision = Math.max(revision, main);
  });
  const leases = yield* readLeases(backend, index, sliceBudget);
  return { index, revision, sizeBytes, leases };
}

/** The backend stores each key's lease, so each lease's key set is derived from the index. */
function* readLeases(
  backend: ScannedBackend,
  index: KeyIndex,
  sliceBudget: number,
): Incremental<readonly StoredLease[]> {
  const leases = new Map<bigint, StoredLease>();
  const scan = (start: Uint8Array): Iterable<BucketEntry> => backend.scan('lease', start);
  yield* forEachEntry(scan, sliceBudget, ({ value }) => {
    const lease = decodeLease(value);
    leases.set(lease.id, { ...lease, keys: new Set() });
  });
  if (leases.size === 0) return [];
  let next: string | undefined = '';
  while (next !== undefined) {
    const start: string = next;
    next = undefined;
    let work = 0;
    index.forRange({ start, end: undefined }, ({ key, version, lease }) => {
      if (work++ >= sliceBudget) {
        next = key;
        return false;
      }
      // The lease can be missing if its revoke was persisted without the deletion of its keys.
      if (version > 0 && lease !== 0n) leases.get(lease)?.keys.add(key);
      return true;
    });
    yield undefined;
  }
  return [...leases.values()];
}

type ScannedBackend = Pick<Backend, 'scan' | 'scanOutlines'>;

/** `visit` must not keep the value of an entry. */
function* forEachEntry<Entry extends BucketEntry>(
  scan: (start: Uint8Array) => Iterable<Entry>,
  sliceBudget: number,
  visit: (entry: Entry) => void,
): Incremental<void> {
  let next: Uint8Array | undefined = new Uint8Array(0);
  while (next !== undefined) {
    const start: Uint8Array = next;
    next = undefined;
    let work = 0;
    for (const entry of scan(start)) {
      if (work >= sliceBudget) {
        next = Uint8Array.from(entry.key);
        break;
      }
      visit(entry);
      work += entryWork(entry.value.length);
    }
    if (next !== undefined) yield undefined;
  }
}

const pageBytes = 4096;
const nodeOverheadBytes = 24;
const maxInlineBytes = 2038;

/**
 * Estimates an entry's size in LMDB, which stores values above half a page in overflow pages. The
 * estimate ignores compression, and is the same on every machine.
 */
export function estimateStoredBytes(keyLength: number, valueLength: number): number {
  const bytes = keyLength + valueLength + nodeOverheadBytes;
  if (bytes <= maxInlineBytes) return bytes;
  return keyLength + nodeOverheadBytes + Math.ceil((valueLength + 16) / pageBytes) * pageBytes;
}
