import { expect, it } from '@jest/globals';
import { FairLimiter, type ClientId } from '../../../apiserver/webhook-client/fair-limiter.js';

const from = (address: string, connection = 'a'): ClientId => ({
  address,
  connection: address + connection,
});

/** Enqueues the clients and records the order in which they are admitted or rejected. */
function enqueueAll(limiter: FairLimiter, senders: readonly ClientId[]): string[] {
  const seen: string[] = [];
  for (const sender of senders)
    limiter.acquire(sender).then(
      () => seen.push(sender.connection),
      () => seen.push(`not ${sender.connection}`),
    );
  return seen;
}
const nextTick = (): Promise<void> => new Promise(setImmediate);

it('serves addresses, and the connections of each address, round-robin', async () => {
  const limiter = new FairLimiter(1, 100);
  const many = [from('x'), from('x'), from('x'), from('x', 'b'), from('x', 'b'), from('x', 'c')];
  const seen = enqueueAll(limiter, [from('x'), ...many, from('y')]);
  for (let left = 0; left < 8; left++) {
    await nextTick();
    limiter.release();
  }
  expect(seen).toEqual(['xa', 'xc', 'ya', 'xb', 'xa', 'xb', 'xa', 'xa']);
  const next = enqueueAll(limiter, [from('y'), from('y')]);
  await nextTick();
  expect(next).toEqual(['ya']);
});

it('rejects the newest request of the busiest client when the queue is full', async () => {
  const limiter = new FairLimiter(0, 3);
  const seen = enqueueAll(limiter, [from('x'), from('x'), from('x', 'b'), from('y'), from('x')]);
  await nextTick();
  expect(seen).toEqual(['not xa', 'not xa']);
});
