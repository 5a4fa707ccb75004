// Reads one page of a kind's objects. All pages of a list show one revision. They come from a
// snapshot of the cache while it has one for that revision, and otherwise from the store's history.
import { ApiError, gone } from '../../apimachinery/api-error.ts';
import { StoreError, prefixEnd, type RangeResult } from '../../../store/index.ts';
import type { CacheSnapshot } from './cache-snapshot.ts';
import { decodeContinue, encodeContinue } from './continue-token.ts';
import type { StoredEntry } from './entry.ts';
import type { WatchCache } from './watch-cache.ts';
import type { ReadVersion } from './read-version.ts';
import { toApiError } from '../store-errors.ts';
import { decodeKey, encodeKey } from '../keys.ts';
import {
  firstPageLimit,
  maxPageBytes,
  memoryOf,
  nextPageLimit,
  targetPageBytes,
} from '../page-limit.ts';
import type { ResponseHold } from '../../../runtime/memory/response-hold.ts';
import { UnreadableValue } from '../decryption-state.ts';
import type { ListPage } from './watch-cache-types.ts';
import type { WatchFilter } from './cache-watcher.ts';
import { yieldBeforeItem } from '../../../runtime/scheduler/yield.ts';

export type ListVersion = ReadVersion | { readonly type: 'exact'; readonly revision: number };

export interface ListQuery extends WatchFilter {
  readonly version: ListVersion;
  /** 0: no limit. */
  readonly limit: number;
  /** '' when there is none. */
  readonly continueToken: string;
  /** Is charged for the objects that come from the store. The list may then wait, or get 429. */
  readonly hold?: ResponseHold | undefined;
  /** If set, a list of a backup or a past revision reports and omits objects it cannot decode. */
  readonly onUnreadable?: (error: UnreadableValue) => void;
}

const inconsistentContinue =
  'The provided continue parameter is too old to display a consistent list result. You can start a new list ' +
  'without the continue parameter, or use the continue token in this response to retrieve the remainder of the ' +
  'results. Continuing with the provided token results in an inconsistent list - objects that were created, ' +
  'modified, or deleted between the time the first chunk was returned and now may show up in the list.';
const listExpired = 'The resourceVersion for the provided list is too old.';

/** Each unreadable object is reported in a Warning header, and clients limit header size. */
const maxReported = 10;

export async function listPage(cache: WatchCache, query: ListQuery): Promise<ListPage> {
  const prefix = prefixOf(cache, query);
  if (query.continueToken !== '') {
    const { startKey, revision } = decodeContinue(prefix, query.continueToken);
    // A token with revision -1 (see `expiredToken`) continues at the newest revision.
    const at = revision < 0 ? 0 : revision;
    return nextPage(cache, query, { prefix, startKey, revision: at, isContinued: true });
  }
  const { version } = query;
  if (version.type === 'exact' || cache.store.isHistorical === true) {
    const revision = version.type === 'exact' ? version.revision : cache.revision;
    return fromStore(cache, query, { prefix, startKey: prefix, revision, isContinued: false });
  }
  // An unloaded cache would look empty, and a reset can happen during any await.
  do await cache.readyToSelect(version, query);
  while (!cache.isLoaded);
  const { revision } = cache;
  const position = { prefix, startKey: prefix, revision, isContinued: false };
  if (cache.isInTransaction) return fromStore(cache, query, position);
  if (query.limit === 0 || query.name !== undefined)
    return { revision, entries: await selected(cache.candidates(query), query.selects) };
  return fromSnapshot(cache, cache.takeSnapshot(), query, position);
}

/** Reads the initial state for a watch of a historical revision, whose cache is empty. */
export async function historicalState(
  cache: WatchCache,
  filter: WatchFilter & Pick<ListQuery, 'hold'>,
): Promise<StoredEntry[]> {
  const prefix = prefixOf(cache, filter);
  const { revision } = cache;
  const query = {
    ...filter,
    version: { type: 'exact', revision },
    limit: 0,
    continueToken: '',
  } as const;
  const position = { prefix, startKey: prefix, revision, isContinued: false };
  return [...(await fromStore(cache, query, position)).entries];
}

