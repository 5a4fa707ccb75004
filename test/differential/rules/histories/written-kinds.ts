// The kinds in the histories of writes. `fields` has the values that a write can set, by subresource
// and path. Any field can also be removed.
import { configMap, crd, pod } from '../../../support/objects/objects.ts';

const condition = (type, status = 'True') => ({
  type,
  status,
  reason: 'Checked',
  message: 'checked',
  lastTransitionTime: '2020-01-01T00:00:00Z',
});
const conditions = [[condition('Ready')], [condition('Ready', 'False'), condition('Synced')]];
const owner = (name) => ({ apiVersion: 'v1', kind: 'Secret', name, uid: name });

export const metadataFields = {
  'metadata.labels.tier': ['web', 'web', 'db'],
  'metadata.labels.team': ['a'],
  'metadata.annotations': [{ a: '1' }, { a: '2', b: '1' }, {}],
  'metadata.finalizers': [['example.com/a'], ['example.com/b', 'example.com/a'], []],
  'metadata.ownerReferences': [[owner('a')], [owner('b'), owner('a')]],
};

const container = (fields) => [
  { name: 'c', image: 'i', resources: { requests: { cpu: '1' } }, ...fields },
];
const toleration = (key) => ({ key, operator: 'Exists' });
const podSpec = {
  containers: container(),
  terminationGracePeriodSeconds: 3000,
  tolerations: [toleration()],
};
const pods = {
  collection: '/api/v1/namespaces/writes/pods',
  bases: [{}, { nodeName: 'a' }, { nodeName: 'a' }, { schedulingGates: [{ name: 'a' }] }].map(
    (spec) => pod('web', { ...podSpec, ...spec }),
  ),
  actions: ['evict', 'evict', 'bind'],
  fields: {
    '': {
      'spec.containers': [container(), container({ image: 'j' })],
      'spec.activeDeadlineSeconds': [100, 200],
      'spec.tolerations': [[toleration(), toleration('a')]],
      'spec.schedulingGates': [[]],
      'spec.nodeSelector': [{ zone: 'a' }],
    },
    status: {
      'status.phase': ['Running', 'Running', 'Succeeded'],
      'status.conditions': [
        ...conditions,
        [condition('DisruptionTarget'), condition('PodScheduled', 'False')],
      ],
      'status.podIP': ['10.1.0.1', '10.1.0.2'],
      'status.message': ['a', 'b'],
    },
    resize: {
      'spec.containers': [container({ resources: { requests: { cpu: '2' } } }), container()],
    },
    ephemeralcontainers: {
      'spec.ephemeralContainers': [[{ name: 'd', image: 'i' }], [{ name: 'e', image: 'i' }]],
    },
  },
};

const http = { name: 'http', port: 80 };
const services = {
  collection: '/api/v1/namespaces/writes/services',
  bases: [
    {},
    { clusterIP: 'None' },
    { type: 'NodePort' },
    { type: 'LoadBalancer' },
    { type: 'LoadBalancer', externalTrafficPolicy: 'Local' },
    { type: 'ExternalName', ports: [{ ...http, nodePort: 30002 }] },
  ].map((spec) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { ports: [http], externalName: 'a.test', ...spec },
  })),
  actions: [],
  fields: {
    '': {
      'spec.type': ['ClusterIP', 'NodePort', 'LoadBalancer', 'ExternalName'],
      'spec.ports': [[http], [{ ...http, nodePort: 30002 }], [{ name: 'https', port: 443 }, http]],
      'spec.selector': [{ app: 'a' }, { tier: 'b' }],
      'spec.clusterIP': ['', 'None'],
      'spec.sessionAffinity': ['ClientIP', 'None'],
      'spec.externalTrafficPolicy': ['Local', 'Cluster'],
      'spec.internalTrafficPolicy': ['Local'],
      'spec.allocateLoadBalancerNodePorts': [false],
    },
    status: {
      'status.conditions': conditions,
      'status.loadBalancer': [{ ingress: [{ ip: '192.0.2.1' }] }, {}],
    },
  },
};

const configMaps = {
  collection: '/api/v1/namespaces/writes/configmaps',
  bases: [configMap('web'), configMap('web', { a: '1' })],
  actions: [],
  fields: {
    '': {
      'data.a': ['1', '2'],
      'data.b': ['1', ''],
      data: [{}, { c: '1' }],
      binaryData: [{ b: 'AA==' }, { d: 'AQ==' }],
      immutable: [false, false, true],
    },
  },
};

const string = { type: 'string' };
const integer = { type: 'integer' };
const struct = (properties) => ({ type: 'object', properties });
const stringMap = { type: 'object', additionalProperties: string };
const keyedList = {
  type: 'array',
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': ['name'],
  items: { ...struct({ name: string, size: { ...integer, default: 1 } }), required: ['name'] },
};
const parts = [[{ name: 'a' }], [{ name: 'b' }, { name: 'a', size: 2 }], []];

export const gadgetCrd = crd('gadgets', 'Gadget');
Object.assign(gadgetCrd.spec.versions[0], {
  subresources: {
    status: {},
    scale: { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' },
  },
  schema: {
    openAPIV3Schema: struct({
      spec: struct({
        replicas: integer,
        mode: { ...string, default: 'slow' },
        serial: { ...integer, 'x-kubernetes-validations': [{ rule: 'self >= oldSelf' }] },
        settings: stringMap,
        selector: { ...stringMap, 'x-kubernetes-map-type': 'atomic' },
        tags: { type: 'array', items: string, 'x-kubernetes-list-type': 'set' },
        parts: keyedList,
        free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
      }),
      status: struct({ replicas: integer, parts: keyedList }),
    }),
  },
});

const gadgets = {
  collection: '/apis/example.com/v1/namespaces/writes/gadgets',
  bases: [{ replicas: 1 }, { replicas: 2, settings: { a: '1' } }, { mode: 'fast' }].map((spec) => ({
    apiVersion: 'example.com/v1',
    kind: 'Gadget',
    metadata: { name: 'web' },
    spec,
  })),
  actions: [],
  fields: {
    '': {
      'spec.replicas': [0, 1, 3],
      'spec.mode': ['fast', 'slow'],
      'spec.serial': [1, 2],
      'spec.settings': [{ a: '2' }, { b: '1' }, {}],
      'spec.selector': [{ a: '1' }, { b: '1' }],
      'spec.tags': [['a'], ['b', 'a'], []],
      'spec.parts': parts,
      'spec.free': [{ a: { b: 1 } }, { a: [1] }, { c: 1 }],
    },
    status: { 'status.replicas': [1, 2], 'status.parts': parts },
    scale: { 'spec.replicas': [0, 1, 3] },
  },
};

export const writtenKinds = [pods, services, configMaps, gadgets];
