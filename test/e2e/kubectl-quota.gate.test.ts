// Tests how ResourceQuotas are enforced and displayed with kubectl.
import { KubectlFixture } from './kubectl-fixture.ts';

let fixture: KubectlFixture;
beforeAll(async () => {
  fixture = await KubectlFixture.open();
});
afterAll(() => fixture.close());

it('a ResourceQuota tracks usage, rejects excess objects and appears in describe namespace', async () => {
  const { namespace, ok, fails } = await fixture.namespace();
  await ok`create configmap first`;
  expect(await ok`create quota small --hard=configmaps=2,pods=1`).toContain('created');
  await ok`wait --for=jsonpath={.status.used.configmaps}=1 quota/small --timeout=10s`;
  await ok`create configmap second`;
  expect(await fails`create configmap third`).toBe(
    'error: failed to create configmap: configmaps "third" is forbidden: exceeded quota: small, requested: configmaps=1, used: configmaps=2, limited: configmaps=2\n',
  );
  expect(await ok`get quota small --no-headers`).toMatch(/small\s+configmaps: 2\/2, pods: 0\/1/);
  await ok`delete configmap first`;
  expect(await ok`describe namespace ${namespace}`).toMatch(/configmaps +1 +2\n/);
});