/** Yields the entries and then frees them, because their watch can stay open for long. */
export function* releaseWhenSent(
  entries: StoredEntry[],
  hold: ResponseHold | undefined,
): Generator<StoredEntry> {
  yield* entries;
  entries.length = 0;
  hold?.resize(0);
}

const prefixOf = (cache: WatchCache, { namespace }: WatchFilter): string =>
  namespace === undefined || !cache.kind.isNamespaced
    ? cache.kind.prefix
    : `${cache.kind.prefix}${namespace}/`;

async function nextPage(
  cache: WatchCache,
  query: ListQuery,
  position: Position,
): Promise<ListPage> {
  const snapshot = query.name === undefined ? cache.snapshotAt(position.revision) : undefined;
  if (snapshot === undefined) return fromStore(cache, query, position);
  // A token expires when the store compacts its revision, which a read of one key finds out.
  const { startKey } = position;
  const range = { from: encodeKey(startKey), end: encodeKey(`${startKey}\0`), limit: 1 };
  await readPage(cache, { ...position, ...range });
  return fromSnapshot(cache, snapshot, query, position);
}

async function fromSnapshot(
  cache: WatchCache,
  snapshot: CacheSnapshot,
  query: ListQuery,
  { prefix, startKey, revision, isContinued }: Position,
): Promise<ListPage> {
  const { selects } = query;
  const maxItems = query.limit === 0 ? Infinity : query.limit;
  const start = startKey.slice(prefix.length);
  const range = snapshot.candidates(query, start);
  // A first page has a token only if another object matches. A later page has one if any object
  // follows, so that it equals the page that the store would give.
  const wanted = isContinued ? maxItems : maxItems + 1;
  const found = selects ? await selected(range, selects, wanted) : range.take(wanted);
  if (found.length < wanted) return { revision, entries: found };
  const page = found.slice(0, maxItems);
  const lastKey = page.at(-1)?.key ?? prefix;
  const next = `${lastKey.slice(prefix.length)}\0`;
  if (snapshot.inScope(query, next).take(1).length === 0) return { revision, entries: page };
  cache.retainSnapshot(snapshot);
  const countRemaining = (): number => snapshot.countAfter(query, { start, size: maxItems, next });
  return cutPage(query, { prefix, revision, page, lastKey }, countRemaining);
}

async function selected(
  entries: Iterable<StoredEntry>,
  selects: ListQuery['selects'],
  max = Infinity,
): Promise<readonly StoredEntry[]> {
  if (selects === undefined) return [...entries];
  const found: StoredEntry[] = [];
  for (const entry of entries) {
    const admitted = yieldBeforeItem(entry.sizeBytes);
    if (admitted) await admitted;
    if (selects(entry)) found.push(entry);
    if (found.length >= max) break;
  }
  return found;
}

interface StoredPage extends ListPage {
  readonly entries: readonly StoredEntry[];
}

interface Cut {
  readonly prefix: string;
  readonly revision: number;
  readonly page: readonly StoredEntry[];
  readonly lastKey: string;
}

function cutPage(
  query: ListQuery,
  { prefix, revision, page, lastKey }: Cut,
  countRemaining: () => number,
): StoredPage {
  return {
    revision,
    entries: page,
    continueToken: encodeContinue(prefix, `${lastKey}\0`, revision),
    // With a selector the store cannot tell how many of the rest would match.
    ...(query.selects === undefined ? { remainingItemCount: countRemaining() } : {}),
  };
}

interface Position {
  readonly prefix: string;
  readonly startKey: string;
  /** 0: now. */
  readonly revision: number;
  readonly isContinued: boolean;
}

function fromStore(cache: WatchCache, query: ListQuery, position: Position): Promise<StoredPage> {
  const read = (): Promise<StoredPage> => readFromStore(cache, query, position);
  return query.hold?.build(read) ?? read();
}

