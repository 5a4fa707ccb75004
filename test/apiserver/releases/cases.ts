// Writes that each pin one rule of Kubernetes 1.34 to 1.37. answers.json has the answers of
// kube-apiserver, which record.ts writes.
//
// A case creates `object` at `path`, sends each of `patches` as a merge patch, and reads the field
// `read` of the result. A case with a `schema` is about a custom resource that has it for `spec`.
import { casesOfOtherKinds } from './cases-of-other-kinds.ts';
import { declarativeCases } from './declarative-cases.ts';

const core = '/api/v1/namespaces/default';
const container = (name, fields = {}) => ({ name, image: 'shop:1', ...fields });
const cpu = (amount) => ({ resources: { requests: { cpu: amount } } });
const pod = (spec, rest = {}) => ({
  path: `${core}/pods`,
  object: { spec: { containers: [container('app')], ...spec } },
  ...rest,
});
const withInit = (fields, rest) => pod({ initContainers: [container('init', fields)] }, rest);
const custom = (schema, spec) => ({ schema, object: { spec } });
const strings = (format, ...values) =>
  custom({ type: 'array', items: { type: 'string', format } }, values);
const claim = (devices, read) => ({
  path: '/apis/resource.k8s.io/v1/namespaces/default/resourceclaims',
  object: { spec: { devices } },
  read,
});
const slice = (spec) => ({
  path: '/apis/resource.k8s.io/v1/resourceslices',
  object: {
    spec: { driver: 'gpu.example.com', pool: { name: 'a', resourceSliceCount: 1 }, ...spec },
  },
});

const int32 = { type: 'integer', format: 'int32' };
const restartRule = { action: 'Restart', exitCodes: { operator: 'In', values: [1] } };
const initState = (state) => [
  'status',
  { status: { initContainerStatuses: [{ name: 'init', image: 'shop:1', state }] } },
];
const restartedInit = (policy, podPolicy) =>
  pod(
    { restartPolicy: podPolicy, initContainers: [container('init', { restartPolicy: policy })] },
    { patches: [initState({ terminated: { exitCode: 1 } }), initState({ running: {} })] },
  );
const resizeInit = (fields) => ({
  patches: [['resize', { spec: { initContainers: [container('init', fields)] } }]],
});
const podCertificate = {
  signerName: 'example.com/a',
  keyType: 'ED25519',
  keyPath: 'key',
  userAnnotations: { '': 'a', Plain: 'a', 'a b': 'a', 'Example.com/Valid': 'a' },
};
const gpu = { name: 'gpu', exactly: { deviceClassName: 'gpu' } };

