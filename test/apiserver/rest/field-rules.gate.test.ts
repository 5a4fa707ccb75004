// The writes in which users first meet a difference from kube-apiserver, with the responses of
// 1.34. test/differential/fields/ compares every field, but needs the real server.
import { startCluster } from '../../../cluster/index.ts';
import { ApiClient } from '../../support/clients/api-client.ts';
import { until } from '../../support/until.ts';

const servers = {};
beforeAll(async () => {
  for (const kubernetesVersion of ['1.34', '1.36']) {
    const cluster = await startCluster({ kubernetesVersion });
    const api = await ApiClient.fromKubeconfig(cluster.url, cluster.kubeconfigPath);
    servers[kubernetesVersion] = { cluster, api };
  }
});
afterAll(async () => {
  for (const { cluster, api } of Object.values(servers)) {
    api.close();
    await cluster.stop();
  }
});

const core = (plural) => `/api/v1/namespaces/default/${plural}`;
const inGroup = (group, plural) => `/apis/${group}/v1/namespaces/default/${plural}`;
const containers = (fields) => [{ name: 'app', image: 'shop:1', ...fields }];
const podSpec = (fields) => ({ containers: containers(), ...fields });
const labels = { app: 'shop' };
const jobSpec = { template: { spec: podSpec({ restartPolicy: 'Never' }) } };

const pod = (fields) => [core('pods'), { spec: podSpec(fields) }];
const service = (spec) => [core('services'), { spec: { ports: [{ port: 80 }], ...spec } }];
const workload = (plural, spec, fields) => [
  inGroup('apps', plural),
  {
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: podSpec(fields) },
      ...spec,
    },
  },
];
const job = (spec) => [inGroup('batch', 'jobs'), { spec: { ...jobSpec, ...spec } }];
const cronJob = (spec) => [
  inGroup('batch', 'cronjobs'),
  { spec: { schedule: '0 3 * * *', jobTemplate: { spec: jobSpec }, ...spec } },
];
const storageClass = (fields) => [
  '/apis/storage.k8s.io/v1/storageclasses',
  { provisioner: 'example.com/disk', ...fields },
];
const clientConfig = (path, caBundle) => ({
  caBundle,
  service: { namespace: 'shop', name: 'hook', path },
});
const webhook = (...args) => [
  '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations',
  {
    webhooks: [
      {
        name: 'check.example.com',
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
        clientConfig: clientConfig(...args),
      },
    ],
  },
];
const crd = (schema, conversion) => [
  '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
  {
    metadata: { name: 'jars.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { plural: 'jars', kind: 'Jar' },
      conversion,
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object', ...schema } },
        },
      ],
    },
  },
];
const containerPatch = (fields) => ({
  spec: { template: { spec: { containers: containers(fields) } } },
});

/** Creates the object, sends it the patch if there is one, and returns the last response. */
async function write([path, object], { patch, subresource = '', release = '1.34' } = {}) {
  const { api } = servers[release];
  const created = await api.post(path, { metadata: { generateName: 'shop-' }, ...object });
  if (!patch) return created;
  return api.patch(`${path}/${created.json.metadata.name}${subresource}`, 'strategic', patch);
}

const rejectedFields = ({ code, json }) =>
  code < 300 ? [] : json.details.causes.map(({ field }) => field);

it.each([
  ['spec.template.spec.runtimeClassName', workload('deployments', {}, { runtimeClassName: '' })],
  [
    'spec.securityContext.fsGroupChangePolicy',
    pod({ securityContext: { fsGroupChangePolicy: '' } }),
  ],
  ['spec.os', pod({ os: { name: 'Linux' } })],
  [
    'spec.containers[0].volumeMounts.recursiveReadOnly',
    pod({
      volumes: [{ name: 'v' }],
      containers: containers({
        volumeMounts: [{ name: 'v', mountPath: '/v', recursiveReadOnly: 'enabled' }],
      }),
    }),
  ],
  ['spec.timeZone', cronJob({ timeZone: 'IST' })],
  [
    'spec.ports[1].nodePort',
    service({
      type: 'NodePort',
      ports: [
        { name: 'a', port: 81, nodePort: 30051 },
        { name: 'b', port: 54, protocol: 'UDP', nodePort: 30051 },
      ],
    }),
  ],
  ['reclaimPolicy', storageClass({ reclaimPolicy: 'Recycle' })],
  ['webhooks[0].clientConfig.service.path', webhook('/checkPods')],
  ['spec.validation.openAPIV3Schema', crd({ $schema: 'draft-07' })],
])('a create is rejected for %s', async (field, request) => {
  expect(rejectedFields(await write(request))).toEqual([field]);
});

