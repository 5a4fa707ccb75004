// Who waits for a webhook that is busy.
import { setMaxListeners } from 'node:events';
import { expect, it } from '@jest/globals';
import { isTurnedAway, Lane } from '../../../apiserver/webhook-client/concurrency-limiter.js';

it('a line of more than 10,000 takes nobody any more, and goes on', async () => {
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

it('who waits for much lets others go between, and is the one to be refused', async () => {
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

it('who has nothing inside goes beside it while there is room', async () => {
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

it('who comes again while nothing moves need not wait again', async () => {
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

it('what waits holds 256 MiB at most, and who holds most of it is refused', async () => {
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

it("who has waited for too long goes, and takes nobody else's place", async () => {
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

it('whoever is inside may be waiting for the next one: it goes in when nothing moves', async () => {
  const { signal } = new AbortController();
  const lane = new Lane(1);
  await lane.enter(signal, 'x');
  await lane.enter(signal, 'x', { patienceMs: 60_000 });
  for (let left = 0; left < 2; left++) lane.leave('x');
  expect(lane.isEmpty).toBe(true);
});
