// Tests quantities that an earlier version stored differently: it kept precision below one
// thousandth and rounded `0.6Gi` to whole bytes.
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { RestFixture, type TestRequest } from '../../support/rest-fixture.js';
import { storeAsIs } from './store-as-is.js';

let fixture: RestFixture;
beforeAll(async () => {
  fixture = await new RestFixture().open();
});
afterAll(() => fixture.close());

/** The stored form of `0.6Gi`. */
const stored = '644245095';
const merge = { contentType: 'application/merge-patch+json' };
const label = { metadata: { labels: { changed: 'yes' } } };
const podSpecWith = (requests: JsonObject): JsonObject => ({
  containers: [
    {
      name: 'c',
      image: 'i',
      imagePullPolicy: 'Always',
      resources: { requests },
      terminationMessagePath: '/dev/termination-log',
      terminationMessagePolicy: 'File',
    },
  ],
  restartPolicy: 'Always',
  dnsPolicy: 'ClusterFirst',
  schedulerName: 'default-scheduler',
  terminationGracePeriodSeconds: 30,
  securityContext: {},
  enableServiceLinks: true,
});
const claim = (storage: string): JsonObject => ({
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage } },
  volumeMode: 'Filesystem',
});
const set = (storage: string): JsonObject => ({
  serviceName: '',
  podManagementPolicy: 'Parallel',
  selector: { matchLabels: { a: 'b' } },
  template: { metadata: { labels: { a: 'b' } }, spec: podSpecWith({}) },
  volumeClaimTemplates: [
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'v' },
      spec: claim(storage),
      status: { phase: 'Pending' },
    },
  ],
});

it.each<[string, TestRequest, (quantity: string) => JsonObject, JsonObject]>([
  [
    'a Pod',
    { resource: 'pods' },
    (memory) => {
      const cpu = memory === stored ? '333300u' : '0.3333';
      const spec = podSpecWith({ cpu, memory });
      // Another difference in the spec forces a field-by-field comparison.
      return { ...spec, overhead: { cpu }, activeDeadlineSeconds: memory === stored ? 9 : 8 };
    },
    {},
  ],
  [
    'a claim',
    { resource: 'persistentvolumeclaims' },
    (storage) => ({ ...claim(storage), volumeName: 'v', storageClassName: 'c' }),
    { phase: 'Bound', capacity: { storage: '1Gi' } },
  ],
  ['a StatefulSet', { group: 'apps', resource: 'statefulsets' }, set, {}],
])(
  '%s with a legacy quantity can be updated and patched with the original value',
  async (_what, target, specWith, status) => {
    const name = 'rounded';
    await storeAsIs(fixture, target, { spec: specWith(stored), status }, name);
    const patch = { ...target, ...merge, name };
    const changed = await fixture.request('patch', { ...patch, body: label });
    expect(changed.object.metadata.labels).toEqual({ changed: 'yes' });
    const less = { spec: specWith('0.5Gi') };
    expect((await fixture.refusal('patch', { ...patch, body: less })).code).toBe(422);
    const { object } = await fixture.request('patch', {
      ...patch,
      body: { spec: specWith('0.6Gi') },
    });
    expect(JSON.stringify(object['spec'])).toContain('"644245094400m"');
  },
);

it('does not compare a string field as a quantity', async () => {
  const target = { resource: 'configmaps', name: 'fixed' };
  const metadata = { name: target.name };
  await fixture.request('create', {
    ...target,
    body: { metadata, immutable: true, data: { a: '1000u' } },
  });
  const patch = { ...target, ...merge, body: { data: { a: '1m' } } };
  expect((await fixture.refusal('patch', patch)).code).toBe(422);
});
