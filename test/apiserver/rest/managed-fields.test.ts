import { crd } from '../../support/objects/objects.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { startCluster } from '../../../cluster/index.ts';
import { ownableFields } from '../../../apiserver/rest/managed-fields.ts';

it('the main endpoint of a kind with an immutable spec owns neither spec nor status', () => {
  const resource = { strategy: { hasImmutableSpec: true } };
  expect(ownableFields({ request: {}, resource })).toEqual({ ignoreFields: ['spec', 'status'] });
});

it('an apply conflicts over the status of a custom resource without that subresource', async () => {
  const definition = crd('widgets', 'Widget');
  delete definition.spec.versions[0].subresources;
  const cluster = await startCluster({ crds: [definition] });
  onTestFinished(() => cluster.stop());
  const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' } };
  const applyAs = (fieldManager) =>
    cluster
      .client()
      .apply({ ...widget, status: { owner: fieldManager } }, { fieldManager, force: false });
  await applyAs('first');
  await expect(applyAs('second')).rejects.toThrow('conflict with "first": .status.owner');
});
