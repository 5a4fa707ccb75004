// Static checks of a transaction: what can be refused without looking at the data. Both branches count, whether or not
// they would run. The proposer calls this with its limit before proposing; apply calls it again without one.
import { StoreError } from '../../errors.js';
import type { Op, Txn } from '../../kv.js';
import { checkWrittenKeys } from './duplicate-key-check.js';

/** Throws StoreError. A nested txn may have `opsMax` less the size of what is around it. */
export function checkTxn(txn: Txn, opsMax = Infinity): void {
  checkOps(txn, opsMax);
  checkWrittenKeys(txn.success);
  checkWrittenKeys(txn.failure);
}

/** Nothing in it writes: its direct ops are all ranges (a nested txn counts as a write, as in etcd). */
export function isReadOnly(txn: Txn): boolean {
  return [...txn.success, ...txn.failure].every((op) => op.type === 'range');
}

function checkOps(txn: Txn, opsMax: number): void {
  const size = Math.max(txn.compare.length, txn.success.length, txn.failure.length);
  if (size > opsMax) throw new StoreError('too-many-ops');
  for (const { key } of txn.compare) checkKey(key);
  for (const op of txn.success) checkOp(op, opsMax - size);
  for (const op of txn.failure) checkOp(op, opsMax - size);
}

function checkOp(op: Op, opsMax: number): void {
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
      checkOps(op.txn, opsMax);
      return;
    default:
      // An op without a variant cannot come from TypeScript, but it can from the log's bytes.
      op satisfies never;
      throw new StoreError('key-not-found');
  }
}

const sortTargets: readonly string[] = ['key', 'version', 'create', 'mod', 'value'];
const sortOrders: readonly string[] = ['none', 'ascend', 'descend'];

/** Throws StoreError: no key, or a sort nobody knows. */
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