export const cases = {
  ...casesOfOtherKinds,
  ...declarativeCases,
  'an int32 whose maximum is too large': custom({ ...int32, maximum: 4294967295 }, 65000),
  'an int32 whose minimum is too small': custom({ ...int32, minimum: -4294967295 }, 1),
  'an int32 whose multipleOf is too large': custom({ ...int32, multipleOf: 2 ** 32 }, 0),
  'an int32 with the widest bounds': custom(
    { ...int32, minimum: -(2 ** 31), maximum: 2 ** 31 - 1 },
    1,
  ),
  'an int32 that is too large': custom(int32, 3_000_000_000),
  'an int32 whose default is too large': custom({ ...int32, default: 3_000_000_000 }, 1),
  'an int32 with a fraction': custom(int32, 1.5),
  'an integer whose maximum has a fraction': custom({ type: 'integer', maximum: 1.5 }, 1),
  'a float that is too large': custom({ type: 'number', format: 'float' }, 1e300),
  'a double of the same size': custom({ type: 'number', format: 'double' }, 1e300),
  'the format uint32': custom({ type: 'integer', format: 'uint32' }, -1),
  'the format int-or-string': custom(
    { 'x-kubernetes-int-or-string': true, format: 'int-or-string' },
    1,
  ),
  'the format k8s-short-name': custom({ type: 'string', format: 'k8s-short-name' }, 'a.b'),
  'a null where there is an enum': custom(
    { type: 'string', nullable: true, enum: ['a', null] },
    null,
  ),
  'a number for a string with a format': custom({ type: 'string', format: 'ipv4' }, 1),
  'a default in a map that breaks a rule': custom(
    {
      type: 'object',
      maxProperties: 1,
      additionalProperties: {
        type: 'integer',
        default: 0,
        'x-kubernetes-validations': [{ rule: 'self > 0' }],
      },
    },
    {},
  ),
  'strings in the format byte': strings('byte', '', 'YQ==', 'YQ'),
  'strings in the format cidr': strings('cidr', '010.0.0.0/8', '10.0.0.1/8', '10.0.0.0'),
  'strings in the format date-time': strings('date-time', '2020-01-02t03:04:05z', '2020-01-02'),
  'strings in the format duration': strings(
    'duration',
    '1.5h',
    '5 days',
    'P1D',
    '10',
    '1x',
    '2 hrs',
    '',
  ),
  'a rule about a duration in words': custom(
    {
      type: 'string',
      format: 'duration',
      'x-kubernetes-validations': [{ rule: 'self == duration("49h")' }],
    },
    '2 Days 1hr',
  ),
  'strings in the format email': strings(
    'email',
    'A B <a@b.c>',
    '"A, B" <a@b.c>',
    '<a@b>',
    'a b@c',
    'A <a>',
  ),
  'strings in the format hostname': strings(
    'hostname',
    'my-host',
    'a-b',
    'a-',
    'a_b',
    'a.b',
    'my-host.com',
    'a-.com',
    'a.com.',
    '1.2.3.4',
    'é.example',
  ),
  'strings in the format ipv4': strings('ipv4', '01.2.3.4', '::ffff:1.2.3.4', '::1'),
  'strings in the format ipv6': strings('ipv6', '::ffff:1.2.3.4', '1.2.3.4', 'fe80::1%a'),
  'strings in the format mac': strings(
    'mac',
    '00:11:22:33:44:55:66:77',
    '0011.2233.4455',
    '00:11:22:33:44:55:66',
    '00:11-22:33:44:55',
  ),

  'a fileKeyRef with an absolute path': pod({
    volumes: [{ name: 'env', emptyDir: {} }],
    containers: [
      container('app', {
        env: [
          { name: 'A', valueFrom: { fileKeyRef: { volumeName: 'env', path: '/a', key: 'A' } } },
        ],
      }),
    ],
  }),
  'a CSI volume without a driver': pod({ volumes: [{ name: 'data', csi: {} }] }),
  'an address with a leading zero': {
    path: `${core}/services`,
    object: { spec: { ports: [{ port: 80 }], loadBalancerIP: '010.1.0.1' } },
  },
  'an init container that a resize would restart': withInit({
    resizePolicy: [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }],
  }),
  'a resize policy that restarts, in a Pod that never does': pod({
    restartPolicy: 'Never',
    containers: [
      container('app', {
        resizePolicy: [{ resourceName: 'cpu', restartPolicy: 'RestartContainer' }],
      }),
    ],
  }),
  'a sidecar with restart rules': withInit({
    restartPolicy: 'Always',
    restartPolicyRules: [restartRule],
  }),
  'an init container that its own policy restarts': restartedInit('OnFailure', 'Never'),
  'an init container that its own policy does not restart': restartedInit('Never', 'Always'),
  'a resize of an init container': withInit(cpu('100m'), resizeInit(cpu('200m'))),
  'a resize of a sidecar': withInit(
    { restartPolicy: 'Always', ...cpu('100m') },
    resizeInit({ restartPolicy: 'Always', ...cpu('200m') }),
  ),
  'a resize in a Pod with Pod-level resources': pod(
    { ...cpu('500m'), containers: [container('app', cpu('100m'))] },
    { patches: [['resize', { spec: { containers: [container('app', cpu('200m'))] } }]] },
  ),
  'a container with 21 restart rules': pod({
    containers: [
      container('app', { restartPolicy: 'Never', restartPolicyRules: Array(21).fill(restartRule) }),
    ],
  }),
  'a resize that adds a Pod-level claim': pod(
    {},
    { patches: [['resize', { spec: { resources: { claims: [{ name: 'gpu' }] } } }]] },
  ),
  'an empty first address of a Pod': pod(
    {},
    { patches: [['status', { status: { podIPs: [{}] } }]] },
  ),
  'a slash in the generateName of an update': pod(
    {},
    { patches: [['', { metadata: { generateName: 'a/b' } }]] },
  ),
  'invalid keys of userAnnotations': pod({
    volumes: [{ name: 'v', projected: { sources: [{ podCertificate }] } }],
  }),
  'an empty name of a projected trust bundle': pod({
    volumes: [
      { name: 'v', projected: { sources: [{ clusterTrustBundle: { name: '', path: 'a' } }] } },
    ],
  }),
  'an unknown action of a restart rule': pod({
    containers: [
      container('app', {
        restartPolicy: 'Never',
        restartPolicyRules: [{ ...restartRule, action: 'Stop' }],
      }),
    ],
  }),
  'a workloadRef': pod(
    { workloadRef: { name: 'training', podGroup: 'workers' } },
    { read: 'spec.workloadRef' },
  ),

  'empty data in an immutable ConfigMap': {
    path: `${core}/configmaps`,
    object: { immutable: true, binaryData: { logo: 'AAEC' } },
    patches: [['', { data: {} }]],
  },
  'empty binaryData in an immutable ConfigMap': {
    path: `${core}/configmaps`,
    object: { immutable: true, data: { a: 'b' } },
    patches: [['', { binaryData: {} }]],
  },
  'a quota for requests above that for limits': {
    path: `${core}/resourcequotas`,
    object: { spec: { hard: { cpu: '2', 'limits.cpu': '1' }, scopes: ['Terminating'] } },
  },
  'a device request with a toleration': claim(
    { requests: [{ ...gpu, exactly: { ...gpu.exactly, tolerations: [{ operator: 'Exists' }] } }] },
    'spec.devices.requests.0.exactly.tolerations',
  ),
  'a constraint with distinctAttribute': claim({
    requests: [gpu],
    constraints: [{ distinctAttribute: 'example.com/numa' }],
  }),
  'a device with an empty nodeName': slice({
    allNodes: true,
    devices: [{ name: 'a', nodeName: '' }],
  }),
  'a device with an invalid nodeName': slice({
    perDeviceNodeSelection: true,
    devices: [{ name: 'a', nodeName: 'A', allNodes: false }],
  }),
  'empty parameters in the update of a StorageClass': {
    path: '/apis/storage.k8s.io/v1/storageclasses',
    object: { provisioner: 'example.com/disk' },
    patches: [['', { parameters: {} }]],
  },
  'a CSIDriver with preventPodSchedulingIfMissing': {
    path: '/apis/storage.k8s.io/v1/csidrivers',
    object: {
      metadata: { name: 'disk.example.com' },
      spec: { preventPodSchedulingIfMissing: true },
    },
    read: 'spec.preventPodSchedulingIfMissing',
  },
  'a RuntimeClass with an invalid toleration': {
    path: '/apis/node.k8s.io/v1/runtimeclasses',
    object: { handler: 'runc', scheduling: { tolerations: [{ key: 'a', effect: 'Never' }] } },
  },
  'an autoscaler with a negative maxReplicas': {
    path: '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers',
    object: {
      spec: {
        maxReplicas: -1,
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' },
      },
    },
  },
  'a DRA driver name with a capital letter': slice({ driver: 'GPU.example.com', allNodes: true }),
  'a name that is reserved for static admission configuration': {
    path: '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations',
    object: { metadata: { name: 'a.static.k8s.io' } },
  },
};
