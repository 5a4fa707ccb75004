// The valid objects that the cases change, and what each type and field needs to be valid.

export const time = '2020-01-02T03:04:05Z';
export const microTime = '2020-01-02T03:04:05.000006Z';
export const uid = '11111111-1111-1111-1111-111111111111';
const encodedRequest = `MIGNMEECAQAwDjEMMAoGA1UEAwwDd2ViMCowBQYDK2VwAyEAv0QYT+U7HUO5l1vv
pahGIZKvwV7eFalrqwRJ2/5VtF6gADAFBgMrZXADQQBZzdgHTMVFZDS3RlGDO6eR
erLV9QPU1oEtp8j+O2fbXmhS2Up8rpDo5WuzfmlZ0o7d8RLZ2xMrU3Ys/d6kv/AD`;
const certificateRequest = btoa(`-----BEGIN CERTIFICATE REQUEST-----
${encodedRequest}
-----END CERTIFICATE REQUEST-----
`);
const trustBundle = `-----BEGIN CERTIFICATE-----
MIIBHzCB0qADAgECAgEBMAUGAytlcDAOMQwwCgYDVQQDDAN3ZWIwIBcNMjcwMTEw
MDcyMzEwWhgPMjEyNjEyMTcwNzIzMTBaMA4xDDAKBgNVBAMMA3dlYjAqMAUGAytl
cAMhAIb50NuGPMSwYgRP9HDOKrRmI6aI5oyK6VrdPvap1Hfco1MwUTAdBgNVHQ4E
FgQUGLWeBaKF+fYkfb/KUM+IiQc/y28wHwYDVR0jBBgwFoAUGLWeBaKF+fYkfb/K
UM+IiQc/y28wDwYDVR0TAQH/BAUwAwEB/zAFBgMrZXADQQDuLC+Wec7o9JJpw5DB
KrmXTWWk28wpQwLt21RI3dQEhLTID+j/JFsiqZYYFSYEIzu6wGzikinURp2vE52P
txMH
-----END CERTIFICATE-----
`;
const labels = { app: 'web' };
const selector = { matchLabels: labels };
export const podSpec = { containers: [{ name: 'web', image: 'web:1' }] };
const template = { metadata: { labels }, spec: podSpec };
const jobSpec = { template: { spec: { ...podSpec, restartPolicy: 'Never' } } };
const ports = [{ name: 'http', port: 80 }];
const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const volumeSpec = {
  accessModes: ['ReadWriteOnce'],
  capacity: { storage: '1Gi' },
  csi: { driver: 'csi.example.com', volumeHandle: 'web' },
};
const nodeTerm = { matchExpressions: [{ key: 'zone', operator: 'In', values: ['a'] }] };
const nodeSelector = { nodeSelectorTerms: [nodeTerm] };
const rule = {
  apiGroups: ['none.example.com'],
  apiVersions: ['v1'],
  operations: ['CREATE'],
  resources: ['things'],
};
const clientConfig = { service: { namespace: 'web', name: 'web' } };
const webhooks = [
  { name: 'hook.example.com', clientConfig, sideEffects: 'None', admissionReviewVersions: ['v1'] },
];
const rules = [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }];
const roleBinding = {
  roleRef: { kind: 'ClusterRole', name: 'none' },
  subjects: [{ kind: 'ServiceAccount', name: 'web', namespace: 'web' }],
};
const scaler = {
  scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
  maxReplicas: 5,
};
const devices = { requests: [{ name: 'web', exactly: { deviceClassName: 'web' } }] };
const device = { driver: 'gpu.example.com', pool: 'web', device: 'web' };
const allocation = { devices: { results: [{ request: 'web', ...device }] } };
const pool = { name: 'web', generation: 1, resourceSliceCount: 1 };
const counters = { memory: { value: '1Gi' } };
const taint = { key: 'web', effect: 'NoSchedule' };
const mutation = { patchType: 'JSONPatch', jsonPatch: { expression: '[JSONPatch{op: "test"}]' } };
const backend = { service: { name: 'web', port: { number: 80 } } };
const resourceAttributes = { verb: 'get', resource: 'pods', namespace: '$NAMESPACE' };
const replicaStatus = { replicas: 3, readyReplicas: 2, availableReplicas: 1 };
const crdSpec = (group) => ({
  group,
  scope: 'Namespaced',
  names: { plural: 'things', kind: 'Thing' },
  versions: [
    { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
  ],
});

// A label is `Kind`, `Kind/variant` or `Kind@apiVersion`. `status` is written to the stored copy,
// and `stored` has what else differs in that copy.
export const baseObjects = {
  Pod: { spec: podSpec },
  'Pod/running': {
    spec: {
      nodeName: 'web',
      restartPolicy: 'Never',
      activeDeadlineSeconds: 60,
      containers: [
        { name: 'web', image: 'web:1', resources: { limits: { cpu: '1', memory: '1Gi' } } },
      ],
    },
    status: {
      phase: 'Running',
      podIP: '10.1.0.1',
      hostIP: '10.2.0.1',
      containerStatuses: [{ name: 'web', state: { terminated: { exitCode: 0 } } }],
    },
  },
  'Pod/gated': { spec: { ...podSpec, hostNetwork: true, schedulingGates: [{ name: 'web' }] } },
  'Pod/windows': { spec: { ...podSpec, os: { name: 'windows' } } },
  Service: { spec: { selector: labels, ports }, stored: { spec: { clusterIP: '10.0.0.21' } } },
  'Service/headless': { spec: { clusterIP: 'None', ports } },
  'Service/external': { spec: { type: 'ExternalName', externalName: 'db.example.com' } },
  'Service/balancer': {
    spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Local', selector: labels, ports },
    stored: {
      spec: {
        clusterIP: '10.0.0.22',
        healthCheckNodePort: 30022,
        ports: [{ ...ports[0], nodePort: 30021 }],
      },
    },
  },
  ConfigMap: { data: { app: 'web' } },
  'ConfigMap/immutable': { immutable: true, data: { color: 'blue' } },
  Secret: { data: { app: 'd2Vi' } },
  'Secret/tls': {
    type: 'kubernetes.io/tls',
    immutable: true,
    data: { 'tls.crt': '', 'tls.key': '' },
  },
  Binding: { target: { kind: 'Node', name: 'web' } },
  Endpoints: { subsets: [{ addresses: [{ ip: '10.1.0.1' }], ports }] },
  'Event@v1': { involvedObject: { kind: 'Pod', name: 'web', namespace: '$NAMESPACE' } },
  'Event@events.k8s.io/v1': {
    eventTime: microTime,
    type: 'Normal',
    action: 'Start',
    reason: 'Started',
    reportingController: 'example.com/web',
    reportingInstance: 'web',
    regarding: { kind: 'Pod', name: 'web', namespace: '$NAMESPACE' },
  },
  LimitRange: { spec: { limits: [{ type: 'Container', max: { cpu: '2' } }] } },
  Namespace: {},
  Node: {},
  PersistentVolume: { spec: volumeSpec },
  PersistentVolumeClaim: { spec: claimSpec },
  'PersistentVolumeClaim/bound': {
    spec: { ...claimSpec, volumeName: 'web', storageClassName: 'web' },
    status: { phase: 'Bound', capacity: { storage: '1Gi' } },
  },
  PodTemplate: { template },
  ReplicationController: { spec: { template }, status: replicaStatus },
  ResourceQuota: {
    spec: { hard: { pods: '5' } },
    status: { hard: { pods: '5' }, used: { pods: '0' } },
  },
  ServiceAccount: {},
  MutatingWebhookConfiguration: { webhooks },
  ValidatingWebhookConfiguration: { webhooks },
  ValidatingAdmissionPolicy: {
    spec: { matchConstraints: { resourceRules: [rule] }, validations: [{ expression: 'true' }] },
    status: { observedGeneration: 1, typeChecking: {} },
  },
  ValidatingAdmissionPolicyBinding: { spec: { policyName: 'none', validationActions: ['Warn'] } },
  MutatingAdmissionPolicy: {
    spec: {
      matchConstraints: { resourceRules: [rule] },
      mutations: [mutation],
      reinvocationPolicy: 'Never',
    },
  },
  MutatingAdmissionPolicyBinding: { spec: { policyName: 'none' } },
  CustomResourceDefinition: {
    metadata: { name: 'things.new.example.com' },
    spec: crdSpec('new.example.com'),
    stored: { metadata: { name: 'things.old.example.com' }, spec: crdSpec('old.example.com') },
  },
  APIService: {
    metadata: { name: 'v1.api.example.com' },
    spec: {
      group: 'api.example.com',
      version: 'v1',
      groupPriorityMinimum: 100,
      versionPriority: 10,
    },
    stored: { metadata: { name: 'v3.api.example.com' }, spec: { version: 'v3' } },
  },
  ControllerRevision: { revision: 1, data: { a: 1 } },
  DaemonSet: { spec: { selector, template } },
  Deployment: { spec: { selector, template }, status: replicaStatus },
  ReplicaSet: { spec: { selector, template }, status: replicaStatus },
  StatefulSet: { spec: { selector, template }, status: replicaStatus },
  SelfSubjectReview: {},
  TokenReview: { spec: { token: 'none' } },
  LocalSubjectAccessReview: { spec: { user: 'web', resourceAttributes } },
  SelfSubjectAccessReview: { spec: { resourceAttributes } },
  SelfSubjectRulesReview: { spec: { namespace: 'web' } },
  SubjectAccessReview: { spec: { user: 'web', resourceAttributes } },
  'HorizontalPodAutoscaler@autoscaling/v1': { spec: scaler },
  'HorizontalPodAutoscaler@autoscaling/v2': { spec: scaler },
  CronJob: { spec: { schedule: '0 * * * *', jobTemplate: { spec: jobSpec } } },
  Job: { spec: jobSpec, status: { active: 1, startTime: time } },
  'Job/indexed': {
    spec: {
      ...jobSpec,
      suspend: true,
      completionMode: 'Indexed',
      completions: 3,
      backoffLimitPerIndex: 1,
    },
  },
  CertificateSigningRequest: {
    spec: { request: certificateRequest, signerName: 'example.com/web', usages: ['client auth'] },
  },
  ClusterTrustBundle: { spec: { trustBundle } },
  PodCertificateRequest: {
    spec: {
      signerName: 'example.com/web',
      podName: 'web',
      podUID: uid,
      serviceAccountName: 'web',
      serviceAccountUID: uid,
      nodeName: 'web',
      nodeUID: uid,
      stubPKCS10Request: encodedRequest.replaceAll('\n', ''),
    },
  },
  Lease: { spec: {} },
  EndpointSlice: { addressType: 'IPv4', endpoints: [{ addresses: ['10.1.0.1'] }], ports },
  FlowSchema: {
    spec: {
      priorityLevelConfiguration: { name: 'workload-low' },
      rules: [
        {
          subjects: [{ kind: 'User', user: { name: 'web' } }],
          nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/none'] }],
        },
      ],
    },
  },
  PriorityLevelConfiguration: {
    spec: { type: 'Limited', limited: { limitResponse: { type: 'Queue', queuing: {} } } },
  },
  IngressClass: { spec: { controller: 'example.com/web' } },
  Ingress: { spec: { defaultBackend: backend } },
  IPAddress: {
    metadata: { name: '10.9.0.1' },
    spec: { parentRef: { resource: 'things', name: 'web' } },
    stored: { metadata: { name: '10.9.0.2' } },
  },
  NetworkPolicy: { spec: { podSelector: {} } },
  // IPv6, because a second IPv4 range makes the real server's dry runs of Services vary.
  ServiceCIDR: { spec: { cidrs: ['fd00:8::/112'] } },
  RuntimeClass: { handler: 'runc' },
  PodDisruptionBudget: { spec: { selector } },
  ClusterRole: { rules },
  ClusterRoleBinding: roleBinding,
  Role: { rules },
  RoleBinding: roleBinding,
  DeviceClass: { spec: {} },
  DeviceTaintRule: { spec: { taint } },
  ResourceClaim: { spec: { devices } },
  'ResourceClaim/allocated': { spec: { devices }, status: { allocation } },
  ResourceClaimTemplate: { spec: { spec: { devices } } },
  ResourceSlice: { spec: { driver: device.driver, nodeName: 'web', pool } },
  'ResourceSlice/shared': {
    spec: {
      driver: device.driver,
      allNodes: true,
      pool,
      devices: [{ name: 'web', allowMultipleAllocations: true, taints: [taint] }],
    },
    stored: { metadata: { name: 'shared' } },
  },
  PriorityClass: { value: 10 },
  CSIDriver: { spec: {} },
  CSINode: { spec: { drivers: [{ name: 'csi.example.com', nodeID: 'web' }] } },
  CSIStorageCapacity: { storageClassName: 'web' },
  StorageClass: { provisioner: 'example.com/web' },
  VolumeAttachment: {
    spec: { attacher: 'csi.example.com', nodeName: 'web', source: { persistentVolumeName: 'web' } },
  },
  VolumeAttributesClass: { driverName: 'csi.example.com', parameters: labels },
  StorageVersionMigration: {
    spec: { resource: { group: 'none.example.com', resource: 'things' } },
  },
};

// What a type needs to be valid, beyond the fields that its schema requires.
const named = { name: 'web' };
const exec = { exec: { command: ['true'] } };
const requirement = nodeTerm.matchExpressions[0];
const iscsi = { iqn: 'iqn.2020-01.com.example:web' };
const opaque = { opaque: { driver: device.driver, parameters: { a: 1 } } };
export const minimalFields = {
  Container: { name: 'other', image: 'web:1' },
  EphemeralContainer: { name: 'debug', image: 'web:1' },
  Probe: exec,
  LifecycleHandler: exec,
  ExecAction: exec.exec,
  EnvVarSource: { fieldRef: { fieldPath: 'metadata.name' } },
  EnvFromSource: { configMapRef: named },
  ConfigMapEnvSource: named,
  SecretEnvSource: named,
  ConfigMapKeySelector: named,
  SecretKeySelector: named,
  ConfigMapVolumeSource: named,
  ConfigMapProjection: named,
  SecretProjection: named,
  LocalObjectReference: named,
  PodDNSConfigOption: named,
  SecretReference: { name: 'web', namespace: 'web' },
  SecretVolumeSource: { secretName: 'web' },
  ResourceFieldSelector: { resource: 'limits.cpu', containerName: 'web' },
  DownwardAPIVolumeFile: { fieldRef: { fieldPath: 'metadata.name' } },
  EphemeralVolumeSource: { volumeClaimTemplate: { spec: claimSpec } },
  PersistentVolumeClaim: { metadata: named, spec: claimSpec },
  PersistentVolumeSpec: { ...volumeSpec, capacity: undefined },
  NFSVolumeSource: { path: '/data' },
  FCVolumeSource: { targetWWNs: ['web'], lun: 1 },
  FlockerVolumeSource: { datasetName: 'web' },
  ISCSIVolumeSource: iscsi,
  ISCSIPersistentVolumeSource: iscsi,
  AzureDiskVolumeSource: { diskURI: 'https://127.0.0.1/web.vhd' },
  QuobyteVolumeSource: { registry: 'web:80' },
  ScaleIOVolumeSource: { volumeName: 'web' },
  ScaleIOPersistentVolumeSource: { volumeName: 'web' },
  StorageOSVolumeSource: { volumeName: 'web' },
  StorageOSPersistentVolumeSource: { volumeName: 'web' },
  VolumeNodeAffinity: { required: nodeSelector },
  TypedLocalObjectReference: { apiGroup: 'example.com' },
  TypedObjectReference: { apiGroup: 'example.com' },
  LabelSelectorRequirement: requirement,
  NodeSelectorRequirement: requirement,
  FieldSelectorRequirement: requirement,
  NodeSelectorTerm: nodeTerm,
  PodAffinityTerm: { labelSelector: selector },
  TopologySpreadConstraint: { labelSelector: selector },
  Toleration: { key: 'web', effect: 'NoExecute' },
  SeccompProfile: { type: 'RuntimeDefault' },
  AppArmorProfile: { type: 'RuntimeDefault' },
  ContainerResizePolicy: { resourceName: 'cpu', restartPolicy: 'NotRequired' },
  PodOS: { name: 'linux' },
  PodResourceClaim: { resourceClaimName: 'web' },
  LoadBalancerIngress: { ip: '10.1.0.1' },
  ScopedResourceSelectorRequirement: { scopeName: 'PriorityClass', operator: 'In', values: ['a'] },
  RuleWithOperations: rule,
  NamedRuleWithOperations: rule,
  ParamKind: { apiVersion: 'v1', kind: 'ConfigMap' },
  ParamRef: { name: 'web', parameterNotFoundAction: 'Allow' },
  Mutation: mutation,
  JSONPatch: mutation.jsonPatch,
  ApplyConfiguration: { expression: 'Object{}' },
  ExpressionWarning: { fieldRef: 'spec.validations[0].expression' },
  ServiceReference: clientConfig.service,
  CustomResourceConversion: { strategy: 'None' },
  WebhookConversion: { clientConfig, conversionReviewVersions: ['v1'] },
  CustomResourceColumnDefinition: { type: 'string' },
  CustomResourceSubresourceScale: {
    specReplicasPath: '.spec.size',
    statusReplicasPath: '.status.size',
  },
  JSONSchemaProps: { type: 'string' },
  MetricSpec: {
    type: 'Resource',
    resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } },
  },
  MetricTarget: { type: 'AverageValue', averageValue: '1' },
  ContainerResourceMetricSource: { name: 'cpu' },
  HPAScalingPolicy: { type: 'Pods' },
  PodFailurePolicyRule: { action: 'Ignore', onExitCodes: { operator: 'In', values: [1] } },
  SuccessPolicyRule: { succeededCount: 1 },
  ResourcePolicyRule: { verbs: ['get'], clusterScope: true },
  FlowDistinguisherMethod: { type: 'ByUser' },
  IngressBackend: backend,
  HTTPIngressPath: { path: '/' },
  NetworkPolicyPeer: { podSelector: {} },
  NetworkPolicyPort: { port: 1 },
  AggregationRule: { clusterRoleSelectors: [selector] },
  DeviceSelector: { cel: { expression: 'true' } },
  DeviceConstraint: { matchAttribute: 'example.com/web' },
  DeviceAttribute: { string: 'web' },
  DeviceCapacity: { value: '4' },
  CapacityRequestPolicy: { default: '1' },
  CounterSet: { counters },
  DeviceCounterConsumption: { counters },
  DeviceClassConfiguration: opaque,
  DeviceClaimConfiguration: opaque,
  DeviceAllocationConfiguration: { source: 'FromClaim', ...opaque },
  AllocationResult: allocation,
  AllocatedDeviceStatus: device,
  TopologySelectorTerm: { matchLabelExpressions: [{ key: 'zone', values: ['a'] }] },
};

