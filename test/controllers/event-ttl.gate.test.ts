// Tests the expiry of Events that are no longer updated.
import { eventTtlMs, eventScanIntervalMs } from '../../controllers/event-ttl.ts';
import { untilGone } from '../support/clients/until-object.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { start } from '../support/servers/cluster-in-process.ts';

const event = (name: string) => ({
  apiVersion: 'v1',
  kind: 'Event',
  metadata: { name, namespace: 'default' },
  involvedObject: { kind: 'Pod', name: 'a', namespace: 'default' },
});

it('keeps an Event that was just updated by a server whose clock is ahead', async () => {
  let offsetMs = 0;
  const sweeps: (() => void)[] = [];
  const cluster = await start({
    clock: {
      now: () => systemClock.now() + offsetMs,
      monotonic: () => systemClock.monotonic(),
      after: (ms, task) => {
        if (ms !== eventScanIntervalMs) return systemClock.after(ms, task);
        sweeps.push(task);
        return () => undefined;
      },
    },
  });
  const admin = cluster.client();
  for (const name of ['ahead', 'old']) await admin.create(event(name));
  offsetMs = eventTtlMs + 10_000;
  await admin.patch(event('ahead'), { count: 2 });
  offsetMs -= 5_000;
  for (const sweep of sweeps.splice(0)) sweep();
  await untilGone(admin, event('old'));
  expect(await admin.get(event('ahead'))).toMatchObject({ count: 2 });
});

it('deletes an Event one hour after its last write, even if lastTimestamp is in the future', async () => {
  let offsetMs = 0;
  const now = (): number => systemClock.now() + offsetMs;
  const cluster = await start({
    clock: {
      now,
      monotonic: () => systemClock.monotonic(),
      after: (ms, task) => systemClock.after(ms === eventScanIntervalMs ? 20 : ms, task),
    },
  });
  const admin = cluster.client();
  await admin.create({ ...event('old'), lastTimestamp: '2999-01-01T00:00:00Z' });
  await admin.create(event('again'));
  offsetMs = eventTtlMs - 60_000;
  await admin.patch(event('again'), { count: 2 });
  await admin.create(event('new'));
  offsetMs += 120_000;

  await untilGone(admin, event('old'));
  const { items } = await admin.list({ apiVersion: 'v1', kind: 'Event' });
  expect(items.map(({ metadata }) => metadata.name)).toEqual(['again', 'new']);
});
