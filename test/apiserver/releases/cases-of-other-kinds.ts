// The cases of cases.ts that generated writes found, mostly about devices and mutating policies.

const dra = '/apis/resource.k8s.io/v1';
const claims = `${dra}/namespaces/default/resourceclaims`;
const policies = '/apis/admissionregistration.k8s.io/v1';
const core = '/api/v1/namespaces/default';
const apps = '/apis/apps/v1/namespaces/default';

export const gpu = { name: 'gpu', exactly: { deviceClassName: 'gpu' } };
export const claim = (devices, patches = []) => ({
  path: claims,
  object: { spec: { devices: { requests: [gpu], ...devices } } },
  patches,
});
export const allocated = (result) => {
  const results = [{ request: 'gpu', driver: 'a.example.com', pool: 'a', device: 'a', ...result }];
  return ['status', { status: { allocation: { devices: { results } } } }];
};
export const slice = (devices, read?) => ({
  path: `${dra}/resourceslices`,
  object: {
    spec: {
      driver: 'gpu.example.com',
      pool: { name: 'a', resourceSliceCount: 1 },
      allNodes: true,
      devices,
    },
  },
  read,
});
const sharedDevice = (requestPolicy) =>
  slice([
    {
      name: 'a',
      allowMultipleAllocations: true,
      capacity: { cores: { value: '8', requestPolicy } },
    },
  ]);

const rule = { apiGroups: ['none.example.com'], apiVersions: ['v1'], resources: ['things'] };
const deletions = { resourceRules: [{ ...rule, operations: ['DELETE'] }] };
const mutation = { patchType: 'JSONPatch', jsonPatch: { expression: '[JSONPatch{op: "test"}]' } };
const mutatingPolicy = (spec) => ({
  path: `${policies}/mutatingadmissionpolicies`,
  object: {
    spec: {
      matchConstraints: { resourceRules: [{ ...rule, operations: ['CREATE'] }] },
      mutations: [mutation],
      reinvocationPolicy: 'Never',
      ...spec,
    },
  },
});

const podSpec = { containers: [{ name: 'app', image: 'shop:1' }] };
const template = { metadata: { labels: { app: 'a' } }, spec: podSpec };
const workload = (plural, spec, rest) => ({
  path: `${apps}/${plural}`,
  object: { spec: { selector: { matchLabels: { app: 'a' } }, template, ...spec } },
  ...rest,
});
const invalidPrefix = { patches: [['', { metadata: { generateName: 'Bad_' } }]] };

