// Tests the usage of each kind, according to "Resource Quotas" in the Kubernetes documentation.
import { parseLimitedResources } from '../../../../../apiserver/admission/plugins/resource-quota/limited-resources.ts';
import { resourceQuota } from '../../../../../apiserver/admission/plugins/resource-quota/resource-quota.ts';
import { admit, lookupsOf, requestOf, runAdmission } from '../admit.ts';
import { getQuotaEvaluator } from '../../../../../apiserver/admission/plugins/resource-quota/evaluators.ts';

const quotaOf = (name, limit, used = { [name]: '0' }, limited = []) =>
  resourceQuota(
    lookupsOf({ 'resourcequotas/shop/a': { status: { hard: { [name]: String(limit) }, used } } })
      .listObjects,
    limited,
  );

const service = (type, more) => ({
  spec: { type, ports: [{ nodePort: 30_000 }, {}, {}], ...more },
});
const claim = (storage, allocated) => ({
  spec: { storageClassName: 'gold', resources: { requests: { storage } } },
  status: { allocatedResources: { storage: allocated } },
});
const gpus = (count) => ({
  deviceClassName: 'gpu',
  allocationMode: count ? 'ExactCount' : 'All',
  count,
});
const devices = (...requests) => ({ spec: { devices: { requests } } });
const pod = (requests, limits) => ({ spec: { containers: [{ resources: { requests, limits } }] } });
const [claims, gpuQuota] = [
  'resourceclaims.resource.k8s.io',
  'gpu.deviceclass.resource.k8s.io/devices',
];

describe('a quota', () => {
  it.each([
    ...[
      'configmaps',
      'secrets',
      'resourcequotas',
      'replicationcontrollers',
      'services',
      'persistentvolumeclaims',
      'pods',
    ].flatMap((plural) => [
      [plural, 1, plural, {}],
      [`count/${plural}`, 1, plural, {}],
    ]),
    ['services.loadbalancers', 1, 'services', service('LoadBalancer')],
    ['services.nodeports', 3, 'services', service('LoadBalancer')],
    [
      'services.nodeports',
      1,
      'services',
      service('LoadBalancer', { allocateLoadBalancerNodePorts: false }),
    ],
    ['requests.storage', 5, 'persistentvolumeclaims', claim('3', '5')],
    [
      'gold.storageclass.storage.k8s.io/requests.storage',
      5,
      'persistentvolumeclaims',
      claim('4500m', '3'),
    ],
    [`count/${claims}`, 1, claims, {}],
    [gpuQuota, 32, claims, devices({ exactly: gpus() })],
    [gpuQuota, 5, claims, devices({ exactly: gpus(2) }, { firstAvailable: [gpus(3), gpus(1)] })],
    ['limits.ephemeral-storage', 2, 'pods', pod({}, { 'ephemeral-storage': '2' })],
    ['hugepages-2Mi', 2, 'pods', pod({ 'hugepages-2Mi': '2' })],
    ...['memory', 'hugepages-2Mi', 'example.com/gpu', 'deviceclass.resource.kubernetes.io/gpu'].map(
      (name) => [`requests.${name}`, 2, 'pods', pod({ [name]: '2' })],
    ),
    ['cpu', 2, 'pods', { spec: { containers: [{}], resources: { requests: { cpu: '2' } } } }],
  ])('for %s must be at least %i to create %s with %j', async (name, amount, resource, object) => {
    const create = (quota) => admit(quota, `CREATE ${resource}`, { object });
    expect(await create(quotaOf(name, amount))).toBe('admitted');
    expect(await create(quotaOf(name, amount - 1))).toContain(`requested: ${name}=${amount},`);
    expect(await create(quotaOf(name, amount, {}))).toContain('status unknown for quota');
    expect(await create(quotaOf('count/others', 0, {}))).toBe('admitted');
  });

  it.each(['cpu', 'memory'].flatMap((name) => [name, `requests.${name}`, `limits.${name}`]))(
    'for %s makes each container specify it',
    async (name) => {
      const spec = {
        containers: [{ name: 'b' }],
        initContainers: [{ name: 'a' }],
        resources: { limits: {} },
      };
      expect(await admit(quotaOf(name, 1), 'CREATE pods', { object: { spec } })).toContain(
        `must specify ${name} for: a,b`,
      );
    },
  );

  it.each([
    ['services', 'services.loadbalancers', service('NodePort'), service('LoadBalancer')],
    ['persistentvolumeclaims', 'requests.storage', claim('1'), claim('2')],
    ['pods/resize', 'cpu', pod({ cpu: '1' }), pod({ cpu: '2' })],
  ])(
    'that is exceeded stops an update of %s only if it needs more %s',
    async (resource, name, small, large) => {
      const update = (oldObject, object) =>
        admit(quotaOf(name, 1, { [name]: '9' }), `UPDATE ${resource}`, { oldObject, object });
      expect(await update(small, large)).toContain(`requested: ${name}=1,`);
      expect([await update(large, small), await update(large, large)]).toEqual([
        'admitted',
        'admitted',
      ]);
    },
  );

  it('that is exceeded does not stop a status update', async () => {
    const object = pod({ cpu: '2' });
    object.spec.activeDeadlineSeconds = 1;
    const update = (resource) =>
      admit(quotaOf('cpu', 0), `UPDATE ${resource}`, { oldObject: pod({ cpu: '1' }), object });
    expect(await update('pods')).toContain('exceeded quota');
    expect(await update('pods/status')).toBe('admitted');
  });

  it('must cover each limited resource that an object consumes', async () => {
    const limited = [
      { kind: 'services', names: ['other', 'loadbalancers'], scopes: [] },
      { kind: 'pods', names: ['services'], scopes: [] },
    ];
    const create = (name, type) =>
      admit(quotaOf(name, 1, undefined, limited), 'CREATE services', { object: service(type) });
    expect(await create('pods', 'LoadBalancer')).toContain(
      'insufficient quota to consume: services.loadbalancers',
    );
    expect(await create('pods', 'NodePort')).toBe('admitted');
    expect(await create('services.loadbalancers', 'LoadBalancer')).toBe('admitted');
  });
});

