import { apiServer } from '../../../apiserver/apimachinery/user-info.ts';
import { keepIdentityLease } from '../../../cluster/server/identity-lease.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { TestServer } from '../../support/servers/running-server.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { until } from '../../support/until.ts';

const leases = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', namespace: 'kube-system' };

it('each server renews its own identity Lease, and deletes those that have expired', async () => {
  const running = await TestServer.start();
  onTestFinished(() => running.stop());
  const client = running.server.client(apiServer);
  const logged = [];
  const keep = async (url, clock) => {
    const stop = new AbortController();
    onTestFinished(() => stop.abort());
    const log = (...entry) => logged.push(entry);
    await keepIdentityLease({ client, hostname: 'Host 1.', url, clock, log, signal: stop.signal });
  };
  const list = async () => (await client.list(leases)).items;
  expect(await list()).toEqual([]);

  const clock = new SteppedClock(3_595_000);
  await keep('https://127.0.0.1:1', new SteppedClock(0));
  await keep('https://127.0.0.1:2', clock);
  expect(await list()).toHaveLength(2);

  clock.advance(10_000);
  await until(async () => (await list()).length === 1);
  const [{ metadata, spec }] = await list();
  expect(metadata.name).toMatch(/^apiserver-\w{26}$/);
  expect(metadata.labels).toEqual({
    'apiserver.kubernetes.io/identity': 'kube-apiserver',
    'kubernetes.io/hostname': 'Host-1',
  });
  expect(spec).toEqual({
    holderIdentity: expect.stringContaining(`${metadata.name}_`),
    leaseDurationSeconds: 3600,
    renewTime: '1970-01-01T01:00:05.000000Z',
  });
  expect(logged).toEqual([]);
});
