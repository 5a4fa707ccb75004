// Protects the key that holds the public half of the recovery key. A client that could put its own
// there would obtain the CA's key and the encryption keys from the next snapshot.
import { Buffer } from 'node:buffer';
import { StoreError } from './errors.js';
import type { Op, Txn } from './kv.js';

export const recoveryKeyRecordKey = Buffer.from('/.frontdesk/recovery-key');

/** Marks the transaction of an authorized caller. It is a symbol, so no etcd client can send it. */
export const maySetRecoveryKey: unique symbol = Symbol('may set the recovery key');

export type RecoveryKeyTxn = Txn & { readonly [maySetRecoveryKey]?: true };

/** @throws StoreError `permission-denied` */
export function guardRecoveryKey(txn: RecoveryKeyTxn): void {
  if (txn[maySetRecoveryKey] !== true && hasRecordPut(txn))
    throw new StoreError('permission-denied');
}

const hasRecordPut = ({ success, failure }: Txn): boolean =>
  success.some(isRecordPut) || failure.some(isRecordPut);

function isRecordPut(op: Op): boolean {
  if (op.type === 'txn') return hasRecordPut(op.txn);
  return op.type === 'put' && recoveryKeyRecordKey.equals(op.key);
}