it.each([{ kind: 'Other' }, { apiVersion: 'v1' }])(
  'a quota configuration with %j is rejected',
  (changes) => {
    const valid = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'ResourceQuotaConfiguration' };
    expect(() => parseLimitedResources({ ...valid, ...changes })).toThrow(
      'expected a ResourceQuota',
    );
  },
);

const evaluatorOf = (resource) => getQuotaEvaluator(requestOf(`CREATE ${resource}`).resource);
const amounts = { 'example.com/gpu': '1', 'kubernetes.io/other': '1' };

it.each([
  ['jobs.batch', {}, ['count/jobs.batch'], false],
  ['services', service('ClusterIP'), ['count/services', 'services'], true],
  ['services', service('NodePort'), ['count/services', 'services', 'services.nodeports'], true],
  [
    'persistentvolumeclaims',
    { spec: { resources: { requests: { storage: '1' } } } },
    ['count/persistentvolumeclaims', 'persistentvolumeclaims', 'requests.storage'],
    true,
  ],
  ['pods', pod(amounts, amounts), ['count/pods', 'pods', 'requests.example.com/gpu'], true],
  ['pods', { status: { phase: 'Succeeded' } }, ['count/pods'], true],
  [
    claims,
    devices({ exactly: { ...gpus(1), allocationMode: 'Future' } }),
    [`count/${claims}`],
    true,
  ],
])('%s with %j consume exactly %j', (resource, object, names, changesOnUpdate) => {
  const evaluator = evaluatorOf(resource);
  const usage = [...evaluator.usage({ metadata: {}, ...object }, 0)];
  expect(usage.filter(([, { nano }]) => nano > 0n).map(([name]) => name)).toEqual(names);
  expect([evaluator.changesOnUpdate, evaluator.tracks('requests.other')]).toEqual([
    changesOnUpdate,
    false,
  ]);
  expect(evaluatorOf(resource)).toBe(evaluator);
});

it.each([
  ['CREATE pods/eviction', 'pods'],
  ['UPDATE pods', 'pods'],
  ['UPDATE services/status', 'services'],
  ['DELETE services', 'services'],
  ['UPDATE secrets', 'secrets'],
])('%s is not checked against a quota of %s', async (line, name) => {
  expect(
    (await runAdmission(quotaOf(name, 0, {}), line, { object: {}, oldObject: {} })).inputs,
  ).toEqual([]);
});

describe('a quota with several limits', () => {
  const hard = { memory: '0', 'limits.memory': '0' };
  const full = { status: { hard, used: hard } };
  const memory = { memory: '1' };

  it.each([
    [
      { status: { hard } },
      pod(memory, memory),
      'status unknown for quota: a, resources: limits.memory,memory',
    ],
    [full, pod(memory, memory), 'requested: limits.memory=1,memory=1,'],
    [
      full,
      { spec: { containers: [{ name: 'c' }] } },
      'must specify limits.memory for: c; memory for: c',
    ],
    [full, { spec: { containers: [{}], resources: { limits: { cpu: '1' } } } }, 'admitted'],
    [{ ...full, spec: { scopes: ['Terminating'] } }, pod(memory, memory), 'admitted'],
  ])('and %j, for the Pod %j: %s', async (quota, object, expected) => {
    const { listObjects } = lookupsOf({
      'resourcequotas/shop/a': { metadata: { name: 'a' }, ...quota },
    });
    expect(await admit(resourceQuota(listObjects), 'CREATE pods', { object })).toContain(expected);
  });

  it('that appears before the commit is checked when the precondition is renewed', async () => {
    const objects = {};
    const plugin = resourceQuota((...args) => lookupsOf(objects).listObjects(...args));
    const { request, inputs } = await runAdmission(plugin, 'CREATE pods', {
      object: pod(memory, memory),
    });
    expect(inputs).toEqual(['resourcequotas/shop/']);
    expect(request.preconditions).toMatchObject([{ isWithoutQuotas: true, extraOps: [] }]);
    objects['resourcequotas/shop/a'] = full;
    expect(request.preconditions[0].renew).toThrow('exceeded quota');
  });
});

it('a Pod that moves into the scope of a quota is charged in full', async () => {
  const hard = { pods: '1' };
  const { listObjects } = lookupsOf({
    'resourcequotas/shop/a': { spec: { scopes: ['Terminating'] }, status: { hard, used: hard } },
  });
  const fields = {
    oldObject: { kind: 'Pod' },
    object: { kind: 'Pod', spec: { activeDeadlineSeconds: 1 } },
  };
  expect(await admit(resourceQuota(listObjects), 'UPDATE pods', fields)).toContain(
    'requested: pods=1',
  );
});

it('the count of a custom resource has one name, and no update changes it', () => {
  const { usage, changesOnUpdate } = evaluatorOf('widgets.example.com');
  expect([[...usage().keys()], changesOnUpdate]).toEqual([['count/widgets.example.com'], false]);
});
