// In the Kubernetes storage layout, APIServices and CRDs are stored under the key prefix that a CRD
// of the same name would use for its custom resources.
import { afterAll, beforeAll, beforeEach, expect, it } from '@jest/globals';
import { testCluster } from '../../../apiserver/testing/index.js';

const cluster = testCluster({ storageLayout: 'kubernetes' }, { afterAll, beforeAll, beforeEach });

const makeCrd = (plural: string, group: string, kind: string) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: {
    name: `${plural}.${group}`,
    annotations: { 'api-approved.kubernetes.io': 'https://example.com/approved' },
  },
  spec: {
    group,
    scope: 'Cluster',
    names: { plural, kind },
    versions: [
      {
        name: 'v2',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object' } },
      },
    ],
  },
});
const isEstablished = ({ status }: { status?: { conditions?: { type: string }[] } }): unknown =>
  status?.conditions?.some(({ type }) => type === 'Established');

it.each([
  ['apiservices', 'apiregistration.k8s.io', 'APIService'],
  ['customresourcedefinitions', 'apiextensions.k8s.io', 'CustomResourceDefinition'],
])('a CRD named %s.%s does not share storage with the built-in resource', async (...names) => {
  const admin = cluster.client();
  const [, group, kind] = names;
  const bystander = await admin.create(makeCrd('widgets', 'example.com', 'Widget'));
  await cluster.until(bystander, isEstablished);
  const made = await admin.create(makeCrd(...names));
  await cluster.until(made, isEstablished);
  const builtIn = { apiVersion: `${group}/v1`, kind };
  const before = (await admin.list(builtIn)).items.map(({ metadata }) => metadata.name);
  await admin.create({ apiVersion: `${group}/v2`, kind, metadata: { name: 'other' } });
  await expect(admin.get({ ...builtIn, name: 'other' })).rejects.toThrow('not found');
  await admin.delete(made);
  await cluster.untilGone(made);
  const left = (await admin.list(builtIn)).items.map(({ metadata }) => metadata.name);
  const ownNames = [made.metadata.name, `v2.${group}`];
  expect(left).toEqual(expect.arrayContaining(before.filter((name) => !ownNames.includes(name))));
});
