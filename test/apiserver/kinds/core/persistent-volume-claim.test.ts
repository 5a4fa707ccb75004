// Tests dataSource and dataSourceRef, which are synchronized in a PVC but not in a volume claim
// template, and updates to the storage class of a PVC.
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';
import { storeAsIs } from '../../rest/store-as-is.ts';

let fixture: RestFixture;
beforeAll(async () => {
  fixture = await new RestFixture().open();
});
afterAll(() => fixture.close());

const dataSource = { apiGroup: null, kind: 'PersistentVolumeClaim', name: 'x' };
const claim = {
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
  volumeMode: 'Filesystem',
  dataSource,
};
const sets = { group: 'apps', resource: 'statefulsets' };
const set = (spec: JsonObject): JsonObject => ({
  metadata: { name: 'db' },
  spec: {
    serviceName: 'db',
    selector: { matchLabels: { a: 'b' } },
    template: {
      metadata: { labels: { a: 'b' } },
      spec: { containers: [{ name: 'c', image: 'i' }] },
    },
    volumeClaimTemplates: [{ metadata: { name: 'v' }, spec }],
  },
});

it('copies dataSource to dataSourceRef in a PVC', async () => {
  const body = { metadata: { name: 'c' }, spec: claim };
  const { object } = await fixture.request('create', { resource: 'persistentvolumeclaims', body });
  expect(object['spec']).toEqual({ ...claim, dataSourceRef: dataSource });
});

it('leaves a volumeClaimTemplate as submitted', async () => {
  const { object } = await fixture.request('create', {
    ...sets,
    body: set(claim),
    query: 'dryRun=All',
  });
  expect(object).toHaveProperty('spec.volumeClaimTemplates.0.spec', claim);
});

it('accepts the original manifest for a StatefulSet that was stored with both fields', async () => {
  const { object } = await fixture.request('create', {
    ...sets,
    body: set(claim),
    query: 'dryRun=All',
  });
  const spec = object['spec'] as JsonObject; // Safe because the StatefulSet was created above.
  // Safe because the StatefulSet has one template.
  const [template] = spec['volumeClaimTemplates'] as JsonObject[];
  const volumeClaimTemplates = [{ ...template, spec: { ...claim, dataSourceRef: dataSource } }];
  await storeAsIs(fixture, sets, { spec: { ...spec, volumeClaimTemplates } }, 'db');
  const changed = await fixture.request('update', { ...sets, name: 'db', body: set(claim) });
  expect(changed.object).toHaveProperty('spec.volumeClaimTemplates.0.spec', claim);
  const other = set({ ...claim, dataSource: { ...dataSource, name: 'y' } });
  expect((await fixture.refusal('update', { ...sets, name: 'db', body: other })).code).toBe(422);
});

it('allows setting storageClassName on a PVC if it is unset, but not if it is empty', async () => {
  const claims = { resource: 'persistentvolumeclaims' };
  for (const [name, spec] of [
    ['unsaid', claim],
    ['none', { ...claim, storageClassName: '' }],
  ] as const)
    await fixture.request('create', { ...claims, body: { metadata: { name }, spec } });
  const contentType = 'application/merge-patch+json';
  const body = { spec: { storageClassName: 'x' } };
  await fixture.request('patch', { ...claims, name: 'unsaid', contentType, body });
  const error = await fixture.refusal('patch', { ...claims, name: 'none', contentType, body });
  expect(error.code).toBe(422);
});

it.each<[string | undefined, string | null, string | undefined, number]>([
  ['gold', 'cheap', undefined, 422],
  ['gold', null, undefined, 422],
  [undefined, 'gold', undefined, 422],
  ['gold', 'gold', 'cheap', 422],
  ['', '', 'cheap', 422],
  ['gold', 'gold', 'gold', 200],
  ['gold', null, 'gold', 200],
])(
  'validates a PVC class annotation change from %j to %j with storageClassName %j',
  async (was, is, named, code) => {
    const annotated = (name: string | null | undefined) => ({
      annotations: { 'volume.beta.kubernetes.io/storage-class': name },
    });
    const claims = { resource: 'persistentvolumeclaims' };
    const body = { metadata: { generateName: 'c', ...annotated(was) }, spec: claim };
    const { name = '' } = (await fixture.create({ ...claims, body })).metadata;
    const patch = {
      ...claims,
      name,
      contentType: 'application/merge-patch+json',
      body: { metadata: annotated(is), spec: { storageClassName: named } },
    };
    const response = await (code === 200
      ? fixture.request('patch', patch)
      : fixture.refusal('patch', patch));
    expect(response.code).toBe(code);
  },
);
