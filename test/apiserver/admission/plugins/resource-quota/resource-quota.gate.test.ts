// Checks that ResourceQuotas are enforced exactly under concurrent writes and that usage is
// released.
import { setImmediate } from 'node:timers/promises';
import type { JsonObject, KubeObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { testCluster } from '../../../../../cluster/testing/index.ts';
import { crd } from '../../../../support/objects/objects.ts';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'all' } };
const container = (requests?: object, limits?: object) => ({
  name: 'main',
  image: 'nginx',
  ...((requests ?? limits) && { resources: { requests, limits } }),
});
const pod = (name: string, spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { containers: [container()], ...spec },
});
const service = (name: string, type: string) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { type, ports: [{ port: 80 }] },
});
const pvc = (name: string, storage: string, storageClassName = '') => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], storageClassName, resources: { requests: { storage } } },
});

type ResourceList = Record<string, string>;
const usedOf = (object: KubeObject): ResourceList | undefined =>
  // Safe because the object is a ResourceQuota.
  (object['status'] as { used?: ResourceList } | undefined)?.used;

/** The timeout is long because continuous writers slow the controller down on a busy machine. */
const timeoutMs = 25_000;

/** Creates the quota and waits until its initial usage is calculated. */
async function limit(hard: ResourceList, spec: object = {}): Promise<void> {
  await cluster.client().create({ ...quota, spec: { hard, ...spec } });
  await cluster.until<KubeObject>(quota, (object) => usedOf(object) !== undefined, timeoutMs);
}

/** Reads the current usage without waiting for the controller. */
const used = async (): Promise<ResourceList | undefined> =>
  usedOf(await cluster.client().get(quota));

const forbidden = (message: string) => expect.objectContaining({ code: 403, message });

it('a quota counts a custom resource only once its CRD is installed', async () => {
  const name = 'count/latecomers.example.com';
  await limit({ pods: '1', [name]: '1' });
  expect(await used()).toEqual({ pods: '0' });
  await cluster.client().create(crd('latecomers', 'Latecomer'));
  await cluster.until(quota, (object) => name in usedOf(object), timeoutMs);
  expect(await used()).toEqual({ pods: '0', [name]: '0' });
});

