// Tests the expiry of Events that are no longer updated.
import { expect, it } from '@jest/globals';
import { eventTtlMs, lookEveryMs } from '../../../apiserver/controllers/event-ttl.js';
import { untilGone } from '../../../apiserver/testing/wait-for.js';
import { systemClock } from '../../../runtime/clock.js';
import { start } from '../../support/cluster-in-process.js';

const event = (name: string) => ({
  ...{ apiVersion: 'v1', kind: 'Event', metadata: { name, namespace: 'default' } },
  involvedObject: { kind: 'Pod', name: 'a', namespace: 'default' },
});

it('keeps an Event that was just updated by a server whose clock is ahead', async () => {
  let laterMs = 0;
  const looks: (() => void)[] = [];
  const cluster = await start({
    clock: {
      now: () => systemClock.now() + laterMs,
      monotonic: () => systemClock.monotonic(),
      after: (ms, task) => {
        if (ms !== lookEveryMs) return systemClock.after(ms, task);
        looks.push(task);
        return () => undefined;
      },
    },
  });
  const admin = cluster.client();
  for (const name of ['ahead', 'old']) await admin.create(event(name));
  laterMs = eventTtlMs + 10_000;
  await admin.patch(event('ahead'), { count: 2 });
  laterMs -= 5_000;
  for (const look of looks.splice(0)) look();
  await untilGone(admin, event('old'));
  expect(await admin.get(event('ahead'))).toMatchObject({ count: 2 });
});

it('deletes an Event one hour after its last write, even if lastTimestamp is in the future', async () => {
  let laterMs = 0;
  const now = (): number => systemClock.now() + laterMs;
  const cluster = await start({
    clock: {
      now,
      monotonic: () => systemClock.monotonic(),
      after: (ms, task) => systemClock.after(ms === lookEveryMs ? 20 : ms, task),
    },
  });
  const admin = cluster.client();
  await admin.create({ ...event('old'), lastTimestamp: '2999-01-01T00:00:00Z' });
  await admin.create(event('again'));
  laterMs = eventTtlMs - 60_000;
  await admin.patch(event('again'), { count: 2 });
  await admin.create(event('new'));
  laterMs += 120_000;

  await untilGone(admin, event('old'));
  const { items } = await admin.list({ apiVersion: 'v1', kind: 'Event' });
  expect(items.map(({ metadata }) => metadata.name)).toEqual(['again', 'new']);
});