async function readFromStore(
  cache: WatchCache,
  query: ListQuery,
  { prefix, startKey, revision, isContinued }: Position,
): Promise<StoredPage> {
  const page: StoredEntry[] = [];
  const { name, hold, selects: matches } = query;
  const onUnreadable = cache.store.isHistorical && query.onUnreadable;
  const unreadable: UnreadableValue[] = [];
  const reportUnreadable = (): void => {
    const [first] = unreadable;
    // An empty list would suggest that there are no such objects.
    if (first !== undefined && page.length === 0 && !isContinued) throw first;
    for (const error of unreadable) onUnreadable?.(error);
  };
  // A client may be authorized for one name only, so other keys must not even be counted.
  const only = name === undefined ? undefined : prefix + name;
  const end = only === undefined ? prefixEnd(encodeKey(prefix)) : encodeKey(`${only}\0`);
  const maxItems = query.limit === 0 ? Infinity : query.limit;
  let at = revision;
  let from = encodeKey(only !== undefined && startKey < only ? only : startKey);
  let size = firstPageLimit;
  // The size of the page's objects, without those that it shares with the cache.
  let ownBytes = 0;
  for (;;) {
    hold?.resize(ownBytes + targetPageBytes);
    // A selector can reject any number of objects.
    const limit = matches === undefined ? Math.min(size, maxItems - page.length) : size;
    const range = { from, end, limit, revision: at };
    const result = await readPage(cache, { prefix, startKey, isContinued, ...range });
    if (at === 0) at = result.revision;
    let lastKey = prefix;
    let taken = 0;
    for (const kv of result.kvs) {
      if (page.length >= maxItems) break;
      lastKey = decodeKey(kv.key);
      taken += 1;
      const cached = cachedEntry(cache, lastKey, kv.modRevision);
      const entry = cached ?? cache.entry(lastKey, kv.modRevision, kv.value);
      const admitted = (matches ?? onUnreadable) && yieldBeforeItem(entry.sizeBytes);
      if (admitted) await admitted;
      try {
        if (matches !== undefined && !matches(entry)) continue;
        // Reading the bytes decodes the value.
        if (onUnreadable === undefined || entry.bytes.length > 0) page.push(entry);
        if (cached === undefined) ownBytes += memoryOf(kv);
      } catch (error) {
        if (onUnreadable === undefined || !(error instanceof UnreadableValue)) throw error;
        if (unreadable.length < maxReported) unreadable.push(error);
      }
    }
    hold?.resize(ownBytes);
    const remaining = result.count - taken;
    if (page.length >= maxItems && remaining > 0) {
      reportUnreadable();
      return cutPage(query, { prefix, revision: at, page, lastKey }, () => remaining);
    }
    if (!result.more && remaining <= 0) {
      reportUnreadable();
      return { revision: at, entries: page };
    }
    from = encodeKey(`${lastKey}\0`);
    size = nextPageLimit(result.kvs);
  }
}

/** An object that has not changed since the list's revision needs no copy. */
function cachedEntry(cache: WatchCache, key: string, revision: number): StoredEntry | undefined {
  const entry = cache.at(key.slice(cache.kind.prefix.length));
  return entry?.revision === revision ? entry : undefined;
}

interface StorePage {
  readonly prefix: string;
  /** The first key of the list's page, which can take several reads. */
  readonly startKey: string;
  readonly from: Uint8Array;
  readonly end: Uint8Array;
  readonly limit: number;
  readonly revision: number;
  readonly isContinued: boolean;
}

async function readPage(cache: WatchCache, page: StorePage): Promise<RangeResult> {
  const { prefix, startKey, from, end, limit, revision, isContinued } = page;
  try {
    return await cache.store.range({
      key: from,
      end,
      limit,
      maxBytes: maxPageBytes,
      ...(revision === 0 ? {} : { revision }),
    });
  } catch (error) {
    if (error instanceof StoreError && error.code === 'compacted') {
      if (!isContinued) throw gone(listExpired);
      throw expiredToken(encodeContinue(prefix, startKey, -1));
    }
    if (error instanceof StoreError && error.code === 'future-revision') {
      throw cache.tooLarge(revision);
    }
    throw toApiError(error);
  }
}

/** Returns a 410 with a token that continues at the newest revision. */
function expiredToken(token: string): ApiError {
  return new ApiError(410, 'Expired', inconsistentContinue, { metadata: { continue: token } });
}
