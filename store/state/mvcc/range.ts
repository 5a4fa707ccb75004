// Serves range queries in etcd's order: read, filter by revision, sort, limit. A query runs
// incrementally at a fixed revision. Concurrent writes have later revisions, and ActiveReads holds
// back compaction.
import { StoreError } from '../../errors.ts';
import type { KeyValue, RangeQuery, RangeResult, SortTarget } from '../../kv.ts';
import { copyRecord, type KeyEntry, type KeyRecord } from './key-index.ts';
import type { Keyspace } from './keyspace.ts';
import { forEachLiveKey, stopIteration } from './key-iterator.ts';
import { compareKeys } from '../../backend/sorted-map.ts';
import {
  runToCompletion,
  sortIncrementally,
  type Incremental,
} from '../../../runtime/scheduler/incremental.ts';
import { entryWork, type WorkMeter } from '../work-meter.ts';

/** Throws 'compacted' or 'future-revision' if `revision` cannot be read. */
export function checkRevision(
  revision: number | undefined,
  current: number,
  compactRevision: number,
): void {
  if (revision === undefined || revision <= 0) return;
  if (revision > current) throw new StoreError('future-revision');
  if (revision < compactRevision) throw new StoreError('compacted', { compactRevision });
}

/** A range result without its key-values, which were streamed to a callback. */
export type RangeSummary = Omit<RangeResult, 'kvs'>;

export type KeyValuesCallback = (kvs: readonly KeyValue[]) => void;

/**
 * Runs a query synchronously. `query.revision` must be valid, and `now` is the current revision.
 */
export function runRange(keyspace: Keyspace, query: RangeQuery, now: number): RangeResult {
  return runToCompletion(collectRange(keyspace, query, now));
}

/** Called with each slice of key-values. Returns false to omit the slice from the result. */
export type KeyValuesFilter = (kvs: readonly KeyValue[]) => boolean;

export function* collectRange(
  keyspace: Keyspace,
  query: RangeQuery,
  now: number,
  meter?: WorkMeter,
  shouldRetain?: KeyValuesFilter,
): Incremental<RangeResult> {
  const slices: (readonly KeyValue[])[] = [];
  const onKvs = (kvs: readonly KeyValue[]): void => {
    if (shouldRetain?.(kvs) !== false) slices.push(kvs);
  };
  const summary = yield* rangeSteps(keyspace, query, now, onKvs, meter);
  return { ...summary, kvs: slices.length === 1 ? (slices[0] ?? []) : slices.flat() };
}

/** Runs a query incrementally, passing the key-values of each slice to `onKvs`. */
export function* rangeSteps(
  keyspace: Keyspace,
  query: RangeQuery,
  now: number,
  onKvs: KeyValuesCallback,
  meter: WorkMeter = { work: 0 },
): Incremental<RangeSummary> {
  const requested = query.revision ?? 0;
  const at = requested > 0 && requested < now ? requested : now;
  const limit = query.limit !== undefined && query.limit > 0 ? query.limit : Infinity;
  const isPlain = query.countOnly || (query.sort === undefined && !hasFilters(query));
  const read = isPlain ? readInOrder : readFilteredOrSorted;
  const { more, count } = yield* read(keyspace, query, { at, limit, meter }, onKvs);
  return { revision: now, more, count };
}

interface ReadContext {
  readonly at: number;
  readonly limit: number;
  readonly meter: WorkMeter;
}

interface RangeCount {
  readonly more: boolean;
  readonly count: number;
}

function* readInOrder(
  keyspace: Keyspace,
  query: RangeQuery,
  { at, limit, meter }: ReadContext,
  onKvs: KeyValuesCallback,
): Incremental<RangeCount> {
  let maxKvs = query.countOnly ? 0 : limit;
  let bytesLeft = query.maxBytes ?? Infinity;
  // A running transaction's own revision can still change, so its counts are not cached.
  const isFixed = at <= keyspace.revision;
  const cachedCount = isFixed ? keyspace.rangeCounts.find(query, at) : undefined;
  let kvs: KeyValue[] = [];
  let count = 0;
  let last: Uint8Array | undefined;
  const visit = (entry: KeyEntry, record: KeyRecord): number => {
    if (count++ >= maxKvs) return cachedCount === undefined ? 0 : stopIteration;
    const kv = query.keysOnly
      ? keyspace.readWithoutValue(entry.key, record)
      : keyspace.read(record);
    kvs.push(kv);
    last = kv.key;
    bytesLeft -= kv.value.length;
    if (bytesLeft <= 0) maxKvs = count;
    return entryWork(kv.value.length);
  };
  for (const rest of forEachLiveKey(keyspace, query, at, visit, meter)) {
    if (kvs.length > 0) onKvs(kvs);
    kvs = [];
    yield rest;
  }
  if (kvs.length > 0) onKvs(kvs);
  const total = cachedCount ?? count;
  const more = total > maxKvs && !query.countOnly;
  if (more && last && isFixed) keyspace.rangeCounts.remember(query, at, last, total - maxKvs);
  return { more, count: total };
}