export const casesOfOtherKinds = {
  'a device taint without timeAdded': slice(
    [{ name: 'a', taints: [{ key: 'a', effect: 'NoSchedule' }] }],
    'spec.devices.0.taints',
  ),
  'two devices with one name': slice([{ name: 'a' }, { name: 'a' }]),
  'an invalid name of a device attribute': slice([{ name: 'a', attributes: { 'a/': { int: 1 } } }]),
  'an empty list of counters beside devices': {
    ...slice([{ name: 'a' }]),
    patches: [['', { spec: { sharedCounters: [] } }]],
  },
  'a default below the range of a capacity': sharedDevice({
    default: '1',
    validRange: { min: '2' },
  }),
  'a fractional step of a capacity': sharedDevice({
    default: '1200m',
    validRange: { min: '1', step: '500m' },
  }),
  'two device requests with one name': claim({ requests: [gpu, gpu] }),
  'a device request with 17 tolerations': claim({
    requests: [
      { ...gpu, exactly: { ...gpu.exactly, tolerations: Array(17).fill({ operator: 'Exists' }) } },
    ],
  }),
  'an attribute without a domain': claim({ constraints: [{ matchAttribute: 'numa' }] }),
  'an invalid distinctAttribute beside matchAttribute': claim({
    constraints: [{ matchAttribute: 'example.com/numa', distinctAttribute: 'numa' }],
  }),
  'opaque parameters of more than 10 KiB': claim({
    config: [{ opaque: { driver: 'gpu.example.com', parameters: { a: 'a'.repeat(10_240) } } }],
  }),
  'an invalid toleration in an allocation': claim({}, [
    allocated({ tolerations: [{ operator: 'Exists', value: 'a' }] }),
  ]),
  'a mutating policy without reinvocationPolicy': mutatingPolicy({ reinvocationPolicy: undefined }),
  'a mutating policy for deletions': mutatingPolicy({ matchConstraints: deletions }),
  'a mutation with the expression of another type': mutatingPolicy({
    mutations: [{ ...mutation, patchType: 'ApplyConfiguration' }],
  }),
  'the binding of a mutating policy to deletions': {
    path: `${policies}/mutatingadmissionpolicybindings`,
    object: { spec: { policyName: 'none', matchResources: deletions } },
  },
  'a wrong type in an embedded struct': {
    path: `${core}/pods`,
    object: { spec: { ...podSpec, volumes: [{ name: 'a', configMap: { name: 7 } }] } },
  },
  'a Pod that is created with a QoS class': {
    path: `${core}/pods`,
    object: { spec: podSpec, status: { qosClass: 'Guaranteed' } },
    read: 'status.qosClass',
  },
  'a resize that adds empty pod-level resources': {
    path: `${core}/pods`,
    object: { spec: podSpec },
    patches: [['resize', { spec: { resources: {} } }]],
  },
  'a resize that adds a pod-level limit': {
    path: `${core}/pods`,
    object: { spec: { ...podSpec, resources: { limits: { cpu: '2' }, requests: { cpu: '1' } } } },
    patches: [['resize', { spec: { resources: { limits: { memory: '1Gi' } } } }]],
    read: 'spec.resources.requests.memory',
  },
  'a resize of a static Pod': {
    path: `${core}/pods`,
    object: {
      metadata: {
        name: 'a-resize-of-a-static-pod',
        annotations: { 'kubernetes.io/config.mirror': 'a' },
      },
      spec: { ...podSpec, nodeName: 'a', resources: { limits: { cpu: '2' } } },
    },
    patches: [['resize', { spec: { resources: { limits: { cpu: '3' } } } }]],
  },
  'a slash in the name of a ServiceAccount': {
    path: `${core}/pods`,
    object: { spec: { ...podSpec, serviceAccountName: 'a/b' } },
  },
  'an owner reference without a UID': {
    path: `${core}/configmaps`,
    object: {
      metadata: { name: 'owned', ownerReferences: [{ apiVersion: 'a/b/c', kind: 'A', name: 'a' }] },
    },
  },
  'an invalid label on a Scale': workload(
    'deployments',
    {},
    {
      patches: [['scale', { metadata: { labels: { 'a/b/c': 'a' } } }]],
    },
  ),
  'a new serviceName of a StatefulSet': workload(
    'statefulsets',
    {},
    {
      patches: [['', { spec: { serviceName: 'other' } }]],
    },
  ),
  'the health of a claim template': workload(
    'statefulsets',
    {
      volumeClaimTemplates: [
        {
          metadata: { name: 'data' },
          spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
          status: { healthStatus: { lastTransitionTime: '2020-01-02T03:04:05Z' } },
        },
      ],
    },
    { read: 'spec.volumeClaimTemplates.0.status.healthStatus' },
  ),
  'the declared features of a new Node': {
    path: '/api/v1/nodes',
    object: { status: { declaredFeatures: ['Fast'] } },
    read: 'status.declaredFeatures',
  },
  'the declared features in the status of a Node': {
    path: '/api/v1/nodes',
    object: {},
    patches: [['status', { status: { declaredFeatures: ['Fast'] } }]],
    read: 'status.declaredFeatures',
  },
  'the time of an allocation': {
    ...claim({}, [
      ['status', { status: { allocation: { allocationTimestamp: '2020-01-02T03:04:05Z' } } }],
    ]),
    read: 'status.allocation.allocationTimestamp',
  },
  'the status of a CSINode': {
    path: '/apis/storage.k8s.io/v1/csinodes',
    object: { spec: { drivers: [] } },
    patches: [['status', { metadata: { labels: { app: 'a' } } }]],
    read: 'status',
  },
  'an invalid generateName of a DeviceClass': {
    path: `${dra}/deviceclasses`,
    object: { spec: {} },
    ...invalidPrefix,
  },
  'an invalid generateName of a ClusterTrustBundle': {
    path: '/apis/certificates.k8s.io/v1/clustertrustbundles',
    object: { metadata: { name: 'a', generateName: '*' }, spec: { trustBundle: 'none' } },
  },
  'an invalid generateName of a NetworkPolicy': {
    path: '/apis/networking.k8s.io/v1/namespaces/default/networkpolicies',
    object: { spec: { podSelector: {} } },
    ...invalidPrefix,
  },
  'an invalid generateName of a ReplicationController': {
    path: `${core}/replicationcontrollers`,
    object: { spec: { template } },
    ...invalidPrefix,
  },
  'a webhook for token reviews': {
    path: `${policies}/validatingwebhookconfigurations`,
    object: {
      webhooks: [
        {
          name: 'hook.example.com',
          clientConfig: { service: { namespace: 'a', name: 'a' } },
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
          rules: [
            {
              apiGroups: ['authentication.k8s.io'],
              apiVersions: ['v1'],
              resources: ['tokenreviews'],
              operations: ['CREATE'],
            },
          ],
        },
      ],
    },
  },
};
