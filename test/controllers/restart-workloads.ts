// The workloads of restarts.gate.test.ts. `prepare` creates objects and returns the step that the
// controllers must complete. `resources` are disturbed in turn, and `remaining` lists their objects
// at the end, as Kubernetes leaves them.
import { configMap, namespace, pod } from '../support/objects/objects.ts';
import {
  dependentOf,
  held,
  secret,
  serving,
  widget,
  widgetCrd,
} from '../support/objects/owners.ts';
import {
  claim,
  claimTemplate,
  daemonSet,
  deployment,
  job,
  service,
  statefulSet,
} from '../support/objects/workloads.ts';

async function createAndSettle(fixture, object) {
  const created = await fixture.client.create(object);
  await fixture.settle();
  return created;
}

const cascade = (propagationPolicy, remaining) => ({
  name: `a deletion with the policy ${propagationPolicy}`,
  resources: ['configmaps', 'secrets', 'pods'],
  remaining,
  async prepare({ client }) {
    const owner = await client.create(configMap('owner'));
    const child = await client.create(secret('child', dependentOf(owner)));
    await client.create(pod('child', {}, dependentOf(owner)));
    await client.create(pod('grandchild', {}, { ...dependentOf(child), ...held }));
    return () => client.delete(owner, { propagationPolicy });
  },
});

const retiredVersion = (propagationPolicy, remaining) => ({
  name: `a deletion with the policy ${propagationPolicy} after the dependent's version is retired`,
  resources: ['configmaps', 'widgets', 'customresourcedefinitions'],
  remaining: ['CustomResourceDefinition widgets.example.com', ...remaining],
  async prepare(fixture) {
    const { client } = fixture;
    await createAndSettle(fixture, widgetCrd);
    const owner = await client.create(configMap('owner'));
    await createAndSettle(fixture, widget('child', dependentOf(owner)));
    await client.patch(widgetCrd, serving('v2'), { type: 'merge' });
    return () => client.delete(owner, { propagationPolicy });
  },
});

const simulatedDeletion = (object, propagationPolicy, resources, remaining) => ({
  name: `the deletion of a ${object.kind} with the policy ${propagationPolicy}`,
  isSimulated: true,
  resources,
  remaining,
  async prepare({ client }) {
    await client.create(object);
    return () => client.delete(object, { propagationPolicy });
  },
});

export const workloads = [
  cascade('Background', ['Pod grandchild']),
  cascade('Foreground', ['ConfigMap owner', 'Pod grandchild', 'Secret child']),
  cascade('Orphan', ['Pod child', 'Pod grandchild', 'Secret child']),
  retiredVersion('Foreground', []),
  retiredVersion('Orphan', ['Widget child']),
  {
    name: 'the deletion of a namespace',
    resources: ['pods', 'secrets', 'widgets', 'customresourcedefinitions'],
    remaining: ['CustomResourceDefinition widgets.example.com', 'Widget held'],
    async prepare(fixture) {
      const { client } = fixture;
      await client.create(widgetCrd);
      await createAndSettle(fixture, namespace('shop'));
      await client.create(pod('web', {}, { namespace: 'shop' }));
      await client.create(secret('password', { namespace: 'shop' }));
      await client.create(widget('held', { namespace: 'shop', ...held }));
      return () => client.delete(namespace('shop'));
    },
  },
  {
    name: 'the deletion of a CRD whose objects are owners',
    resources: ['secrets', 'widgets', 'customresourcedefinitions'],
    remaining: [],
    async prepare(fixture) {
      const { client } = fixture;
      await createAndSettle(fixture, widgetCrd);
      for (const name of ['a', 'b'])
        await client.create(secret(name, dependentOf(await client.create(widget(name)))));
      return () => client.delete(widgetCrd);
    },
  },
  {
    name: 'the deletion of a CRD whose object has a finalizer',
    resources: ['widgets'],
    remaining: ['Widget held'],
    async prepare(fixture) {
      await createAndSettle(fixture, widgetCrd);
      await fixture.client.create(widget('held', held));
      return () => fixture.client.delete(widgetCrd);
    },
  },
  {
    name: 'the deletion of a Service under a quota',
    resources: ['services', 'resourcequotas'],
    remaining: ['ResourceQuota limits', 'Service kept'],
    async prepare({ client }) {
      const owner = await client.create(configMap('owner'));
      await client.create(service('kept', { type: 'NodePort' }));
      const metadata = { name: 'child', ...dependentOf(owner) };
      await client.create({ ...service('child', { type: 'NodePort' }), metadata });
      await client.create({
        apiVersion: 'v1',
        kind: 'ResourceQuota',
        metadata: { name: 'limits' },
        spec: { hard: { 'services.nodeports': '2' } },
      });
      return () => client.delete(owner);
    },
  },
  {
    name: 'the deletion of a used and an unused claim',
    isSimulated: true,
    resources: ['persistentvolumeclaims', 'persistentvolumes', 'pods'],
    remaining: ['PersistentVolume for used', 'PersistentVolumeClaim used', 'Pod used'],
    async prepare(fixture) {
      const { client } = fixture;
      for (const claimName of ['used', 'unused']) {
        await client.create(claim(claimName));
        const volumes = [{ name: 'data', persistentVolumeClaim: { claimName } }];
        await createAndSettle(fixture, pod(claimName, { volumes }));
      }
      await client.delete(pod('unused'));
      return () => Promise.all([client.delete(claim('used')), client.delete(claim('unused'))]);
    },
  },
  simulatedDeletion(deployment('web'), 'Foreground', ['replicasets', 'pods'], []),
  simulatedDeletion(daemonSet('agent'), 'Orphan', ['pods', 'daemonsets'], ['Pod agent-']),
  simulatedDeletion(job('batch'), 'Orphan', ['pods', 'jobs'], ['Pod batch-']),
  simulatedDeletion(
    statefulSet('db', {
      volumeClaimTemplates: [claimTemplate('data')],
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
    }),
    'Orphan',
    ['pods', 'persistentvolumeclaims'],
    ['PersistentVolumeClaim data-db-0', 'Pod db-0'],
  ),
];
