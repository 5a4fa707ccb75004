// Loads all objects of a kind at one revision, in pages, so that a large kind blocks neither the
// store nor the event loop.
import { mapStoreErrors } from '../store-errors.ts';
import { encodeKey } from '../keys.ts';
import { prefixEnd, type KeyValue, type KeyValueStore } from '../../../store/index.ts';
import { scheduler } from '../../../runtime/scheduler/scheduler.ts';

const pageSize = 2_000;

/** Calls `onPage` for each page in key order, and returns the revision of the snapshot. */
export async function loadKind(
  store: KeyValueStore,
  prefix: string,
  onPage: (kvs: readonly KeyValue[]) => void,
): Promise<number> {
  const end = prefixEnd(encodeKey(prefix));
  let key = encodeKey(prefix);
  let revision = 0;
  for (;;) {
    const at = revision === 0 ? {} : { revision };
    const page = await mapStoreErrors(store.range({ key, end, limit: pageSize, ...at }));
    if (revision === 0) revision = page.revision;
    if (page.kvs.length > 0) onPage(page.kvs);
    const last = page.kvs.at(-1);
    if (!page.more || last === undefined) return revision;
    // Appending a zero byte gives the smallest key after the last one.
    key = Uint8Array.of(...last.key, 0);
    // Yield, because an in-process store may have responded without yielding.
    await scheduler.admit(1);
  }
}
