// Protects the key that holds the public half of the recovery key. A client that could put its own
// there would obtain the CA's key and the encryption keys from the next snapshot. One that could
// delete it would leave later snapshots without those keys.
import { Buffer } from 'node:buffer';
import { inRange, keyToString, toStringRange } from './backend/sorted-map.ts';
import { StoreError } from './errors.ts';
import type { Op, Txn } from './kv.ts';

export const recoveryKeyRecordKey = Buffer.from('/.frontdesk/recovery-key');

/** Marks the transaction of an authorized caller. It is a symbol, so no etcd client can send it. */
export const maySetRecoveryKey: unique symbol = Symbol('may set the recovery key');

export type RecoveryKeyTxn = Txn & { readonly [maySetRecoveryKey]?: true };

/**
 * @param hasRecord Without a record, a client may delete any range, as in etcd.
 * @throws StoreError `permission-denied`
 */
export function guardRecoveryKey(txn: RecoveryKeyTxn, hasRecord: () => boolean): void {
  if (txn[maySetRecoveryKey] === true) return;
  if (hasOp(txn, isRecordPut) || (hasOp(txn, isRecordDelete) && hasRecord()))
    throw new StoreError('permission-denied', {
      detail: `only frontdesk snapshot key may change ${recoveryKeyRecordKey.toString()}`,
    });
}

function hasOp({ success, failure }: Txn, matches: (op: Op) => boolean): boolean {
  const isMatch = (op: Op): boolean => (op.type === 'txn' ? hasOp(op.txn, matches) : matches(op));
  return success.some(isMatch) || failure.some(isMatch);
}

const isRecordPut = (op: Op): boolean => op.type === 'put' && recoveryKeyRecordKey.equals(op.key);

const isRecordDelete = (op: Op): boolean =>
  op.type === 'delete' && inRange(toStringRange(op.key, op.end), keyToString(recoveryKeyRecordKey));
