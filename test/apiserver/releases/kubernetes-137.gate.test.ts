// Tests the changes of Kubernetes 1.37, each beside the answer of the default release.
import { TestServer } from '../../support/servers/running-server.ts';
import { allocated, claim } from './cases-of-other-kinds.ts';
import { customRequests, observe } from './observe.ts';

let older: TestServer;
let newer: TestServer;
beforeAll(async () => {
  older = await TestServer.start(['--simulated-nodes=1']);
  newer = await TestServer.start(['--simulated-nodes=1', '--kubernetes-version=1.37']);
});
afterAll(() => Promise.all([older.stop(), newer.stop()]));

/** Returns the results for 1.36 and for 1.37. */
const inBoth = (read) => Promise.all([older, newer].map(({ api }) => read(api)));
const named = (spec, name = 'a') => ({ metadata: { name }, spec });
const podSpec = (spec = {}) => ({ containers: [{ name: 'app', image: 'app' }], ...spec });
const workload = (spec, pod = {}) =>
  named({
    selector: { matchLabels: { app: 'a' } },
    template: { metadata: { labels: { app: 'a' } }, spec: podSpec(pod) },
    ...spec,
  });
const apps = '/apis/apps/v1/namespaces/default';
const pods = '/api/v1/namespaces/default/pods';
const dryRun = '?dryRun=All';
const asTable = { headers: { Accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' } };

it.each([
  '/apis/certificates.k8s.io/v1/clustertrustbundles',
  '/apis/certificates.k8s.io/v1/podcertificaterequests',
  '/apis/resource.k8s.io/v1/devicetaintrules',
  '/apis/storagemigration.k8s.io/v1/storageversionmigrations',
  '/apis/metrics.k8s.io/v1/nodes',
  '/apis/resource.k8s.io/v1/resourceslices?fieldSelector=spec.pool.name=a',
  '/apis/rbac.authorization.k8s.io/v1/clusterroles/system:cluster-trust-bundle-discovery',
  '/apis/rbac.authorization.k8s.io/v1/clusterroles/system:controller:storage-version-migrator-controller',
])('only 1.37 serves %s', async (path) => {
  expect(await inBoth(async (api) => (await api.get(path)).code === 200)).toEqual([false, true]);
});

it('a field behind a new gate is unknown to 1.36, and 1.37 drops it', async () => {
  const pod = named(podSpec({ volumes: [{ name: 'v', emptyDir: { mode: 0o700 } }] }));
  const [before, after] = await inBoth((api) =>
    api.post(`${pods}${dryRun}&fieldValidation=Strict`, pod),
  );
  expect(before.json.message).toContain('unknown field "spec.volumes[0].emptyDir.mode"');
  expect(after.json.spec.volumes[0].emptyDir).toEqual({});
  const isPublished = async (api) =>
    (await api.get('/openapi/v3/api/v1')).text.includes('EvictionResponder');
  expect(await inBoth(isPublished)).toEqual([false, true]);
});

it('1.37 keeps and validates the projections of certificates', async () => {
  const create = async (api, source) => {
    const pod = named(podSpec({ volumes: [{ name: 'v', projected: { sources: [source] } }] }));
    const { json } = await api.post(pods + dryRun, pod);
    return json.message ?? json.spec.volumes[0].projected.sources[0];
  };
  const bundle = { clusterTrustBundle: { name: 'a', path: 'ca' } };
  expect(await inBoth((api) => create(api, bundle))).toEqual([{}, bundle]);
  const podCertificate = { signerName: 'a.io/b', keyType: 'DSA', keyPath: 'k' };
  expect(await inBoth((api) => create(api, { podCertificate }))).toEqual([
    {},
    expect.stringContaining('keyType: Unsupported value: "DSA"'),
  ]);
});

it('only 1.37 accepts the SELinux change policy MountOption', async () => {
  const pod = named(podSpec({ securityContext: { seLinuxChangePolicy: 'MountOption' } }));
  expect(await inBoth(async (api) => (await api.post(pods + dryRun, pod)).code)).toEqual([
    422, 201,
  ]);
});

it('1.37 defaults maxUnavailable and preventPodSchedulingIfMissing', async () => {
  const sets = await inBoth((api) => api.post(`${apps}/statefulsets${dryRun}`, workload({})));
  expect(sets.map(({ json }) => json.spec.updateStrategy.rollingUpdate)).toEqual([
    { partition: 0 },
    { partition: 0, maxUnavailable: 1 },
  ]);
  const drivers = await inBoth((api) => api.post('/apis/storage.k8s.io/v1/csidrivers', named({})));
  expect(drivers.map(({ json }) => json.spec.preventPodSchedulingIfMissing)).toEqual([
    undefined,
    false,
  ]);
});

it('1.37 accepts an autoscaler with minReplicas 0, and gives it a generation', async () => {
  const create = (minReplicas) => async (api) => {
    const target = { type: 'Value', value: '1' };
    const { json } = await api.post(
      `/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers${dryRun}`,
      named({
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'd' },
        minReplicas,
        maxReplicas: 3,
        metrics: [{ type: 'External', external: { metric: { name: 'queue' }, target } }],
      }),
    );
    return json.details?.causes.map(({ message }) => message) ?? json.metadata.generation;
  };
  expect(await inBoth(create(1))).toEqual([undefined, 1]);
  expect(await inBoth(create(0))).toEqual([
    ['Invalid value: 0: must be greater than or equal to 1'],
    1,
  ]);
});

it('1.37 requires the reference of an image volume in a template', async () => {
  const deployment = workload({}, { volumes: [{ name: 'v', image: {} }] });
  const results = await inBoth((api) => api.post(`${apps}/deployments${dryRun}`, deployment));
  expect(results.map(({ json }) => json.details?.causes[0].field)).toEqual([
    undefined,
    'spec.template.spec.volumes[0].image.reference',
  ]);
});

it('the baseline standard of 1.37 allows two more sysctls', async () => {
  const labels = { 'pod-security.kubernetes.io/warn': 'baseline' };
  const sysctls = [{ name: 'net.ipv4.tcp_notsent_lowat', value: '1' }];
  const warnings = await inBoth(async (api) => {
    await api.post('/api/v1/namespaces', { metadata: { name: 'baseline', labels } });
    const path = `/apis/apps/v1/namespaces/baseline/deployments${dryRun}`;
    return (await api.post(path, workload({}, { securityContext: { sysctls } }))).headers.warning;
  });
  expect(warnings).toEqual([expect.stringContaining('forbidden sysctls'), undefined]);
});

it('1.37 prints more columns for a CRD, and warns about a set of objects', async () => {
  const crds = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
  const items = { type: 'object', 'x-kubernetes-map-type': 'atomic' };
  const set = { type: 'array', 'x-kubernetes-list-type': 'set', items };
  const schema = { openAPIV3Schema: { type: 'object', properties: { set } } };
  const spec = {
    group: 'example.com',
    scope: 'Cluster',
    names: { kind: 'Toy', plural: 'toys' },
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  };
  const created = await inBoth((api) => api.post(crds, named(spec, 'toys.example.com')));
  expect(created.map(({ headers }) => headers.warning)).toEqual([
    undefined,
    expect.stringContaining('is not supported by server-side apply'),
  ]);
  const [before, after] = await inBoth(async (api) => (await api.get(crds, asTable)).json.rows[0]);
  expect(before.cells).toHaveLength(2);
  expect(after.cells.slice(0, 3)).toEqual(['toys.example.com', 'Cluster', 'v1(storage)']);
});

it('1.37 completes Pod-level resources from the containers, and keeps them if an update omits them', async () => {
  const containers = [
    { name: 'app', image: 'app', resources: { limits: { cpu: '1', memory: '1Gi' } } },
  ];
  const object = { spec: { containers, resources: { requests: { cpu: '2' } } } };
  const create = async (api) =>
    (await api.post(pods, named(object.spec, 'pod-level'))).json.spec.resources;
  const completed = { cpu: '2', memory: '1Gi' };
  expect(await inBoth(create)).toEqual([
    { requests: { cpu: '2' } },
    { requests: completed, limits: completed },
  ]);
  const omit = (api) => api.patch(`${pods}/pod-level`, 'merge', { spec: { resources: null } });
  const [before, after] = await inBoth(omit);
  expect([before.code, after.json.spec.resources.limits]).toEqual([422, completed]);
});

it('a resize cannot add Pod-level huge pages to a Pod without Pod-level resources', async () => {
  const containers = [{ name: 'app', image: 'app', resources: { requests: { cpu: '1' } } }];
  const resources = { limits: { cpu: '2', 'hugepages-2Mi': '2Mi' } };
  const results = await inBoth((api) =>
    observe(api, 'huge pages', {
      path: pods,
      object: { spec: { containers, schedulerName: 'none' } },
      patches: [['resize', { spec: { resources } }]],
    }),
  );
  for (const lines of results)
    expect(lines).toContain(
      'spec: Forbidden: only cpu and memory resources are mutable at pod-level',
    );
});

it('1.37 ignores empty Pod-level resources for the QoS class', async () => {
  const containers = [{ name: 'app', image: 'app', resources: { requests: { cpu: '1' } } }];
  const create = async (api) =>
    (await api.post(pods + dryRun, named({ containers, resources: {} }))).json.status.qosClass;
  expect(await inBoth(create)).toEqual(['BestEffort', 'Burstable']);
});

/** No scheduler or kubelet touches this Pod. */
const unscheduled = (spec, patches, read) => ({
  path: pods,
  object: { spec: podSpec({ schedulerName: 'none', ...spec }) },
  patches: patches.map((status) => ['status', { status }]),
  read,
});

it('1.37 accepts an unsigned 32-bit user ID in a container status', async () => {
  const user = { linux: { uid: 2 ** 32 - 1, gid: 0 } };
  const testCase = unscheduled({}, [{ containerStatuses: [{ name: 'app', user }] }]);
  expect(await inBoth((api) => observe(api, 'user', testCase))).toEqual([
    [expect.stringContaining('must be between 0 and 2147483647')],
    ['accepted'],
  ]);
});

it.each([
  ['keeps', null, 'accepted with [{"name":"gpu"}]'],
  ['clears', [], 'accepted with the field unset'],
])('1.37 %s the claim statuses of a Pod if an update has %j', async (title, update, expected) => {
  const testCase = unscheduled(
    { resourceClaims: [{ name: 'gpu', resourceClaimName: 'gpu' }] },
    [{ resourceClaimStatuses: [{ name: 'gpu' }] }, { resourceClaimStatuses: update }],
    'status.resourceClaimStatuses',
  );
  expect(await inBoth((api) => observe(api, title, testCase))).toEqual([
    ['accepted with the field unset'],
    [expected],
  ]);
});

it('1.37 rejects a change of an allocation without quoting it', async () => {
  const testCase = claim({}, [allocated({}), allocated({ device: 'b' })]);
  expect(await inBoth((api) => observe(api, 'allocation', testCase))).toEqual([
    [expect.stringMatching(/^status\.allocation: Invalid value: \{.*\}: field is immutable$/)],
    ['status.allocation: Invalid value: null: field cannot be modified once set'],
  ]);
});

it('1.37 gives a CSINode an empty status if an update omits it', async () => {
  const path = '/apis/storage.k8s.io/v1/csinodes';
  const { json } = await newer.api.post(path, named({ drivers: [] }, 'no-status'));
  const updated = await newer.api.put(`${path}/no-status/status`, { ...json, status: null });
  expect(updated.json.status).toEqual({});
});

it('1.37 rejects a Binding to an invalid node name', async () => {
  const bind = async (api) => {
    await api.post(pods, named(podSpec({ schedulerName: 'none' }), 'bound'));
    const binding = { metadata: { name: 'bound' }, target: { name: 'Node_1' } };
    return (await api.post(`${pods}/bound/binding`, binding)).code;
  };
  expect(await inBoth(bind)).toEqual([201, 422]);
});

it('1.37 rejects a name that is reserved for static admission configuration', async () => {
  const path = `/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations${dryRun}`;
  const create = async (api) =>
    (await api.post(path, { metadata: { name: 'a.static.k8s.io' } })).code;
  expect(await inBoth(create)).toEqual([201, 422]);
});

it('in CEL, a set equals a list with a repeated item only before 1.37', async () => {
  const schema = {
    type: 'array',
    items: { type: 'integer' },
    'x-kubernetes-list-type': 'set',
    'x-kubernetes-validations': [{ rule: 'self == [1, 1]' }],
  };
  expect(await inBoth((api) => observe(api, 'set', { schema, object: { spec: [1, 2] } }))).toEqual([
    ['accepted'],
    [expect.stringContaining('failed rule: self == [1, 1]')],
  ]);
});

it('1.37 estimates the cost of a rule with a name of at most 253 characters', async () => {
  const [createCrd] = customRequests('cost.example.com', {
    type: 'object',
    'x-kubernetes-embedded-resource': true,
    'x-kubernetes-preserve-unknown-fields': true,
    'x-kubernetes-validations': [
      { rule: 'self.metadata.name.contains(self.metadata.generateName)' },
    ],
  });
  const [before, after] = await inBoth(createCrd);
  expect(before.json.message).toContain('estimated rule cost exceeds budget');
  expect(after.code).toBe(201);
});

it('a DeviceTaintRule is validated, and its time follows a change of the effect', async () => {
  const { api } = newer;
  const rules = '/apis/resource.k8s.io/v1/devicetaintrules';
  const invalid = await api.post(rules, named({ deviceSelector: { device: 'a.b' } }));
  expect(new Set(invalid.json.details.causes.map(({ field }) => field))).toEqual(
    new Set(['spec.deviceSelector.device', 'spec.taint.key', 'spec.taint.effect']),
  );
  const timeAdded = '2020-01-01T00:00:00Z';
  await api.post(rules, named({ taint: { key: 'a.io/b', effect: 'None', timeAdded } }));
  const change = async (taint) =>
    (await api.patch(`${rules}/a`, 'merge', { spec: { taint } })).json.spec.taint.timeAdded;
  expect(await change({ value: 'v' })).toBe(timeAdded);
  expect(Date.parse(await change({ effect: 'NoExecute' }))).toBeGreaterThan(Date.parse(timeAdded));
  const [row] = (await api.get(rules, asTable)).json.rows;
  expect(row.cells.slice(0, 4)).toEqual(['a', 'a.io/b', 'v', 'NoExecute']);
});

it('the default release publishes no field that a newer one added', async () => {
  const { definitions } = (await older.api.get('/openapi/v2')).json;
  const fields = Object.entries(definitions)
    .filter(([name]) => !/metrics|example/.test(name))
    .flatMap(([, { properties = {} }]) => Object.keys(properties));
  // A higher count means that a new field has no row in apiserver/releases/features.ts.
  expect(fields).toHaveLength(2458);
});

it.each([
  ['node-controller', 'list', 'coordination.k8s.io', 'leases', true],
  ['storage-version-migrator-controller', 'patch', '', 'secrets', true],
  [
    'storage-version-migrator-controller',
    'get',
    'apiextensions.k8s.io',
    'customresourcedefinitions',
    true,
  ],
  ['storage-version-migrator-controller', 'create', '', 'secrets', false],
])(
  'whether %s may %s %s/%s is false in 1.36, and %s in 1.37',
  async (name, verb, group, resource, isAllowed) => {
    const user = `system:serviceaccount:kube-system:${name}`;
    const spec = { user, resourceAttributes: { verb, group, resource } };
    const reviews = await inBoth((api) =>
      api.post('/apis/authorization.k8s.io/v1/subjectaccessreviews', { spec }),
    );
    expect(reviews.map(({ json }) => json.status.allowed)).toEqual([false, isAllowed]);
  },
);
