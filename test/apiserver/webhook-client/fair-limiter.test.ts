import { expect, it } from '@jest/globals';
import { FairLane, type Sender } from '../../../apiserver/webhook-client/fair-limiter.js';

const from = (address: string, connection = 'a'): Sender => ({
  address,
  connection: address + connection,
});

/** Enqueues the clients and records the order in which they are admitted or rejected. */
function lined(lane: FairLane, senders: readonly Sender[]): string[] {
  const seen: string[] = [];
  for (const sender of senders)
    lane.enter(sender).then(
      () => seen.push(sender.connection),
      () => seen.push(`not ${sender.connection}`),
    );
  return seen;
}
const turn = (): Promise<void> => new Promise(setImmediate);

it('serves addresses, and the connections of each address, round-robin', async () => {
  const lane = new FairLane(1, 100);
  const many = [from('x'), from('x'), from('x'), from('x', 'b'), from('x', 'b'), from('x', 'c')];
  const seen = lined(lane, [from('x'), ...many, from('y')]);
  for (let left = 0; left < 8; left++) {
    await turn();
    lane.leave();
  }
  expect(seen).toEqual(['xa', 'xc', 'ya', 'xb', 'xa', 'xb', 'xa', 'xa']);
  const next = lined(lane, [from('y'), from('y')]);
  await turn();
  expect(next).toEqual(['ya']);
});

it('rejects the newest request of the busiest client when the queue is full', async () => {
  const lane = new FairLane(0, 3);
  const seen = lined(lane, [from('x'), from('x'), from('x', 'b'), from('y'), from('x')]);
  await turn();
  expect(seen).toEqual(['not xa', 'not xa']);
});