describe('a quota', () => {
  it('of 10 Pods admits exactly 10 of 64 concurrent creates', async () => {
    await limit({ pods: '10' });
    const client = cluster.client();
    const names = Array.from({ length: 64 }, (_, index) => `p${index}`);
    const results = await Promise.allSettled(names.map((name) => client.create(pod(name))));
    expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(10);
    for (const result of results)
      if (result.status === 'rejected')
        expect(result.reason).toMatchObject({
          code: 403,
          message: expect.stringMatching(
            /^pods "p\d+" is forbidden: exceeded quota: all, requested: pods=1, used: pods=10, limited: pods=10$/,
          ),
        });
    expect(await used()).toEqual({ pods: '10' });
    expect(
      (await client.list({ apiVersion: 'v1', kind: 'Pod', namespace: 'default' })).items,
    ).toHaveLength(10);
  });

  it('calculates correct usage during concurrent creates and deletes', async () => {
    const client = cluster.client();
    for (const name of ['a', 'b', 'c']) await client.create(pod(name));
    const coming = Array.from({ length: 20 }, async (_, index) => {
      await client.create(pod(`p${index}`));
      if (index % 2 === 0) await client.delete(pod(`p${index}`), { gracePeriodSeconds: 0 });
    });
    await Promise.all([limit({ pods: '50', 'count/pods': '50' }), ...coming]);
    expect(await used()).toEqual({ pods: '13', 'count/pods': '13' });
  });

  it.each([1, 12])('can be created and lowered under %d continuous writers', async (writers) => {
    const client = cluster.client();
    const secret = (name: string) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name } });
    // With this many Secrets, calculating the usage takes longer than a write.
    await Promise.all(Array.from({ length: 300 }, (_, at) => client.create(secret(`old-${at}`))));
    const end = new AbortController();
    const busy = Array.from({ length: writers }, async (_, at) => {
      while (!end.signal.aborted) {
        const created = await client.create(secret(`s${at}`)).catch(() => undefined);
        await (created === undefined ? setImmediate() : client.delete(created));
      }
    });
    try {
      await limit({ secrets: '1000' });
      await client.patch(quota, { spec: { hard: { secrets: '300' } } });
      const isLowered = ({ status }: KubeObject) =>
        JSON.stringify(status).includes('"hard":{"secrets":"300"}');
      await cluster.until(quota, isLowered, timeoutMs);
      await expect(client.create(secret('late'))).rejects.toThrow('exceeded quota');
    } finally {
      end.abort();
      await Promise.all(busy);
    }
    expect(await used()).toEqual({ secrets: '300' });
  });

  it('recalculates usage when its limits change', async () => {
    const client = cluster.client();
    await client.create(pod('a', { containers: [container({ cpu: '500m' })] }));
    await limit({ pods: '5' });
    await client.patch(quota, { spec: { hard: { pods: '1', 'requests.cpu': '2' } } });
    await cluster.until<KubeObject>(quota, (it) => usedOf(it)?.['requests.cpu'] === '500m');
    await expect(
      client.create(pod('b', { containers: [container({ cpu: '1' })] })),
    ).rejects.toEqual(
      forbidden(
        'pods "b" is forbidden: exceeded quota: all, requested: pods=1, used: pods=1, limited: pods=1',
      ),
    );
  });

  it('releases usage immediately when an object terminates, is deleted or is garbage-collected', async () => {
    await limit({ pods: '5', 'count/pods': '5', configmaps: '5' });
    // Every namespace gets this ConfigMap, possibly after a short delay.
    await cluster.until({ apiVersion: 'v1', kind: 'ConfigMap', name: 'kube-root-ca.crt' });
    const client = cluster.client();
    const [a, b] = await Promise.all(['a', 'b'].map((name) => client.create(pod(name))));
    await client.change(
      pod('a'),
      (object) => {
        object['status'] = { phase: 'Succeeded' };
      },
      { subresource: 'status' },
    );
    expect(await used()).toMatchObject({ pods: '1', 'count/pods': '2' });
    const ownerReferences = [a, b].map((owner) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      name: owner?.metadata.name ?? '',
      uid: owner?.metadata.uid ?? '',
    }));
    const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'owned' } };
    await client.create({ ...map, metadata: { ...map.metadata, ownerReferences } });
    expect(await used()).toMatchObject({ configmaps: '2' });
    for (const name of ['a', 'b']) await client.delete(pod(name), { gracePeriodSeconds: 0 });
    expect(await used()).toMatchObject({ pods: '0', 'count/pods': '0' });
    await cluster.untilGone(map);
    expect(await used()).toMatchObject({ configmaps: '1' });
  });

  it('rejects an update that would exceed it', async () => {
    await limit({ 'services.nodeports': '1', 'requests.storage': '3Gi' });
    const client = cluster.client();
    await client.create(service('a', 'NodePort'));
    await client.create(service('b', 'ClusterIP'));
    await expect(client.patch(service('b', ''), { spec: { type: 'NodePort' } })).rejects.toEqual(
      forbidden(
        'services "b" is forbidden: exceeded quota: all, requested: services.nodeports=1, used: services.nodeports=1, limited: services.nodeports=1',
      ),
    );
    await client.patch(service('a', ''), { spec: { type: 'ClusterIP' } });
    expect(await used()).toMatchObject({ 'services.nodeports': '0' });
    await client.patch(service('b', ''), { spec: { type: 'NodePort' } });
    expect(await used()).toMatchObject({ 'services.nodeports': '1' });
  });

  it('is enforced but not charged by a dry run', async () => {
    await limit({ pods: '1' });
    const client = cluster.client();
    await client.create(pod('a'), { dryRun: true });
    expect(await used()).toEqual({ pods: '0' });
    await client.create(pod('a'));
    await expect(client.create(pod('b'), { dryRun: true })).rejects.toMatchObject({ code: 403 });
  });

  it('is corrected after a client writes an incorrect status', async () => {
    await limit({ pods: '3' });
    const wrong = (object: KubeObject): void => {
      object['status'] = { hard: { pods: '3' }, used: { pods: '3' } };
    };
    const written = await cluster.client().change(quota, wrong, { subresource: 'status' });
    expect(usedOf(written)).toEqual({ pods: '3' });
    const corrected = await cluster.until<KubeObject>(
      quota,
      (object) => usedOf(object)?.['pods'] !== '3',
    );
    expect(usedOf(corrected)).toEqual({ pods: '0' });
  });

  it('is not recreated when an object that it counted is deleted', async () => {
    await limit({ resourcequotas: '1', pods: '1' });
    const client = cluster.client();
    expect(await used()).toEqual({ resourcequotas: '1', pods: '0' });
    await client.create(pod('a'));
    await client.delete(quota);
    await client.delete(pod('a'), { gracePeriodSeconds: 0 });
    await expect(client.get(quota)).rejects.toMatchObject({ code: 404 });
  });
});

