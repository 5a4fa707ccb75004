// Serves range queries in etcd's order: read, filter by revision, sort, limit. A query runs
// incrementally at a fixed revision. Concurrent writes have later revisions, and ActiveReads holds
// back compaction.
import { StoreError } from '../../errors.js';
import type { KeyValue, RangeQuery, RangeResult, SortTarget } from '../../kv.js';
import { copyRecord, type KeyEntry, type KeyRecord } from './key-index.js';
import type { Keyspace } from './keyspace.js';
import { forLive, stop } from './key-iterator.js';
import { finish, entryWork, sortInSteps, type Spent, type Steps } from '../incremental.js';
import { compareText } from '../../backend/sorted-map.js';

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

export type TakeKeyValues = (kvs: readonly KeyValue[]) => void;

/**
 * Runs a query synchronously. `query.revision` must be valid, and `now` is the current revision.
 */
export function runRange(keyspace: Keyspace, query: RangeQuery, now: number): RangeResult {
  return finish(collectRange(keyspace, query, now));
}

/** Called with each slice of key-values. Returns false to omit the slice from the result. */
export type KeepsKeyValues = (kvs: readonly KeyValue[]) => boolean;

export function* collectRange(
  keyspace: Keyspace,
  query: RangeQuery,
  now: number,
  spent?: Spent,
  keeps?: KeepsKeyValues,
): Steps<RangeResult> {
  const slices: (readonly KeyValue[])[] = [];
  const take = (kvs: readonly KeyValue[]): void => {
    if (keeps?.(kvs) !== false) slices.push(kvs);
  };
  const summary = yield* rangeSteps(keyspace, query, now, take, spent);
  return { ...summary, kvs: slices.length === 1 ? (slices[0] ?? []) : slices.flat() };
}

/** Runs a query incrementally, passing the key-values of each slice to `onKvs`. */
export function* rangeSteps(
  keyspace: Keyspace,
  query: RangeQuery,
  now: number,
  take: TakeKeyValues,
  spent: Spent = { work: 0 },
): Steps<RangeSummary> {
  const asked = query.revision ?? 0;
  const at = asked > 0 && asked < now ? asked : now;
  const limit = query.limit !== undefined && query.limit > 0 ? query.limit : Infinity;
  const isPlain = query.countOnly || (query.sort === undefined && !hasFilters(query));
  const read = isPlain ? readInOrder : readChosen;
  const { more, count } = yield* read(keyspace, query, { at, limit, spent }, take);
  return { revision: now, more, count };
}

interface Extent {
  readonly at: number;
  readonly limit: number;
  readonly spent: Spent;
}

interface Counted {
  readonly more: boolean;
  readonly count: number;
}

function* readInOrder(
  keyspace: Keyspace,
  query: RangeQuery,
  { at, limit, spent }: Extent,
  take: TakeKeyValues,
): Steps<Counted> {
  const wanted = query.countOnly ? 0 : limit;
  // A running transaction's own revision can still change, so its counts are not cached.
  const isFixed = at <= keyspace.revision;
  const known = isFixed ? keyspace.pageCounts.find(query, at) : undefined;
  let kvs: KeyValue[] = [];
  let count = 0;
  let last: Uint8Array | undefined;
  const visit = (entry: KeyEntry, record: KeyRecord): number => {
    if (count++ >= wanted) return known === undefined ? 0 : stop;
    const kv = query.keysOnly
      ? keyspace.readWithoutValue(entry.key, record)
      : keyspace.read(record);
    kvs.push(kv);
    last = kv.key;
    return entryWork(kv.value.length);
  };
  for (const rest of forLive(keyspace, query, at, visit, spent)) {
    if (kvs.length > 0) take(kvs);
    kvs = [];
    yield rest;
  }
  if (kvs.length > 0) take(kvs);
  const total = known ?? count;
  const more = total > wanted && !query.countOnly;
  if (more && last && isFixed) keyspace.pageCounts.keep(query, at, last, total - wanted);
  return { more, count: total };
}

/** A matching key, with a copy of its record. */
interface Found {
  readonly key: string;
  readonly record: KeyRecord;
  /** Set only when sorting by value. */
  readonly kv: KeyValue | undefined;
}

/**
 * Reads a range with filters or sorting. As in etcd, sort order 'none' sorts only what the limit
 * leaves.
 */
function* readChosen(
  keyspace: Keyspace,
  query: RangeQuery,
  { at, limit, spent }: Extent,
  take: TakeKeyValues,
): Steps<Counted> {
  const { sort } = query;
  const needsAll = hasFilters(query) || sort?.order !== 'none';
  const foundMax = needsAll ? Infinity : limit + 1;
  const needsValue = sort?.target === 'value';
  const collected: Found[] = [];
  let count = 0;
  const visit = (entry: KeyEntry, record: KeyRecord): number => {
    count++;
    if (collected.length >= foundMax || !passesFilters(record, query)) return 0;
    const kv = needsValue ? keyspace.read(record) : undefined;
    collected.push({ key: entry.key, record: copyRecord(record), kv });
    return kv === undefined ? 1 : entryWork(kv.value.length);
  };
  yield* forLive(keyspace, query, at, visit, spent);
  const found = sort === undefined ? collected : yield* sortFound(collected, sort);
  const kept = found.length > limit ? found.slice(0, limit) : found;
  yield* readFound(keyspace, query, kept, take, spent);
  return { more: found.length > limit, count };
}

function* readFound(
  keyspace: Keyspace,
  { keysOnly }: RangeQuery,
  found: readonly Found[],
  take: TakeKeyValues,
  spent: Spent,
): Steps<void> {
  let kvs: KeyValue[] = [];
  for (const { key, record, kv } of found) {
    const read = keysOnly ? keyspace.readWithoutValue(key, record) : (kv ?? keyspace.read(record));
    kvs.push(read);
    spent.work += entryWork(read.value.length);
    if (spent.work < keyspace.sliceBudget) continue;
    take(kvs);
    kvs = [];
    spent.work = 0;
    yield undefined;
  }
  if (kvs.length > 0) take(kvs);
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

const comparers: Readonly<Record<SortTarget, (a: Found, b: Found) => number>> = {
  key: (a, b) => compareText(a.key, b.key),
  version: (a, b) => a.record.version - b.record.version,
  create: (a, b) => a.record.create - b.record.create,
  mod: (a, b) => a.record.main - b.record.main,
  value: (a, b) => Buffer.compare(a.kv?.value ?? noBytes, b.kv?.value ?? noBytes),
};

/** Ties stay in key order, although etcd does not guarantee that. */
function sortFound(
  found: readonly Found[],
  { target, order }: NonNullable<RangeQuery['sort']>,
): Steps<readonly Found[]> {
  const compare = comparers[target];
  return sortInSteps(found, order === 'descend' ? (a, b) => compare(b, a) : compare);
}
