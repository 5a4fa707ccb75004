// The expected results are those of client-go's tools/record.
import { ControllerEvents } from '../../../client/controller/controller-events.ts';
import { ApiError, kinds } from '../../../client/index.ts';
import { startCluster } from '../../../cluster/index.ts';
import { ManualClock } from '../list-watch/manual-clock.ts';

const object = { ...kinds.ConfigMap, metadata: { name: 'a', namespace: 'default', uid: '1' } };

let cluster, clock, errors, failures, events;
beforeAll(async () => (cluster = await startCluster()));
afterAll(() => cluster.stop());
beforeEach(async () => {
  await cluster.reset();
  [clock, errors, failures] = [new ManualClock(), [], []];
  clock.nowMs = Date.UTC(2026, 0);
  const { create, patch } = cluster.client();
  events = new ControllerEvents('test', {
    client: {
      create: (...args) => (failures.length > 0 ? Promise.reject(failures.pop()) : create(...args)),
      patch,
    },
    clock,
    onError: ({ message }) => errors.push(message),
    signal: new AbortController().signal,
  });
});

const record = (message) => events.record(object, { reason: 'Tested', message });

async function listEvents() {
  await events.flush();
  const { items } = await cluster.client().list(kinds.Event, { fieldSelector: 'reason=Tested' });
  return items.map(({ count, message }) => `${count} ${message}`);
}

async function skipRetryDelays(count) {
  const isRetryDelay = (delayMs) => delayMs <= 10_000;
  for (let skipped = 0; skipped < count; skipped += clock.fire(isRetryDelay).length)
    await new Promise(setImmediate);
}

it('combines similar Events until their reason has had none for ten minutes', async () => {
  for (let i = 1; i <= 11; i++) record(`backup ${i}`);
  clock.nowMs += 600_000;
  record('backup 12');
  clock.nowMs += 600_001;
  record('backup 13');
  expect((await listEvents()).slice(8)).toEqual([
    '1 backup 9',
    '3 (combined from similar events): backup 12',
    '1 backup 13',
  ]);
});

it('counts the repeats over the rate limit in the next write', async () => {
  for (let i = 0; i < 100; i++) record('the same');
  expect(await listEvents()).toEqual(['25 the same']);
  clock.nowMs += 301_000;
  record('the same');
  expect(await listEvents()).toEqual(['101 the same']);
});

it('sends an Event again after an outage', async () => {
  failures = [new Error('connection lost'), new ApiError(503, 'ServiceUnavailable', 'starting')];
  record('once');
  await skipRetryDelays(2);
  expect([await listEvents(), errors]).toEqual([['1 once'], []]);
});

it.each([
  ['12 attempts', Array(12).fill(new Error('failed'))],
  ['a rejection', [new ApiError(403, 'Forbidden', 'failed')]],
])('drops and reports an Event after %s', async (_, planned) => {
  failures = [...planned];
  record('once');
  await skipRetryDelays(planned.length - 1);
  expect([await listEvents(), errors]).toEqual([[], ['cannot record an Event: failed']]);
});

it('doubles the delay between attempts up to ten seconds', async () => {
  failures = Array(5).fill(new Error('failed'));
  record('once');
  for (const limitMs of [1000, 2000, 4000, 8000, 10_000]) {
    await new Promise(setImmediate);
    const [delayMs] = clock.fireBackoffs();
    expect(delayMs).toBeGreaterThanOrEqual(limitMs / 2);
    expect(delayMs).toBeLessThanOrEqual(limitMs);
  }
  expect([await listEvents(), clock.size]).toEqual([['1 once'], 0]);
});

it('rejects an object that was not stored', () => {
  const unsaved = { ...object, metadata: { name: 'a' } };
  expect(() => events.record(unsaved, { reason: 'A', message: 'a' })).toThrow(
    'needs a stored object',
  );
});
