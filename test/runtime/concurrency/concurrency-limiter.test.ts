import { ConcurrencyLimiter } from '../../../runtime/concurrency/concurrency-limiter.ts';

const from = (address: string, connection = 'a') => ({
  key: address,
  connection: address + connection,
});

/** Enqueues the clients and records the order in which they are admitted or rejected. */
function enqueueAll(limiter: ConcurrencyLimiter, senders: ReturnType<typeof from>[]): string[] {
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
  const limiter = new ConcurrencyLimiter({ maxActive: 1 });
  const many = [from('x'), from('x'), from('x'), from('x', 'b'), from('x', 'b'), from('x', 'c')];
  const seen = enqueueAll(limiter, [from('x'), ...many, from('y')]);
  for (let left = 0; left < 8; left++) {
    await nextTick();
    limiter.release(seen[left]?.[0]);
  }
  expect(seen).toEqual(['xa', 'xc', 'ya', 'xb', 'xa', 'xb', 'xa', 'xa']);
  const next = enqueueAll(limiter, [from('y'), from('y')]);
  await nextTick();
  expect(next).toEqual(['ya']);
});

it('rejects the newest request of the busiest client when the queue is full', async () => {
  const limiter = new ConcurrencyLimiter({ maxActive: 0, maxQueued: 3 });
  const seen = enqueueAll(limiter, [from('x'), from('x'), from('x', 'b'), from('y'), from('x')]);
  await nextTick();
  expect(seen).toEqual(['not xa', 'not xa']);
});

it('rejects at once without a queue, and frees the slot of a task that fails', async () => {
  const limiter = new ConcurrencyLimiter({ maxActive: 1, maxQueued: 0 });
  const failing = limiter.run(() => Promise.reject(new Error('task failed')));
  const rejected = limiter.run(() => Promise.resolve());
  await Promise.all([
    expect(rejected).rejects.toThrow('too many calls are queued'),
    expect(failing).rejects.toThrow('task failed'),
  ]);
  expect(await limiter.run(() => Promise.resolve(1))).toBe(1);
});
