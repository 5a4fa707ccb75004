// Validates a transaction without looking at any data. Both branches are checked, regardless of
// which one would run. The proposer validates with its operation limit, and apply validates again
// without one.
import { StoreError } from '../../errors.ts';
import type { Op, Txn } from '../../kv.ts';
import { checkDuplicateKeys } from './duplicate-key-check.ts';

/**
 * Throws StoreError if invalid. A nested transaction's limit is `maxOps` minus its parent's size.
 */
export function checkTxn(txn: Txn, maxOps = Infinity): void {
  checkOps(txn, maxOps);
  checkDuplicateKeys(txn.success);
  checkDuplicateKeys(txn.failure);
}

function checkOps(txn: Txn, maxOps: number): void {
  const size = Math.max(txn.compare.length, txn.success.length, txn.failure.length);
  if (size > maxOps) throw new StoreError('too-many-ops');
  for (const { key } of txn.compare) checkKey(key);
  for (const op of txn.success) checkOp(op, maxOps - size);
  for (const op of txn.failure) checkOp(op, maxOps - size);
}

function checkOp(op: Op, maxOps: number): void {
  switch (op.type) {
    case 'put':
      checkKey(op.key);
      if (op.ignoreValue && op.value.length > 0) throw new StoreError('value-provided');
      if (op.ignoreLease && (op.lease ?? 0n) !== 0n) throw new StoreError('lease-provided');
      return;
    case 'range':
      checkRangeQuery(op);
      return;
    case 'delete':
      checkKey(op.key);
      return;
    case 'txn':
      checkOps(op.txn, maxOps);
      return;
    default:
      // The types rule out an unknown operation, but a log entry can still contain one.
      op satisfies never;
      throw new StoreError('key-not-found');
  }
}

const sortTargets: readonly string[] = ['key', 'version', 'create', 'mod', 'value'];
const sortOrders: readonly string[] = ['none', 'ascend', 'descend'];

/** Throws StoreError if the key is empty or the sort option is unknown. */
export function checkRangeQuery(query: {
  readonly key: Uint8Array;
  readonly sort?: { readonly target: string; readonly order: string };
}): void {
  checkKey(query.key);
  const { sort } = query;
  if (sort && !(sortTargets.includes(sort.target) && sortOrders.includes(sort.order)))
    throw new StoreError('invalid-sort-option');
}

function checkKey(key: Uint8Array): void {
  if (key.length === 0) throw new StoreError('key-not-provided');
}
