import { loopbackIdentity } from '../../../controllers/framework/client.ts';
import { startReconciler } from '../../../controllers/framework/reconcile/start-reconciler.ts';
import { update } from '../../../controllers/framework/reconcile/writes.ts';
import { createControllerApi } from '../../../cluster/server/create-controller-api.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';
import { until } from '../../support/until.ts';

let fixture;
let failures;
beforeEach(async () => {
  fixture = await new RestFixture().open();
  failures = [];
});
afterEach(async () => {
  await fixture.close();
  expect(failures).toEqual([]);
});

function start(reconciler) {
  const { deps, clock, signal } = fixture;
  const report = (error) => failures.push(error);
  return startReconciler(
    { api: createControllerApi(deps), clock, signal, report },
    { kind: 'ConfigMap', identity: loopbackIdentity('test'), ...reconciler },
  );
}

const create = (resource, name) => fixture.create({ resource, body: { metadata: { name } } });

it('startReconciler passes only selected objects, also when a watch asks for others', async () => {
  const names = [];
  await start({
    filter: ({ name }) => name !== 'ignored',
    watches: { Secret: () => ['default/ignored', 'default/selected'] },
    reconcile: ({ metadata }) => {
      names.push(metadata.name);
      return {};
    },
  });
  await create('configmaps', 'ignored');
  await create('configmaps', 'selected');
  await until(() => names.length === 1);
  await create('secrets', 'trigger');
  await until(() => names.length === 2);
  expect(names).toEqual(['selected', 'selected']);
});

it('startReconciler retries without delay after a concurrent write, and keeps both changes', async () => {
  const target = { resource: 'configmaps', name: 'a' };
  await create('configmaps', 'a');
  await start({
    filter: (entry) => entry.read().data?.reconciled === undefined,
    reconcile: async (map) => {
      const body = { data: { concurrent: 'yes' } };
      const contentType = 'application/merge-patch+json';
      await fixture.request('patch', { ...target, body, contentType });
      return { writes: [update({ ...map, data: { ...map.data, reconciled: 'yes' } })] };
    },
  });
  await until(async () => (await fixture.get(target)).data?.reconciled !== undefined);
  expect((await fixture.get(target)).data).toEqual({ concurrent: 'yes', reconciled: 'yes' });
});
