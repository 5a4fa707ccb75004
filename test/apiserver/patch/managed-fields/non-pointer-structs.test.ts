// Tests that non-pointer Go structs have no owner. The expected results are those of a real
// kube-apiserver.
import { testCluster } from '../../../../cluster/testing/index.ts';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

it.each<[string, string, object, object]>([
  [
    'networking.k8s.io/v1',
    'NetworkPolicy',
    { podSelector: {}, policyTypes: ['Ingress'] },
    { 'f:policyTypes': {} },
  ],
  [
    'storage.k8s.io/v1',
    'VolumeAttachment',
    { attacher: 'a', nodeName: 'n', source: { persistentVolumeName: 'v' } },
    { 'f:attacher': {}, 'f:nodeName': {}, 'f:source': { 'f:persistentVolumeName': {} } },
  ],
])('%s %s', async (apiVersion, kind, spec, fields) => {
  const created = await cluster
    .client()
    .create({ apiVersion, kind, metadata: { name: 'a' }, spec });
  expect(created.metadata.managedFields?.[0]?.fieldsV1).toEqual({ 'f:spec': fields });
});
