import {
  keyringRecordKey,
  mayChangeKeyRecords,
  openMember,
  recoveryKeyRecordKey,
} from '../../store/index.ts';
import { onTestFinished } from '../support/cleanup.ts';

const put = (key) => ({ type: 'put', key, value: Buffer.from('value') });
const txn = (success, failure = []) => ({ compare: [], success, failure });

async function openClientStore() {
  const member = await openMember({ onFatal: () => undefined });
  onTestFinished(() => member.close());
  return member.storeFor();
}

describe.each([
  ['the recovery key', recoveryKeyRecordKey, 'frontdesk snapshot key'],
  ['the keyring', keyringRecordKey, 'frontdesk keys'],
])('the guard of %s', (_name, recordKey, command) => {
  const recordPut = put(recordKey);

  it('refuses a client that puts it in any branch of a transaction', async () => {
    const store = await openClientStore();
    const nested = txn([{ type: 'txn', txn: txn([recordPut]) }]);
    for (const attempt of [txn([recordPut]), txn([], [recordPut]), nested])
      await expect(store.txn(attempt)).rejects.toMatchObject({ code: 'permission-denied' });
    expect((await store.txn(txn([put(Buffer.from('/.frontdesk/other'))]))).succeeded).toBe(true);
  });

  it('refuses a client that deletes it, alone or in a range', async () => {
    const store = await openClientStore();
    const remove = (key, end) =>
      txn([{ type: 'delete', key: Buffer.from(key), end: end && Buffer.from(end) }]);
    const attempts = [remove(recordKey), remove('/', '0'), remove('\0', '\0')];
    for (const attempt of attempts) expect((await store.txn(attempt)).succeeded).toBe(true);
    await store.txn({ ...txn([recordPut]), [mayChangeKeyRecords]: true });
    for (const attempt of attempts)
      await expect(store.txn(attempt)).rejects.toThrow(`only ${command} may change`);
    expect((await store.txn(remove('/registry/', '/registry0'))).succeeded).toBe(true);
    expect((await store.range({ key: recordKey })).count).toBe(1);
  });
});
