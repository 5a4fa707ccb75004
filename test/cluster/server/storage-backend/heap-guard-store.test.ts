import { HeapGuardStore } from '../../../../cluster/server/storage-backend/heap-guard-store.ts';
import { deleteOp, put, putOp, write } from '../../../contracts/operations.ts';
import { openInMemoryStore } from '../../../support/stores/in-memory-store.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

it.each([
  ['full', { create: 'no-space', update: 'ok', delete: 'ok' }],
  ['exhausted', { create: 'no-space', update: 'no-space', delete: 'ok' }],
])('HeapGuardStore with a heap that is %s responds with %j', async (level, expected) => {
  const memory = new Memory();
  const store = new HeapGuardStore(openInMemoryStore(new SteppedClock()), memory);
  await put(store, 'old');
  memory.level = level;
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