// Siblings that are set, or removed, before a field is entered. The pattern matches `Type.field`.
const upperFirst = (text) => text.charAt(0).toUpperCase() + text.slice(1);
const without = (name) => () => ({ [name]: undefined });
export const siblingRules = [
  [/^(Probe|LifecycleHandler)\.(httpGet|tcpSocket|grpc|sleep)$/, without('exec')],
  [/^(EnvVarSource|DownwardAPIVolumeFile)\.\w+(Key|Field)Ref$/, without('fieldRef')],
  [/^EnvFromSource\.secretRef$/, without('configMapRef')],
  [/^Volume\.(?!name|projected)/, without('projected')],
  [/^PodResourceClaim\.resourceClaimTemplateName$/, without('resourceClaimName')],
  [/Profile\.localhostProfile$/, () => ({ type: 'Localhost' })],
  [
    /^Container\.(\w+Probe|lifecycle)$/,
    (_, path) => (path.includes('initContainers') ? { restartPolicy: 'Always' } : {}),
  ],
  [
    /^PodSpec\.\w*[cC]ontainers$/,
    (_, path, spec) =>
      path.some((key) => /^volume(Mounts|Devices)$/.test(key)) && !spec.volumes
        ? { volumes: [{ name: 'web', persistentVolumeClaim: { claimName: 'web' } }] }
        : {},
  ],
  [
    /^PodSpec\.\w*[cC]ontainers$/,
    (_, path) =>
      path.includes('claims')
        ? { resourceClaims: [{ name: 'web', resourceClaimName: 'web' }] }
        : {},
  ],
  [
    /^NodeSelectorTerm\.matchFields$/,
    () => ({ matchFields: [{ ...requirement, key: 'metadata.name' }] }),
  ],
  [/^ServiceSpec\.sessionAffinityConfig$/, () => ({ sessionAffinity: 'ClientIP' })],
  [
    /^PersistentVolumeSpec\.(?!csi|access|capacity|claim|mount|node|persistent|storageClass|volume)/,
    without('csi'),
  ],
  [/^PersistentVolumeSpec\.local$/, () => ({ nodeAffinity: { required: nodeSelector } })],
  [/^WebhookClientConfig\.url$|^IngressBackend\.resource$/, without('service')],
  [/^ServiceBackendPort\.name$/, without('number')],
  [/^ParamRef\.selector$/, without('name')],
  [
    /^Mutation\.applyConfiguration$/,
    () => ({ patchType: 'ApplyConfiguration', jsonPatch: undefined }),
  ],
  [/^CustomResourceConversion\.webhook$/, () => ({ strategy: 'Webhook' })],
  [/^MetricSpec\.(?!type|resource)/, (field) => ({ type: upperFirst(field), resource: undefined })],
  [/^Subject\.(group|serviceAccount)$/, (field) => ({ kind: upperFirst(field), user: undefined })],
  [/^PodFailurePolicyRule\.onPodConditions$/, without('onExitCodes')],
  [/^NetworkPolicyPeer\.ipBlock$/, without('podSelector')],
  [/ReviewSpec\.nonResourceAttributes$/, without('resourceAttributes')],
  [/^DeviceRequest\.firstAvailable$/, without('exactly')],
  [/^DeviceAttribute\.(?!string)/, without('string')],
  [/^ResourceSliceSpec\.(nodeSelector|allNodes|perDeviceNodeSelection)$/, without('nodeName')],
  [/^ResourceClaimStatus\.(devices|reservedFor)$/, () => ({ allocation })],
  [/^VolumeAttachmentSource\.inlineVolumeSpec$/, without('persistentVolumeName')],
];
