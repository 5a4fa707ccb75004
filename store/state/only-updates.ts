// Recognizes the writes that are still accepted while a heap is full, such as a Lease's renewal.
import type { MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import type { Op, RangeQuery, RangeResult, Txn } from '../kv.ts';

/** A renewal may lengthen a number or a name, or add a field manager. */
const maxGrowthBytes = 1024;

/** Returns true if each put of the transaction replaces a value of about its size, or a larger one. */
export async function onlyUpdates(
  txn: Txn,
  store: { range(query: RangeQuery): MaybePromise<RangeResult> },
): Promise<boolean> {
  for (const { key, value } of putsOf(txn)) {
    const [stored] = (await store.range({ key, linearizable: false })).kvs;
    if (!stored || value.length > stored.value.length + maxGrowthBytes) return false;
  }
  return true;
}

function* putsOf({ success, failure }: Txn): Iterable<Op & { readonly type: 'put' }> {
  for (const op of [...success, ...failure]) {
    if (op.type === 'put') yield op;
    else if (op.type === 'txn') yield* putsOf(op.txn);
  }
}
