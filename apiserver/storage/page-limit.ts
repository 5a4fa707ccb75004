// Chooses the number of keys for each read of a range, so that a page has about the same size
// whatever its values are. An external etcd limits a read only by its number of keys.
import type { KeyValue } from '../../store/index.ts';

export const targetPageBytes = 2 * 2 ** 20;
/** Large values can follow small ones, so the embedded store also ends a page at this size. */
export const maxPageBytes = 2 * targetPageBytes;
/** Nothing is known about the values before the first page. */
export const firstPageLimit = 4;
const maxPageLimit = 10_000;
const maxGrowth = 16;

/** The memory of a key-value's objects. */
const overheadBytes = 300;

export const memoryOf = ({ key, value }: KeyValue): number =>
  key.length + value.length + overheadBytes;

/** Returns the limit for the page after `kvs`. */
export function nextPageLimit(kvs: readonly KeyValue[]): number {
  const bytes = kvs.reduce((sum, kv) => sum + memoryOf(kv), 1);
  const growth = Math.min(maxGrowth, targetPageBytes / bytes);
  return Math.max(1, Math.min(maxPageLimit, Math.floor(kvs.length * growth)));
}