it.each([
  ['spec', pod(), { spec: { affinity: {} } }],
  ['spec', pod({ schedulingGates: [{ name: 'a' }] }), { spec: { affinity: {} } }],
  ['spec.template', job(), containerPatch({ securityContext: {} })],
  [
    'spec.healthCheckNodePort',
    service({ type: 'LoadBalancer', externalTrafficPolicy: 'Local' }),
    { spec: { healthCheckNodePort: 80 } },
  ],
  ['spec.schedule', cronJob(), { spec: { schedule: 'CRON_TZ=UTC 0 3 * * *' } }],
  ['parameters', storageClass({ parameters: {} }), { parameters: {} }],
])('an update is rejected for %s', async (field, request, patch) => {
  expect(rejectedFields(await write(request, { patch }))).toEqual([field]);
});

const owner = { apiVersion: 'example.org/v1', kind: 'Shop', name: 'a', uid: '1' };
const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };

it.each([
  [
    'spec.containers.0.imagePullPolicy',
    'IfNotPresent',
    pod({ containers: containers({ image: 'SHOP_IMAGE' }) }),
    {},
  ],
  ['spec.revisionHistoryLimit', -1, workload('statefulsets', { revisionHistoryLimit: -1 }), {}],
  [
    'metadata.ownerReferences',
    [owner],
    [core('configmaps'), { metadata: { name: 'child', ownerReferences: [owner, owner] } }],
    {},
  ],
  [
    'metadata.finalizers',
    ['cleanup'],
    [inGroup('policy', 'poddisruptionbudgets'), {}],
    { patch: { metadata: { finalizers: ['cleanup'] } } },
  ],
  [
    'status.phase',
    'Pending',
    [core('persistentvolumeclaims'), { spec: claimSpec }],
    { patch: { status: { phase: null } }, subresource: '/status' },
  ],
  [
    'spec.replicas',
    5,
    workload('deployments'),
    { patch: { kind: 'Deployment', spec: { replicas: 5 } }, subresource: '/scale' },
  ],
])('a write stores %s as %j', async (path, value, request, options) => {
  expect((await write(request, options)).json).toHaveProperty(path, value);
});

it.each([
  ['webhooks.0.clientConfig.caBundle', webhook('/a', '')],
  [
    'spec.internalTrafficPolicy',
    service({
      type: 'ExternalName',
      externalName: 'db.example.com',
      internalTrafficPolicy: 'Local',
    }),
  ],
])('a create drops %s', async (path, request) => {
  const { code, json } = await write(request);
  expect(code).toBe(201);
  expect(json).not.toHaveProperty(path);
});

it('a CRD with a placeholder CA bundle is served, but not listed in discovery', async () => {
  const { api } = servers['1.34'];
  const webhook = { conversionReviewVersions: ['v1'], clientConfig: clientConfig('/', 'Cg==') };
  await write(crd({}, { strategy: 'Webhook', webhook }));
  await until(async () => (await api.get('/apis/example.com/v1/jars')).code === 200);
  expect((await api.get('/apis')).text).not.toContain('example.com');
});

it.each([
  [{ distinctAttribute: 'numa' }, ['spec.devices.constraints[0].distinctAttribute']],
  [{ distinctAttribute: 'example.com/numa' }, []],
  [{ distinctAttribute: 'numa', matchAttribute: 'example.com/model' }, []],
])('the constraint %j of a ResourceClaim has errors in %j', async (constraint, fields) => {
  const spec = { devices: { constraints: [constraint] } };
  const response = await write([inGroup('resource.k8s.io', 'resourceclaims'), { spec }]);
  expect(rejectedFields(response)).toEqual(fields);
});

describe('the release decides', () => {
  const inBoth = (request, patch) =>
    Promise.all(['1.34', '1.36'].map((release) => write(request, { patch, release })));

  it('whether a CIDR with host bits is a warning or an error', async () => {
    const spec = { ingress: [{ from: [{ ipBlock: { cidr: '10.1.0.5/16' } }] }] };
    const responses = await inBoth([inGroup('networking.k8s.io', 'networkpolicies'), { spec }]);
    expect(responses.map(rejectedFields)).toEqual([[], ['spec.ingress[0].from[0].ipBlock.cidr']]);
    expect(responses[0].headers.warning).toContain('is ambiguous in this context');
  });

  it('whether the resources of a suspended Job can change', async () => {
    const patch = containerPatch({ resources: { requests: { cpu: '1' } } });
    const responses = await inBoth(job({ suspend: true }), patch);
    expect(responses.map(rejectedFields)).toEqual([['spec.template'], []]);
  });

  it('which fields of a Service are deprecated', async () => {
    const responses = await inBoth(
      service({ trafficDistribution: 'PreferClose', externalIPs: ['10.1.0.9'] }),
    );
    expect(responses.map(({ headers }) => headers.warning)).toEqual([
      undefined,
      expect.stringMatching(/externalIPs is deprecated.*PreferClose/),
    ]);
  });
});
