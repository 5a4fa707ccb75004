import { mayChangeKeyRecords, openMember, recoveryKeyRecordKey } from '../../store/index.ts';
import { onTestFinished } from '../support/cleanup.ts';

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

it('a client of the store cannot delete a recovery key, alone or in a range', async () => {
  const member = await openMember({ onFatal: () => undefined });
  onTestFinished(() => member.close());
  const store = member.storeFor();
  const remove = (key, end) =>
    txn([{ type: 'delete', key: Buffer.from(key), end: end && Buffer.from(end) }]);
  const attempts = [remove(recoveryKeyRecordKey), remove('/', '0'), remove('\0', '\0')];
  for (const attempt of attempts) expect((await store.txn(attempt)).succeeded).toBe(true);
  await store.txn({ ...txn([recordPut]), [mayChangeKeyRecords]: true });
  for (const attempt of attempts)
    await expect(store.txn(attempt)).rejects.toThrow('only frontdesk snapshot key may change');
  expect((await store.txn(remove('/registry/', '/registry0'))).succeeded).toBe(true);
  expect((await store.range({ key: recoveryKeyRecordKey })).count).toBe(1);
});