/** A matching key, with a copy of its record. */
interface Match {
  readonly key: string;
  readonly record: KeyRecord;
  /** Set only when sorting by value. */
  readonly kv: KeyValue | undefined;
}

/** A sorted range with a small limit drops its surplus matches whenever it has this many. */
const selectionLength = 2_000;

/**
 * Reads a range with filters or sorting. As in etcd, sort order 'none' sorts only what the limit
 * leaves.
 */
function* readFilteredOrSorted(
  keyspace: Keyspace,
  query: RangeQuery,
  { at, limit, meter }: ReadContext,
  onKvs: KeyValuesCallback,
): Incremental<RangeCount> {
  const { sort } = query;
  const needsAll = hasFilters(query) || sort?.order !== 'none';
  const maxMatches = needsAll ? Infinity : limit + 1;
  const needsValue = sort?.target === 'value';
  const compare = sort && comparerFor(sort);
  const dropsSurplus = compare !== undefined && 2 * limit < selectionLength;
  const collected: Match[] = [];
  let count = 0;
  const visit = (entry: KeyEntry, record: KeyRecord): number => {
    count++;
    if (collected.length >= maxMatches || !passesFilters(record, query)) return 0;
    const kv = needsValue ? keyspace.read(record) : undefined;
    collected.push({ key: entry.key, record: copyRecord(record), kv });
    if (dropsSurplus && collected.length === selectionLength) {
      collected.sort(compare);
      // One match beyond the limit stays, which shows that there are more.
      collected.length = limit + 1;
    }
    return kv === undefined ? 1 : entryWork(kv.value.length);
  };
  yield* forEachLiveKey(keyspace, query, at, visit, meter);
  const found = compare === undefined ? collected : yield* sortIncrementally(collected, compare);
  const limited = found.length > limit ? found.slice(0, limit) : found;
  yield* readMatches(keyspace, query, limited, onKvs, meter);
  return { more: found.length > limit, count };
}

function* readMatches(
  keyspace: Keyspace,
  { keysOnly }: RangeQuery,
  found: readonly Match[],
  onKvs: KeyValuesCallback,
  meter: WorkMeter,
): Incremental<void> {
  let kvs: KeyValue[] = [];
  for (const { key, record, kv } of found) {
    const read = keysOnly ? keyspace.readWithoutValue(key, record) : (kv ?? keyspace.read(record));
    kvs.push(read);
    meter.work += entryWork(read.value.length);
    if (meter.work < keyspace.sliceBudget) continue;
    onKvs(kvs);
    kvs = [];
    meter.work = 0;
    yield undefined;
  }
  if (kvs.length > 0) onKvs(kvs);
}

function hasFilters(query: RangeQuery): boolean {
  return Boolean(
    query.minModRevision ||
    query.maxModRevision ||
    query.minCreateRevision ||
    query.maxCreateRevision,
  );
}

function passesFilters({ main, create }: KeyRecord, query: RangeQuery): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = query;
  if (maxModRevision && main > maxModRevision) return false;
  if (minModRevision && main < minModRevision) return false;
  if (maxCreateRevision && create > maxCreateRevision) return false;
  return !(minCreateRevision && create < minCreateRevision);
}

const noBytes = new Uint8Array(0);

type Comparer = (a: Match, b: Match) => number;

const comparers: Readonly<Record<SortTarget, Comparer>> = {
  key: (a, b) => compareKeys(a.key, b.key),
  version: (a, b) => a.record.version - b.record.version,
  create: (a, b) => a.record.create - b.record.create,
  mod: (a, b) => a.record.main - b.record.main,
  value: (a, b) => Buffer.compare(a.kv?.value ?? noBytes, b.kv?.value ?? noBytes),
};

/** Ties stay in key order, although etcd does not guarantee that. */
function comparerFor({ target, order }: NonNullable<RangeQuery['sort']>): Comparer {
  const compare = comparers[target];
  return order === 'descend' ? (a, b) => compare(b, a) : compare;
}
