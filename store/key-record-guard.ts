// Protects the records of the cluster's keys. A client that could put its own recovery key there
// would obtain the CA's key and the encryption keys from the next snapshot. One that could delete it
// would leave later snapshots without those keys. Without the keyring, no Secret that it encrypts
// can be read.
import { Buffer } from 'node:buffer';
import { inRange, keyToString, toStringRange } from './backend/sorted-map.ts';
import { StoreError } from './errors.ts';
import type { Op, Txn } from './kv.ts';

export const recoveryKeyRecordKey = Buffer.from('/.frontdesk/recovery-key');
export const keyringRecordKey = Buffer.from('/.frontdesk/keyring');

const records = [
  { key: recoveryKeyRecordKey, command: 'frontdesk snapshot key' },
  { key: keyringRecordKey, command: 'frontdesk keys' },
];

/** Marks the transaction of an authorized caller. It is a symbol, so no etcd client can send it. */
export const mayChangeKeyRecords: unique symbol = Symbol('may change the key records');

export type KeyRecordTxn = Txn & { readonly [mayChangeKeyRecords]?: true };

/**
 * @param exists Without a record, a client may delete any range, as in etcd.
 * @throws StoreError `permission-denied`
 */
export function guardKeyRecords(txn: KeyRecordTxn, exists: (key: Buffer) => boolean): void {
  if (txn[mayChangeKeyRecords] === true) return;
  for (const { key, command } of records)
    if (hasOp(txn, (op) => isPutOf(key, op) || (isDeleteOf(key, op) && exists(key))))
      throw new StoreError('permission-denied', {
        detail: `only ${command} may change ${key.toString()}`,
      });
}

function hasOp({ success, failure }: Txn, matches: (op: Op) => boolean): boolean {
  const isMatch = (op: Op): boolean => (op.type === 'txn' ? hasOp(op.txn, matches) : matches(op));
  return success.some(isMatch) || failure.some(isMatch);
}

const isPutOf = (key: Buffer, op: Op): boolean => op.type === 'put' && key.equals(op.key);

const isDeleteOf = (key: Buffer, op: Op): boolean =>
  op.type === 'delete' && inRange(toStringRange(op.key, op.end), keyToString(key));
