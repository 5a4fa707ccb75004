import { onlyUpdates } from '../../../store/state/only-updates.ts';
import { put, putOp, txnOf } from '../../contracts/operations.ts';
import { openInMemoryStore } from '../../support/stores/in-memory-store.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

it.each([
  [true, 'a value that grows by 1,024 bytes', txnOf([putOp('old', 'x'.repeat(1_025))])],
  [false, 'a value that grows by 1,025 bytes', txnOf([putOp('old', 'x'.repeat(1_026))])],
  [false, 'a new key after an update', txnOf([putOp('old'), putOp('new')])],
  [false, 'a new key in the failure branch', { ...txnOf([]), failure: [putOp('new')] }],
  [
    false,
    'a new key in a nested transaction',
    txnOf([{ type: 'txn', txn: txnOf([putOp('new')]) }]),
  ],
])('onlyUpdates is %s for %s', async (expected, _case, txn) => {
  const store = openInMemoryStore(new SteppedClock());
  await put(store, 'old', 'x');
  expect(await onlyUpdates(txn, store)).toBe(expected);
});
