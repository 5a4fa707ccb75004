// Reads a range of keys at one revision, and holds only one page of it at a time.
import type { KeyValueStore, RangeQuery, RangeResult } from '../../store/index.ts';
import { firstPageLimit, maxPageBytes, nextPageLimit } from './page-limit.ts';

/** Yields at least one page. The first has the revision and the count of the whole range. */
export async function* readPages(
  store: Pick<KeyValueStore, 'range'>,
  query: RangeQuery & { readonly limit: number },
): AsyncGenerator<RangeResult> {
  let { key, revision = 0, limit: remaining } = query;
  let limit = firstPageLimit;
  for (;;) {
    const size = { limit: Math.min(limit, remaining), maxBytes: maxPageBytes };
    const page = await store.range({ ...query, key, revision, ...size });
    yield page;
    const last = page.kvs.at(-1);
    remaining -= page.kvs.length;
    if (!page.more || last === undefined || remaining <= 0) return;
    revision ||= page.revision;
    // Appending a zero byte gives the smallest key after the last one.
    key = Buffer.concat([last.key, Uint8Array.of(0)]);
    limit = nextPageLimit(page.kvs);
  }
}
