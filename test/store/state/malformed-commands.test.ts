import { expect, it } from '@jest/globals';
import { memoryBackend } from '../../../store/backend/backend.js';
import { bytes, putOp, txnOf } from '../../contracts/operations.js';
import { apply, command, contents, errorOf, openMachine } from './machines.js';

const comparing = (fields: object) => ({
  type: 'txn',
  txn: txnOf([putOp('b')], [{ key: bytes('a'), result: 'equal', ...fields }]),
});

// The log of an existing data directory can hold these commands, and is replayed at every start.
it.each([
  ['a lease ID that is a number', { type: 'lease-grant', id: 5, ttlSeconds: 10 }],
  ['a lease ID out of range', { type: 'lease-grant', id: 2n ** 63n, ttlSeconds: 10 }],
  ['a compaction at a bigint', { type: 'compact', revision: 2n }],
  ['a value comparison without a value', comparing({ target: 'value' })],
  ['a revision comparison with a bigint', comparing({ target: 'mod', number: 2n })],
])('applying %s gives an error result and changes nothing', async (_, malformed) => {
  const machine = openMachine(memoryBackend());
  apply(machine, command(putOp('a')));
  expect(errorOf(apply(machine, malformed)[0])).toBe('malformed-command');
  expect(contents(machine)).toMatchObject({ revision: 2, count: 1 });
  await machine.close();
});
