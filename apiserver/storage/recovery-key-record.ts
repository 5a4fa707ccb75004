// Stores the public half of the recovery key. It is an ordinary key outside the API's prefix, so a
// release that does not know it still replicates it and keeps it.
import { decodeUtf8, encodeUtf8 } from '../../runtime/text/utf8.ts';
import {
  mayChangeKeyRecords,
  recoveryKeyRecordKey,
  type KeyValueStore,
  type KeyRecordTxn,
} from '../../store/index.ts';
import { parsePublicSealingKey, type PublicSealingKey } from '../pki/sealing-key.ts';

export interface RecoveryKeyRecord {
  /** Undefined if the cluster has none. */
  readonly key: PublicSealingKey | undefined;
  /** The revision at which the record was written, or 0. */
  readonly modRevision: number;
  /** The store's revision at the read. */
  readonly revision: number;
}

/** Reads this member's own copy, so it needs no quorum. */
export async function readRecoveryKey(store: KeyValueStore): Promise<RecoveryKeyRecord> {
  const { kvs, revision } = await store.range({ key: recoveryKeyRecordKey, linearizable: false });
  const [kv] = kvs;
  const key = kv && parsePublicSealingKey(decodeUtf8(kv.value));
  return { key, modRevision: kv?.modRevision ?? 0, revision };
}

/** Resolves to false if the record has changed since `previous` was read. */
export async function writeRecoveryKey(
  store: KeyValueStore,
  { publicKey }: PublicSealingKey,
  previous: RecoveryKeyRecord,
): Promise<boolean> {
  const key = recoveryKeyRecordKey;
  const txn: KeyRecordTxn = {
    compare: [{ key, target: 'mod', result: 'equal', number: previous.modRevision }],
    success: [{ type: 'put', key, value: encodeUtf8(publicKey) }],
    failure: [],
    [mayChangeKeyRecords]: true,
  };
  return (await store.txn(txn)).succeeded;
}
