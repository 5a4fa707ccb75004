// Tests queueing and fairness for calls to a busy webhook.
import { setMaxListeners } from 'node:events';
import { expect, it } from '@jest/globals';
import { isTurnedAway, Lane } from '../../../apiserver/webhook-client/concurrency-limiter.js';

it('rejects calls beyond 10,000 queued and keeps serving the queue', async () => {
  const end = new AbortController();
  setMaxListeners(0, end.signal);
  const lane = new Lane(1);
  await lane.enter(end.signal);
  const waiting = Array.from({ length: 10_000 }, () => lane.enter(end.signal));
  await expect(lane.enter(end.signal)).rejects.toThrow('too many calls');
  lane.leave();
  await waiting[0];
  end.abort();
  expect(
    (await Promise.allSettled(waiting)).filter(({ status }) => status === 'fulfilled'),
  ).toHaveLength(1);
});

it('serves clients round-robin and rejects the client with the most queued calls', async () => {
  const { signal } = new AbortController();
  setMaxListeners(0, signal);
  const lane = new Lane(1);
  await lane.enter(signal);
  const seen: string[] = [];
  const enter = (whom: string): Promise<unknown> =>
    lane.enter(signal, whom).then(
      () => seen.push(whom),
      () => seen.push(`not ${whom}`),
    );
  const many = Array.from({ length: 10_000 }, () => enter('x'));
  const few = [enter('y'), enter('y'), enter('z')];
  await Promise.all(many.slice(-3));
  expect(seen).toEqual(['not x', 'not x', 'not x']);
  for (const whom of ['', 'x', 'y', 'z', 'x']) lane.leave(whom);
  await Promise.all(few);
  expect(seen.slice(3)).toEqual(['x', 'y', 'z', 'x', 'y']);
});

it('admits a client without active calls into spare capacity', async () => {
  const { signal } = new AbortController();
  const lane = new Lane(2, 2);
  const seen: string[] = [];
  const enter = (whom: string): Promise<unknown> =>
    lane.enter(signal, whom).then(() => seen.push(whom));
  await Promise.all(['x', 'x', 'y', 'z'].map(enter));
  const waiting = ['x', 'y', 'a'].map(enter);
  lane.leave('z');
  await waiting[2];
  lane.leave('y');
  await waiting[1];
  expect(seen).toEqual(['x', 'x', 'y', 'z', 'a', 'y']);
  for (const whom of ['x', 'a', 'y']) lane.leave(whom);
  await waiting[0];
  lane.leave('x');
  lane.leave('x');
  expect(lane.isEmpty).toBe(true);
});

it('admits a returning client immediately while the limiter is stalled', async () => {
  const { signal } = new AbortController();
  const lane = new Lane(1, 1);
  const enter = async (whom: string): Promise<string> => {
    const atOnce = new Promise<string>((resolve) => setImmediate(resolve, 'waits'));
    return Promise.race([lane.enter(signal, whom).then(() => 'is in'), atOnce]);
  };
  await lane.enter(signal, 'x');
  await lane.enter(signal, 'y');
  lane.leave('y');
  expect(await enter('y')).toBe('is in');
  lane.leave('y');
  lane.leave('x');
  expect(await enter('x')).toBe('is in');
  expect(await enter('y')).toBe('waits');
});

it('limits queued calls to 256 MiB and rejects the client with the most bytes', async () => {
  const { signal } = new AbortController();
  const lane = new Lane(1);
  await lane.enter(signal);
  const mib = 1024 * 1024;
  const outcomes: string[] = [];
  const wait = (whom: string, bytes: number): Promise<unknown> =>
    lane.enter(signal, whom, { bytes }).then(
      () => outcomes.push(`${whom} is in`),
      (error: unknown) => outcomes.push(`${whom} ${isTurnedAway(error) ? 'is turned away' : ''}`),
    );
  const much = Array.from({ length: 5 }, () => wait('x', 50 * mib));
  const few = wait('y', 100 * mib);
  await Promise.all(much.slice(-2));
  expect(outcomes).toEqual(['x is turned away', 'x is turned away']);
  lane.leave();
  lane.leave('x');
  await few;
  expect(outcomes.slice(2)).toEqual(['x is in', 'y is in']);
});

it('admits calls whose queue timeout expired without using the slots of other clients', async () => {
  const { signal } = new AbortController();
  setMaxListeners(0, signal);
  const lane = new Lane(1, 1);
  const much = Array.from({ length: 300 }, () => lane.enter(signal, 'x', { patienceMs: 1 }));
  const outcomes = await Promise.allSettled(much);
  expect(outcomes.filter(({ status }) => status === 'fulfilled')).toHaveLength(1 + 256);
  await lane.enter(signal, 'y', { patienceMs: 1 });
  await lane.enter(signal, 'z');
  for (const whom of ['y', 'z']) lane.leave(whom);
  for (let left = 0; left < 1 + 256; left++) lane.leave('x');
  expect(lane.isEmpty).toBe(true);
});

it('admits a queued call when stalled, since an active call may depend on it', async () => {
  const { signal } = new AbortController();
  const lane = new Lane(1);
  await lane.enter(signal, 'x');
  await lane.enter(signal, 'x', { patienceMs: 60_000 });
  for (let left = 0; left < 2; left++) lane.leave('x');
  expect(lane.isEmpty).toBe(true);
});
