// Answers range queries over the keyspace, in etcd's order of steps: read, filter by revisions, sort, cut. Works in slices
// (store/state/incremental.ts) at one revision: what is written meanwhile has a later one, and nothing is compacted under it (active-reads.ts).
import { StoreError } from '../../errors.js';
import type { KeyValue, RangeQuery, RangeResult, SortTarget } from '../../kv.js';
import { copyRecord, type KeyEntry, type KeyRecord } from './key-index.js';
import type { Keyspace } from './keyspace.js';
import { forLive, stop } from './key-iterator.js';
import { finish, rowEffort, sortInSteps, type Spent, type Steps } from '../incremental.js';
import { compareText } from '../../backend/sorted-map.js';

/** Throws 'compacted' or 'future-revision' when `revision` cannot be read. */
export function checkRevision(
  revision: number | undefined,
  current: number,
  compactRevision: number,
): void {
  if (revision === undefined || revision <= 0) return;
  if (revision > current) throw new StoreError('future-revision');
  if (revision < compactRevision) throw new StoreError('compacted', { compactRevision });
}

/** What is left of a result when its key-values have been handed on. */
export type RangeSummary = Omit<RangeResult, 'kvs'>;

export type TakeKeyValues = (kvs: readonly KeyValue[]) => void;

/** All in one turn. `query.revision` must have been checked; `now`: the revision that counts as the current one. */
export function runRange(keyspace: Keyspace, query: RangeQuery, now: number): RangeResult {
  return finish(collectRange(keyspace, query, now));
}

/** Told of each slice of a range that is collected; false: it is not to be kept. */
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

/** As runRange; `take` gets the key-values of each slice. */
export function* rangeSteps(
  keyspace: Keyspace,
  query: RangeQuery,
  now: number,
  take: TakeKeyValues,
  spent: Spent = { effort: 0 },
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
  // While a txn runs, its own revision still changes.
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
    return rowEffort(kv.value.length);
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

/** A key's record, as it was when it was found. */
interface Found {
  readonly key: string;
  readonly record: KeyRecord;
  /** Read only to be sorted by. */
  readonly kv: KeyValue | undefined;
}

/** Filters and sorting need all of the range; etcd's quirk: an order of 'none' sorts what the limit left. */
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
    return kv === undefined ? 1 : rowEffort(kv.value.length);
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
    spent.effort += rowEffort(read.value.length);
    if (spent.effort < keyspace.turnEffort) continue;
    take(kvs);
    kvs = [];
    spent.effort = 0;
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

/** Equal ones stay in key order (etcd promises nothing about them). */
function sortFound(
  found: readonly Found[],
  { target, order }: NonNullable<RangeQuery['sort']>,
): Steps<readonly Found[]> {
  const compare = comparers[target];
  return sortInSteps(found, order === 'descend' ? (a, b) => compare(b, a) : compare);
}
