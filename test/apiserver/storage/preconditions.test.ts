import {
  buildTxn,
  findFailedPreconditions,
  requireUnchanged,
} from '../../../apiserver/storage/preconditions.ts';
import { opFor, openWidgets, prefix } from './widget-storage.ts';

it.each([
  ['key', 'an update', false, { 'a/w': { size: 1 } }],
  ['key', 'a deletion', false, { 'a/w': null }],
  ['key', 'a write of a longer key', true, { 'a/w2': {} }],
  ['prefix', 'an update', false, { 'a/w': { size: 1 } }],
  ['prefix', 'a deletion', true, { 'a/w': null }],
  ['prefix', 'a write of a longer key', false, { 'a/w2': {} }],
  ['prefix', 'a write of the next key', true, { 'a/x': {} }],
])('a condition on a %s holds after %s: %s', async (type, _change, holds, changes) => {
  const { store, write, revision } = await openWidgets({ initial: { 'a/w': { size: 0 } } });
  const preconditions = [requireUnchanged({ [type]: `${prefix}a/w`, revision })];
  await write(changes);
  const { succeeded } = await store.txn(buildTxn(opFor('b/w', {}), 0, preconditions));
  const { failed } = await findFailedPreconditions(store, preconditions);
  expect(succeeded).toBe(holds);
  expect(failed).toHaveLength(holds ? 0 : 1);
});
