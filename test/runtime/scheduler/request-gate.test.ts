import { maxRequestsPerIteration, RequestGate } from '../../../runtime/scheduler/request-gate.ts';

it('spreads 1,000 simultaneous requests over many event-loop iterations, in order', async () => {
  const gate = new RequestGate();
  const connection = {};
  const begun: number[] = [];
  for (let i = 0; i < 1000; i++) gate.enter(connection, 0, () => begun.push(i));
  const perIteration = [begun.length];
  while (begun.length < 1000) {
    const before = begun.length;
    await new Promise(setImmediate);
    perIteration.push(begun.length - before);
  }
  expect(Math.max(...perIteration)).toBe(maxRequestsPerIteration);
  expect(begun).toEqual(Array.from({ length: 1000 }, (_, i) => i));
});

it('does not queue a single request behind 1,000 requests from another connection', async () => {
  const gate = new RequestGate();
  const greedy = {};
  let begun = 0;
  for (let i = 0; i < 1000; i++) gate.enter(greedy, 0, () => begun++);
  const before = await new Promise<number>((resolve) => {
    gate.enter({}, 0, () => {
      resolve(begun);
    });
  });
  expect(before).toBeLessThanOrEqual(maxRequestsPerIteration + 1);
});

it('does not queue a small request behind large requests from other connections', async () => {
  const gate = new RequestGate();
  let begun = 0;
  for (let i = 0; i < 1000; i++) gate.enter({}, 50_000, () => begun++);
  const connection = {};
  const order: string[] = [];
  const enter = (name: string, bytes: number) =>
    new Promise<void>((resolve) => {
      gate.enter(connection, bytes, () => {
        order.push(name);
        resolve();
      });
    });
  const [short, ...others] = [enter('short', 100), enter('long', 50_000), enter('last', 100)];
  await short;
  expect(begun).toBeLessThan(10);
  await Promise.all(others);
  expect(begun).toBe(1000);
  expect(order).toEqual(['short', 'long', 'last']);
});

it('starts fewer requests per iteration when their headers are large', async () => {
  const gate = new RequestGate();
  let begun = 0;
  for (let i = 0; i < 1000; i++) gate.enter({}, 50_000, () => begun++);
  await new Promise(setImmediate);
  expect(begun).toBe(3);
});

it('starts the requests of one event-loop iteration together', async () => {
  const gate = new RequestGate();
  let begun = 0;
  for (let i = 0; i < 10; i++) gate.enter({}, 0, () => begun++);
  expect(begun).toBe(0);
  await new Promise(setImmediate);
  expect(begun).toBe(10);
});
