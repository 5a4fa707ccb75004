import { expect, it } from '@jest/globals';
import { openMember, recoveryKeyRecordKey } from '../../store/index.js';
import { onTestFinished } from '../support/cleanup.js';

const put = (key) => ({ type: 'put', key, value: Buffer.from('value') });
const txn = (success, failure = []) => ({ compare: [], success, failure });
const recordPut = put(recoveryKeyRecordKey);

it('a client of the store cannot put the recovery key in any branch of a transaction', async () => {
  const member = await openMember({ onFatal: () => undefined });
  onTestFinished(() => member.close());
  const store = member.storeFor();
  const nested = txn([{ type: 'txn', txn: txn([recordPut]) }]);
  for (const attempt of [txn([recordPut]), txn([], [recordPut]), nested])
    await expect(store.txn(attempt)).rejects.toMatchObject({ code: 'permission-denied' });
  expect((await store.txn(txn([put(Buffer.from('/.frontdesk/other'))]))).succeeded).toBe(true);
});