/**
 * Hard limits, additional spec fields, and the objects to create in order, each with the expected
 * error suffix if it is rejected.
 */
type Case = [ResourceList, JsonObject, [object, string?][]];
const cases: readonly Case[] = [
  [
    { cpu: '1', 'limits.memory': '1Gi' },
    {},
    [
      [pod('a'), 'failed quota: all: must specify cpu for: main; limits.memory for: main'],
      [pod('b', { containers: [container({ cpu: '1' }, { memory: '1Gi' })] })],
      [
        pod('c', { containers: [container({ cpu: '10m' }, { memory: '1Mi' })] }),
        'exceeded quota: all, requested: cpu=10m,limits.memory=1Mi, used: cpu=1,limits.memory=1Gi, limited: cpu=1,limits.memory=1Gi',
      ],
    ],
  ],
  [
    { 'requests.example.com/gpu': '1' },
    {},
    [
      [pod('a')],
      [
        pod('b', { containers: [container({}, { 'example.com/gpu': '2' })] }),
        'exceeded quota: all, requested: requests.example.com/gpu=2, used: requests.example.com/gpu=0, limited: requests.example.com/gpu=1',
      ],
    ],
  ],
  [
    { 'gold.storageclass.storage.k8s.io/requests.storage': '2Gi', persistentvolumeclaims: '2' },
    {},
    [
      [pvc('a', '5Gi')],
      [
        pvc('b', '3Gi', 'gold'),
        'exceeded quota: all, requested: gold.storageclass.storage.k8s.io/requests.storage=3Gi, used: gold.storageclass.storage.k8s.io/requests.storage=0, limited: gold.storageclass.storage.k8s.io/requests.storage=2Gi',
      ],
      [pvc('c', '2Gi', 'gold')],
    ],
  ],
  [
    { pods: '0' },
    { scopes: ['Terminating'] },
    [
      [pod('a')],
      [
        pod('b', { activeDeadlineSeconds: 5 }),
        'exceeded quota: all, requested: pods=1, used: pods=0, limited: pods=0',
      ],
    ],
  ],
  [
    { 'count/leases.coordination.k8s.io': '0' },
    {},
    [
      [
        { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name: 'a' } },
        'exceeded quota: all, requested: count/leases.coordination.k8s.io=1, used: count/leases.coordination.k8s.io=0, limited: count/leases.coordination.k8s.io=0',
      ],
    ],
  ],
];

it.each(cases)('enforces the limits %j with spec %j', async (hard, spec, objects) => {
  await limit(hard, spec);
  for (const [object, expectedError] of objects) {
    const created = cluster.client().create(object);
    if (expectedError === undefined) await created;
    else
      await expect(created).rejects.toMatchObject({
        code: 403,
        message: expect.stringMatching(
          new RegExp(`is forbidden: ${expectedError.replace(/[.]/g, '\\.')}$`),
        ),
      });
  }
});
