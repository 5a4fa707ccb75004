// Tests validation of very large and nested txns. test/contracts/txn-cases.ts covers the general rules.
import type { Op } from '../../../../store/index.ts';
import { checkTxn } from '../../../../store/state/mvcc/txn-validation.ts';
import { deleteOp, putOp, txnOf } from '../../../contracts/operations.ts';

const names = Array.from({ length: 30_000 }, (_, index) => `key-${index}`);

it('checkTxn finds one duplicate key among 60,000 operations nested 300 deep', () => {
  const plain = names.flatMap((name) => [putOp(name), deleteOp(`${name}-old`)]);
  const nest = (ops: Op[], depth: number): Op[] =>
    depth === 0
      ? ops
      : nest([{ type: 'txn', txn: { ...txnOf(ops), failure: [putOp(names[0]!)] } }], depth - 1);
  expect(() => {
    checkTxn(txnOf(nest(plain, 300)));
  }).not.toThrow();
  const twice = [...plain, deleteOp('key-29999', 'key-3')];
  expect(() => {
    checkTxn(txnOf(nest(twice, 300)));
  }).toThrow('duplicate');
});

it.each(['success', 'failure'])(
  'checkTxn subtracts the enclosing operations in the %s branch',
  (branch) => {
    const nested: Op = { type: 'txn', txn: txnOf([putOp('a'), putOp('b')]) };
    const txn = { ...txnOf([]), [branch]: [nested] };
    checkTxn(txn, 3);
    expect(() => {
      checkTxn(txn, 2);
    }).toThrow('too many operations');
  },
);
