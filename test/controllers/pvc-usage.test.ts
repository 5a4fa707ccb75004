import { apiServer } from '../../apiserver/apimachinery/user-info.ts';
import { Release } from '../../apiserver/releases/release.ts';
import { localClient } from '../../apiserver/rest/local-client.ts';
import { createControllerApi } from '../../cluster/server/create-controller-api.ts';
import { protectionControllers } from '../../controllers/pvc-pv-protection.ts';
import { startControllers } from '../../controllers/registry.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { pod } from '../support/objects/objects.ts';
import { RestFixture } from '../support/servers/rest-fixture.ts';
import { until } from '../support/until.ts';

it.each([
  ['Pending', 'False'],
  ['Running', 'False'],
  ['Succeeded', 'True'],
  ['Failed', 'True'],
])('the claim of a Pod in the phase %s has the condition Unused=%s', async (phase, status) => {
  const release = new Release({ minor: 37 });
  const fixture = await new RestFixture(undefined, undefined, { release }).open();
  onTestFinished(() => fixture.close());
  const client = localClient(fixture.deps, apiServer);
  const createWithStatus = async (object, status) =>
    client.subresource(await client.create(object), 'status').patch({ status });

  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  await createWithStatus(pod('web', { volumes }), { phase });
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  };
  await createWithStatus(claim, { phase: 'Bound' });

  const context = { api: createControllerApi(fixture.deps), signal: fixture.signal };
  await startControllers(context, protectionControllers);
  const readConditions = async () => (await client.get(claim)).status.conditions;
  await until(async () => (await readConditions()) !== undefined);
  expect(await readConditions()).toMatchObject([{ type: 'Unused', status }]);
});
