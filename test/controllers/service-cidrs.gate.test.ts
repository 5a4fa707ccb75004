// Tests the creation and deletion of ServiceCIDRs.
import type { KubeObject } from '../../cluster/index.ts';
import { until, untilGone } from '../support/clients/until-object.ts';
import { start } from '../support/servers/cluster-in-process.ts';

const range = (name: string, ...cidrs: string[]) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'ServiceCIDR',
  metadata: { name },
  spec: { cidrs },
});
const service = (name: string, clusterIP?: string) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { ports: [{ port: 80 }], ...(clusterIP !== undefined && { clusterIP }) },
});
const hasReadyCondition = (status: string, message: string) => (object: KubeObject) => {
  expect(object['status']).toMatchObject({ conditions: [{ type: 'Ready', status, message }] });
  return true;
};
const ready = hasReadyCondition('True', 'Kubernetes Service CIDR is ready');
const finalizers = ['networking.k8s.io/service-cidr-finalizer'];

it('allocates from every ServiceCIDR and blocks its deletion while its IPs are in use', async () => {
  const cluster = await start({ serviceClusterIpRange: ['10.9.0.0/29'] });
  const admin = cluster.client();
  const first = range('kubernetes', '10.9.0.0/29');
  expect((await admin.get(first)).metadata).toMatchObject({ finalizers });
  // The `kubernetes` Service uses one of the six addresses.
  for (const name of ['1', '2', '3', '4', '5']) await admin.create(service(`a${name}`));
  await expect(admin.create(service('b'))).rejects.toThrow('range is full');
  await expect(admin.create(service('b', '10.9.1.1'))).rejects.toThrow(
    'failed to allocate IP 10.9.1.1: the provided network does not match the current range',
  );
  const second = range('second', '10.9.1.0/30');
  await admin.create(second);
  const created = await until(admin, second, ready);
  expect(created.metadata).toMatchObject({ finalizers });
  const { spec } = await admin.create(service('b'));
  expect(spec).toMatchObject({ clusterIP: expect.stringMatching(/^10\.9\.1\.[12]$/) });

  await admin.delete(second);
  await until(
    admin,
    second,
    hasReadyCondition(
      'False',
      'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR',
    ),
  );
  await expect(admin.create(service('c'))).rejects.toThrow('range is full');
  await admin.delete(service('b'));
  await untilGone(admin, second);
});

it('deletes a ServiceCIDR once another one covers its allocated IPs', async () => {
  const cluster = await start();
  const admin = cluster.client();
  const small = range('small', '10.9.1.0/28');
  const large = range('large', '10.9.0.0/16');
  await admin.create(small);
  await until(admin, small, ready);
  await admin.create(service('a', '10.9.1.1'));
  await admin.delete(small);
  await until(admin, small, ({ metadata }) => metadata.deletionTimestamp);
  await admin.create(large);
  await untilGone(admin, small);
  expect(await admin.get(large)).toMatchObject({ metadata: { finalizers } });
});
