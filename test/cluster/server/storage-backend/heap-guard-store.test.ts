import { expect, it } from '@jest/globals';
import { HeapGuardStore } from '../../../../cluster/server/storage-backend/heap-guard-store.js';
import { heap } from '../../../../runtime/heap.js';
import { deleteOp, put, putOp, write } from '../../../contracts/operations.js';
import { onTestFinished } from '../../../support/cleanup.js';
import { openInMemoryStore } from '../../../support/stores/in-memory-store.js';
import { SteppedClock } from '../../../support/clocks/stepped-clock.js';

it.each([
  ['full', { create: 'no-space', update: 'ok', delete: 'ok' }],
  ['exhausted', { create: 'no-space', update: 'no-space', delete: 'ok' }],
])('HeapGuardStore with a heap that is %s responds with %j', async (level, expected) => {
  const store = new HeapGuardStore(openInMemoryStore(new SteppedClock()));
  await put(store, 'old');
  onTestFinished(() => void Object.assign(heap, { isFull: false, isExhausted: false }));
  Object.assign(heap, { isFull: true, isExhausted: level === 'exhausted' });
  const outcomeOf = (op) =>
    write(store, op).then(
      () => 'ok',
      ({ code }) => code,
    );
  expect({
    create: await outcomeOf(putOp('new')),
    update: await outcomeOf(putOp('old')),
    delete: await outcomeOf(deleteOp('old')),
  }).toEqual(expected);
});
