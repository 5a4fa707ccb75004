// Tests queueing and fairness under heavy load.
import { setMaxListeners } from 'node:events';
import { ConcurrencyLimiter } from '../../../runtime/concurrency/concurrency-limiter.ts';

it('rejects calls beyond 10,000 queued and keeps serving the queue', async () => {
  const end = new AbortController();
  setMaxListeners(0, end.signal);
  const limiter = new ConcurrencyLimiter({ maxActive: 1 });
  await limiter.acquire({ signal: end.signal });
  const waiting = Array.from({ length: 10_000 }, () => limiter.acquire({ signal: end.signal }));
  await expect(limiter.acquire({ signal: end.signal })).rejects.toThrow('too many calls');
  limiter.release();
  await waiting[0];
  end.abort();
  expect(
    (await Promise.allSettled(waiting)).filter(({ status }) => status === 'fulfilled'),
  ).toHaveLength(1);
});

it('serves clients round-robin and rejects the client with the most queued calls', async () => {
  const { signal } = new AbortController();
  setMaxListeners(0, signal);
  const limiter = new ConcurrencyLimiter({ maxActive: 1 });
  await limiter.acquire({ signal });
  const seen: string[] = [];
  const enter = (clientKey: string): Promise<unknown> =>
    limiter.acquire({ signal, key: clientKey }).then(
      () => seen.push(clientKey),
      () => seen.push(`not ${clientKey}`),
    );
  const many = Array.from({ length: 10_000 }, () => enter('x'));
  const few = [enter('y'), enter('y'), enter('z')];
  await Promise.all(many.slice(-3));
  expect(seen).toEqual(['not x', 'not x', 'not x']);
  for (const clientKey of ['', 'x', 'y', 'z', 'x']) limiter.release(clientKey);
  await Promise.all(few);
  expect(seen.slice(3)).toEqual(['x', 'y', 'z', 'x', 'y']);
});

it('admits a client without active calls into spare capacity', async () => {
  const { signal } = new AbortController();
  const limiter = new ConcurrencyLimiter({ maxActive: 2, maxOverflow: 2 });
  const seen: string[] = [];
  const enter = (clientKey: string): Promise<unknown> =>
    limiter.acquire({ signal, key: clientKey }).then(() => seen.push(clientKey));
  await Promise.all(['x', 'x', 'y', 'z'].map(enter));
  const waiting = ['x', 'y', 'a'].map(enter);
  limiter.release('z');
  await waiting[2];
  limiter.release('y');
  await waiting[1];
  expect(seen).toEqual(['x', 'x', 'y', 'z', 'a', 'y']);
  for (const clientKey of ['x', 'a', 'y']) limiter.release(clientKey);
  await waiting[0];
  limiter.release('x');
  limiter.release('x');
  expect(limiter.isEmpty).toBe(true);
});

it('admits a returning client immediately while the limiter is stalled', async () => {
  const { signal } = new AbortController();
  const limiter = new ConcurrencyLimiter({ maxActive: 1, maxOverflow: 1 });
  const enter = async (clientKey: string): Promise<string> => {
    const atOnce = new Promise<string>((resolve) => setImmediate(resolve, 'waits'));
    return Promise.race([limiter.acquire({ signal, key: clientKey }).then(() => 'is in'), atOnce]);
  };
  await limiter.acquire({ signal, key: 'x' });
  await limiter.acquire({ signal, key: 'y' });
  limiter.release('y');
  expect(await enter('y')).toBe('is in');
  limiter.release('y');
  limiter.release('x');
  expect(await enter('x')).toBe('is in');
  expect(await enter('y')).toBe('waits');
});

it('limits queued calls to 256 MiB and rejects the client with the most bytes', async () => {
  const { signal } = new AbortController();
  const limiter = new ConcurrencyLimiter({ maxActive: 1 });
  await limiter.acquire({ signal });
  const mib = 1024 * 1024;
  const outcomes: string[] = [];
  const wait = (clientKey: string, bytes: number): Promise<unknown> =>
    limiter.acquire({ signal, key: clientKey, bytes }).then(
      () => outcomes.push(`${clientKey} is in`),
      (error: unknown) =>
        outcomes.push(
          `${clientKey} ${String(error).includes('too many calls') ? 'is turned away' : ''}`,
        ),
    );
  const much = Array.from({ length: 5 }, () => wait('x', 50 * mib));
  const few = wait('y', 100 * mib);
  await Promise.all(much.slice(-2));
  expect(outcomes).toEqual(['x is turned away', 'x is turned away']);
  limiter.release();
  limiter.release('x');
  await few;
  expect(outcomes.slice(2)).toEqual(['x is in', 'y is in']);
});

it('admits calls whose queue timeout expired without using the slots of other clients', async () => {
  const { signal } = new AbortController();
  setMaxListeners(0, signal);
  const limiter = new ConcurrencyLimiter({ maxActive: 1, maxOverflow: 1 });
  const much = Array.from({ length: 300 }, () =>
    limiter.acquire({ signal, key: 'x', maxWaitMs: 1 }),
  );
  const outcomes = await Promise.allSettled(much);
  expect(outcomes.filter(({ status }) => status === 'fulfilled')).toHaveLength(1 + 256);
  await limiter.acquire({ signal, key: 'y', maxWaitMs: 1 });
  await limiter.acquire({ signal, key: 'z' });
  for (const clientKey of ['y', 'z']) limiter.release(clientKey);
  for (let left = 0; left < 1 + 256; left++) limiter.release('x');
  expect(limiter.isEmpty).toBe(true);
});

it('admits a queued call when stalled, since an active call may depend on it', async () => {
  const { signal } = new AbortController();
  const limiter = new ConcurrencyLimiter({ maxActive: 1 });
  await limiter.acquire({ signal, key: 'x' });
  await limiter.acquire({ signal, key: 'x', maxWaitMs: 60_000 });
  for (let left = 0; left < 2; left++) limiter.release('x');
  expect(limiter.isEmpty).toBe(true);
});
