// Tests LimitRanger defaulting and validation. The expected messages come from kube-apiserver.
import { testCluster } from '../../../../cluster/testing/index.ts';
import { limitRanger } from '../../../../apiserver/admission/plugins/limit-ranger.ts';
import { lookupsOf, requestOf, runAdmission } from './admit.ts';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

const range = (limit: object) => ({
  apiVersion: 'v1',
  kind: 'LimitRange',
  metadata: { name: 'limits' },
  spec: { limits: [limit] },
});
const container = (requests?: object, limits?: object) => ({
  name: 'main',
  image: 'nginx',
  resources: { requests, limits },
});
const pod = (...containers: object[]) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'p' },
  spec: { containers },
});
const pvc = (storage: string) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'p' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
});

it('sets default container resources and records them in an annotation', async () => {
  const client = cluster.client();
  const defaults = { default: { cpu: '500m', memory: '1Gi' }, defaultRequest: { cpu: '100m' } };
  await client.create(range({ type: 'Container', ...defaults }));
  const created = await client.create(pod(container({ memory: '1Mi' }, { cpu: '200m' })));
  expect(created).toMatchObject({
    metadata: {
      annotations: {
        'kubernetes.io/limit-ranger': 'LimitRanger plugin set: memory limit for container main',
      },
    },
    spec: {
      containers: [
        {
          resources: {
            requests: { cpu: '200m', memory: '1Mi' },
            limits: { cpu: '200m', memory: '1Gi' },
          },
        },
      ],
    },
  });
});

it('derives pod-level requests from the defaulted container resources', async () => {
  const client = cluster.client();
  await client.create(range({ type: 'Container', default: { memory: '1Gi' } }));
  const one = pod(container());
  const created = await client.create({
    ...one,
    spec: { ...one.spec, resources: { limits: { cpu: '1' } } },
  });
  expect(created).toMatchObject({ spec: { resources: { requests: { cpu: '1', memory: '1Gi' } } } });
});

it.each<[object, object, string | undefined]>([
  [
    { type: 'Container', min: { cpu: '100m' } },
    pod(container({ cpu: '50m' })),
    'minimum cpu usage per Container is 100m, but request is 50m',
  ],
  [
    { type: 'Container', max: { cpu: '1' } },
    pod(container({ cpu: '1' }, { cpu: '2' })),
    'maximum cpu usage per Container is 1, but limit is 2',
  ],
  [
    { type: 'Container', maxLimitRequestRatio: { memory: '2' } },
    pod(container({ memory: '1Gi' }, { memory: '3Gi' })),
    'memory max limit to request ratio per Container is 2, but provided ratio is 3.000000',
  ],
  [
    { type: 'Pod', max: { memory: '1Gi' } },
    pod(container({}, { memory: '1Gi' }), { ...container({}, { memory: '1Gi' }), name: 'other' }),
    'maximum memory usage per Pod is 1Gi, but limit is 2Gi',
  ],
  [{ type: 'Pod', max: { memory: '1Gi' } }, pod(container({}, { memory: '1Gi' })), undefined],
  [
    { type: 'PersistentVolumeClaim', min: { storage: '1Gi' } },
    pvc('1Mi'),
    'minimum storage usage per PersistentVolumeClaim is 1Gi, but request is 1Mi',
  ],
  // A PVC has no limits, so the ratio does not apply.
  [
    {
      type: 'PersistentVolumeClaim',
      min: { storage: '1Gi' },
      maxLimitRequestRatio: { storage: '2' },
    },
    pvc('1Gi'),
    undefined,
  ],
  [
    { type: 'Pod', max: { memory: '1Gi' } },
    pod(container({}, { memory: '1G' }), { ...container({}, { memory: '1Gi' }), name: 'other' }),
    'maximum memory usage per Pod is 1Gi, but limit is 2073741824',
  ],
])('enforces the limit %j', async (limit, object, expectedError) => {
  const client = cluster.client();
  await client.create(range(limit));
  const created = client.create(object);
  if (expectedError === undefined) expect(await created).toMatchObject(object);
  else
    await expect(created).rejects.toMatchObject({
      code: 403,
      message: expect.stringMatching(new RegExp(`^\\w+ "p" is forbidden: ${expectedError}$`)),
    });
});

describe('the defaults of a LimitRange', () => {
  const limits = [
    { type: 'Container', defaultRequest: { memory: '1', cpu: '1' } },
    { type: 'Pod', default: { cpu: '9' } },
  ];
  const openWith = (count) =>
    limitRanger(
      lookupsOf(
        Object.fromEntries(
          Array.from({ length: count }, (_, index) => [
            `limitranges/shop/${index}`,
            { spec: { limits } },
          ]),
        ),
      ).listObjects,
    );

  it('are listed by container, and only if one was applied', async () => {
    const spec = {
      containers: [{ name: 'a' }],
      initContainers: [{ name: 'b', resources: { requests: { cpu: '2' } } }],
    };
    const create = () => runAdmission(openWith(1), 'CREATE pods', { object: { spec } });
    const { object, inputs } = await create();
    expect(object.metadata.annotations).toEqual({
      'kubernetes.io/limit-ranger':
        'LimitRanger plugin set: cpu, memory request for container a; memory request for init container b',
    });
    expect(spec.initContainers[0].resources).toEqual({ requests: { cpu: '2', memory: '1' } });
    expect(inputs).toEqual(['limitranges/shop/']);
    expect((await create()).object.metadata).toEqual({});
  });

  it.each([
    [5, false],
    [6, true],
  ])('for 99 containers and %i ranges, yield to the event loop: %s', async (count, yields) => {
    const object = { spec: { containers: Array.from({ length: 99 }, () => ({})) } };
    const pending = openWith(count).mutate(requestOf('CREATE pods', { object }));
    expect(pending instanceof Promise).toBe(yields);
    await pending;
  });
});
