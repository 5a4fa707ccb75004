// Reads a range of keys in pages of bounded size. etcd limits a response only by its number of keys,
// so each page's limit is estimated from the size and the duration of the page before it. If the
// values turn out to be much larger, the connection for pages refuses the response at its header
// (see `maxPageBytes` in endpoint.ts), and the page is requested again with fewer keys.
import type { Clock } from '../../runtime/time/clock.ts';
import { isStoreError } from '../errors.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../kv.ts';
import { maxPageBytes, type Connection } from './endpoint.ts';

export type ReadRange = (query: RangeQuery, connection: Connection) => Promise<RangeResult>;

const targetPageBytes = maxPageBytes / 2;
/** On a slow link, a page must still arrive well before the request's timeout. */
const targetPageMs = 1_000;
const firstPageKeys = 32;
const maxPageKeys = 10_000;
/** The factor by which the number of keys grows at most, and shrinks after a refused response. */
const maxGrowth = 8;
const maxRememberedRanges = 256;
const maxReadAttempts = 3;

export class RangePager {
  readonly #read: ReadRange;
  readonly #clock: Clock;
  /** The number of keys for the next page, by the range's end, because callers read in pages too. */
  readonly #pageKeys = new Map<string, number>();

  constructor(read: ReadRange, clock: Clock) {
    this.#read = read;
    this.#clock = clock;
  }

  /** Returns what a single request for `query` would. */
  async range(query: RangeQuery): Promise<RangeResult> {
    if (!canBePaged(query)) return this.#read(query, 'main');
    const isLatest = (query.revision ?? 0) <= 0;
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#readPages(query);
      } catch (error) {
        // The caller has named no revision, so it must not learn that the first page's is gone.
        const isRevisionGone =
          isStoreError(error, 'compacted') || isStoreError(error, 'future-revision');
        if (!isLatest || !isRevisionGone || attempt >= maxReadAttempts) throw error;
      }
    }
  }

  async #readPages(query: RangeQuery): Promise<RangeResult> {
    const { limit = 0, revision: requestedRevision = 0 } = query;
    const maxKeys = limit > 0 ? limit : Infinity;
    const first = await this.#readPage(query, maxKeys);
    const revision = requestedRevision > 0 ? requestedRevision : first.revision;
    const kvs = [...first.kvs];
    let { more } = first;
    for (let last = kvs.at(-1); more && last && kvs.length < maxKeys; last = kvs.at(-1)) {
      // Appending a zero byte gives the smallest key after the last one.
      const key = Buffer.concat([last.key, Uint8Array.of(0)]);
      const page = await this.#readPage({ ...query, key, revision }, maxKeys - kvs.length);
      kvs.push(...page.kvs);
      ({ more } = page);
    }
    return { ...first, kvs, more };
  }

  async #readPage(query: RangeQuery, maxKeys: number): Promise<RangeResult> {
    const rangeId = `${query.keysOnly ? 'keys' : 'values'} ${Buffer.from(query.end ?? []).toString('latin1')}`;
    const initialKeys = query.keysOnly ? maxPageKeys : firstPageKeys;
    let limit = Math.min(maxKeys, this.#pageKeys.get(rangeId) ?? initialKeys);
    for (;;) {
      const startMs = this.#clock.monotonic();
      try {
        // A single value may exceed the size of a page.
        const page = await this.#read({ ...query, limit }, limit === 1 ? 'main' : 'pages');
        // A page that the caller's limit has cut short says little about the next one.
        if (page.more && limit < maxKeys)
          this.#remember(rangeId, estimatePageKeys(page.kvs, this.#clock.monotonic() - startMs));
        return page;
      } catch (error) {
        if (limit === 1) throw error;
        if (isStoreError(error, 'request-too-large')) limit = Math.ceil(limit / maxGrowth);
        else if (isStoreError(error, 'timeout')) limit = 1;
        else throw error;
      }
    }
  }

  #remember(rangeId: string, pageKeys: number): void {
    if (this.#pageKeys.size >= maxRememberedRanges) this.#pageKeys.clear();
    this.#pageKeys.set(rangeId, pageKeys);
  }
}

function estimatePageKeys(kvs: readonly KeyValue[], tookMs: number): number {
  const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  // Fewer keys do not shorten a round trip to a distant or busy etcd, so small pages ignore the time.
  const growthByTime = bytes > targetPageBytes / 16 ? targetPageMs / tookMs : maxGrowth;
  const growth = Math.min(maxGrowth, targetPageBytes / bytes, growthByTime);
  return Math.max(1, Math.min(maxPageKeys, Math.floor(kvs.length * growth)));
}

/** etcd sorts and filters a whole range before it applies the limit, so those reads stay whole. */
function canBePaged(query: RangeQuery): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = query;
  const hasFilter = [minModRevision, maxModRevision, minCreateRevision, maxCreateRevision].some(
    Boolean,
  );
  return (query.end?.length ?? 0) > 0 && !query.countOnly && !query.sort && !hasFilter;
}
