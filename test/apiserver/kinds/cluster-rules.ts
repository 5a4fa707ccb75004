import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { type StrategyCase, objectOf } from './support.ts';

const policy = 'spec.devices[0].capacity[m].requestPolicy';
/** Builds a device capacity that multiple allocations share. */
const shared = (value: string, requestPolicy: JsonObject): JsonObject => ({
  m: { value, requestPolicy },
});

/** Scheduling, storage, discovery, admission, flow control and CRDs. */
export const clusterCases: StrategyCase[] = [
  {
    strategy: 'priorityclasses.scheduling.k8s.io',
    valid: objectOf('PriorityClass', 'high', { value: 1000 }),
    becomes: { preemptionPolicy: 'PreemptLowerPriority' },
    refused: [
      [
        [['value', 2_000_000_000]],
        ['value: Forbidden: maximum allowed value of a user defined priority is 1000000000'],
      ],
      [
        [['metadata.name', 'system-x']],
        [
          "metadata.name: Forbidden: priority class names with 'system-' prefix are reserved for system use only. error: system-x is not a known system priority class",
        ],
      ],
    ],
    fixed: [['value', 5, 'value: Forbidden: may not be changed in an update.']],
  },
  {
    strategy: 'storageclasses.storage.k8s.io',
    valid: objectOf('StorageClass', 's', { provisioner: 'example.com/p' }),
    becomes: { reclaimPolicy: 'Delete', volumeBindingMode: 'Immediate' },
    refused: [[[['provisioner', '']], ['provisioner: Required value']]],
    fixed: [
      [
        'provisioner',
        'example.com/q',
        'provisioner: Invalid value: "example.com/q": field is immutable',
      ],
      ['parameters', { a: 'b' }, 'parameters: Invalid value: {"a":"b"}: field is immutable'],
      [
        'volumeBindingMode',
        'WaitForFirstConsumer',
        'volumeBindingMode: Invalid value: "WaitForFirstConsumer": field is immutable',
      ],
    ],
  },
  {
    strategy: 'deviceclasses.resource.k8s.io',
    valid: objectOf('DeviceClass', 'c', {
      spec: {
        selectors: [{ cel: { expression: 'true' } }],
        config: [{ opaque: { driver: 'gpu.example', parameters: {} } }],
      },
    }),
    refused: [
      [
        [
          ['spec.selectors.0', {}],
          ['spec.config.0', {}],
        ],
        ['spec.selectors[0].cel: Required value', 'spec.config[0].opaque: Required value'],
      ],
      [
        [['spec.extendedResourceName', 'cpu']],
        ['spec.extendedResourceName: Invalid value: "cpu": must be a valid extended resource name'],
      ],
    ],
  },
  {
    strategy: 'resourceslices.resource.k8s.io',
    valid: objectOf('ResourceSlice', 's', {
      spec: {
        driver: 'GPU.example.com',
        pool: { name: 'a/large', generation: 1, resourceSliceCount: 1 },
        nodeName: 'a',
        devices: [{ name: 'd', capacity: { 'GPU.example.com/memory': { value: '1Gi' } } }],
      },
    }),
    refused: [
      [
        [['spec.nodeName', undefined]],
        [
          'spec: Required value: exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required',
        ],
      ],
      [
        [['spec.allNodes', true]],
        [
          'spec: Invalid value: "{`nodeName`, `allNodes`}": exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required, but multiple fields are set',
        ],
      ],
      [
        [['spec.allNodes', false]],
        ['spec.allNodes: Invalid value: false: must be either unset or set to true'],
      ],
      [
        [['spec.pool.resourceSliceCount', 0]],
        ['spec.pool.resourceSliceCount: Invalid value: 0: must be greater than zero'],
      ],
      [[['spec.driver', 'd'.repeat(64)]], ['spec.driver: Too long: may not be more than 63 bytes']],
      [
        [['spec.devices', Array.from({ length: 129 }, (_, at) => ({ name: `d${at}` }))]],
        ['spec.devices: Too many: 129: must have at most 128 items'],
      ],
      [[['spec.devices.1', { name: 'd' }]], ['spec.devices[1]: Duplicate value: "d"']],
      [
        [['spec.sharedCounters', [{ name: 'c', counters: { m: { value: '1' } } }]]],
        ['spec: Invalid value: "": only one of `sharedCounters` or `devices` is allowed'],
      ],
      [
        [['spec.devices.0.consumesCounters', [{ counterSet: 'c', counters: {} }]]],
        ['spec.devices[0].consumesCounters[0].counters: Required value'],
      ],
      [
        [['spec.devices.0.capacity', shared('2', { validValues: ['1'] })]],
        [`${policy}: Forbidden: allowMultipleAllocations must be true`],
      ],
      [
        [
          ['spec.devices.0.allowMultipleAllocations', true],
          ['spec.devices.0.capacity', shared('2', { default: '3', validValues: ['2', '1'] })],
        ],
        [
          `${policy}.validValues[1]: Invalid value: "1": values must be sorted in ascending order`,
          `${policy}.validValues: Invalid value: "3": default value is not valid according to the requestPolicy`,
        ],
      ],
      [
        [
          ['spec.devices.0.allowMultipleAllocations', true],
          [
            'spec.devices.0.capacity',
            shared('9', { default: '4', validRange: { min: '1', step: '2' } }),
          ],
        ],
        [
          `${policy}.validRange.step: Invalid value: "4": value is not a multiple of a given step (2) from (1)`,
        ],
      ],
      [
        [
          [
            'spec.devices.0.attributes',
            {
              'a-b': { int: 1 },
              [`${'d'.repeat(64)}/a`]: { int: 1 },
              'x.io/fine': { version: '1.2.3-a.1+b' },
              v: { version: '1.2' },
              none: {},
            },
          ],
        ],
        [
          `spec.devices[0].attributes: Invalid value: "a-b": a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric characters or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName', regex used for validation is '[A-Za-z_][A-Za-z0-9_]*')`,
          'spec.devices[0].attributes: Too long: may not be more than 63 bytes',
          'spec.devices[0].attributes[v].version: Invalid value: "1.2": must be a string compatible with semver.org spec 2.0.0',
          'spec.devices[0].attributes[none]: Invalid value: "": exactly one value must be specified',
        ],
      ],
      [
        [['spec.devices.0.nodeName', 'b']],
        [
          'spec.devices[0]: Invalid value: null: `nodeName`, `nodeSelector` and `allNodes` can only be set if `perDeviceNodeSelection` is set to true in the ResourceSlice spec',
        ],
      ],
      [
        [
          ['spec.nodeName', undefined],
          ['spec.perDeviceNodeSelection', true],
        ],
        [
          'spec.devices[0]: Required value: exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when `perDeviceNodeSelection` is set to true in the ResourceSlice spec',
        ],
      ],
    ],
    fixed: [
      ['spec.nodeName', 'b', 'spec.nodeName: Invalid value: "b": field is immutable'],
      ['spec.driver', 'b', 'spec.driver: Invalid value: "b": field is immutable'],
      ['spec.pool.name', 'b', 'spec.pool.name: Invalid value: "b": field is immutable'],
    ],
  },
  {
    strategy: 'csidrivers.storage.k8s.io',
    valid: objectOf('CSIDriver', 'csi.example.com', { spec: {} }),
    becomes: {
      spec: {
        attachRequired: true,
        fsGroupPolicy: 'ReadWriteOnceWithFSType',
        podInfoOnMount: false,
        requiresRepublish: false,
        seLinuxMount: false,
        storageCapacity: false,
        volumeLifecycleModes: ['Persistent'],
      },
    },
    refused: [
      [
        [['spec.serviceAccountTokenInSecrets', true]],
        [
          'spec.serviceAccountTokenInSecrets: Invalid value: true: serviceAccountTokenInSecrets is set but no tokenRequests are specified',
        ],
      ],
      [
        [['spec.nodeAllocatableUpdatePeriodSeconds', 9]],
        [
          'spec.nodeAllocatableUpdatePeriodSeconds: Invalid value: 9: must be greater than or equal to 10 seconds',
        ],
      ],
    ],
    fixed: [
      [
        'spec.attachRequired',
        false,
        'spec.attachedRequired: Invalid value: false: field is immutable',
      ],
    ],
  },
  {
    strategy: 'volumeattachments.storage.k8s.io',
    valid: objectOf('VolumeAttachment', 'v', {
      spec: { attacher: 'csi.example.com', nodeName: 'n', source: { persistentVolumeName: 'pv' } },
    }),
    becomes: { status: { attached: false } },
    refused: [
      [
        [['spec.source', {}]],
        [
          'spec.source: Required value: must specify exactly one of inlineVolumeSpec and persistentVolumeName',
        ],
      ],
    ],
  },
  {
    strategy: 'leases.coordination.k8s.io',
    valid: objectOf('Lease', 'l', { spec: { leaseDurationSeconds: 15 } }),
    refused: [
      [
        [['spec.leaseDurationSeconds', 0]],
        ['spec.leaseDurationSeconds: Invalid value: 0: must be greater than 0'],
      ],
    ],
  },
  {
    strategy: 'endpointslices.discovery.k8s.io',
    valid: objectOf('EndpointSlice', 'e', {
      addressType: 'IPv4',
      endpoints: [{ addresses: ['10.0.0.1'] }],
      ports: [{ port: 80 }],
    }),
    becomes: { ports: [{ name: '', protocol: 'TCP' }] },
    refused: [
      [
        [['endpoints.0.addresses', []]],
        ['endpoints[0].addresses: Required value: must contain at least 1 address'],
      ],
      [
        [['endpoints.0.addresses', ['fd00::1']]],
        ['endpoints[0].addresses: Invalid value: "fd00::1": must be an IPv4 address'],
      ],
      [
        [['endpoints.0.hints', { forNodes: [{ name: 'a' }, { name: 'a' }] }]],
        ['endpoints[0].hints.forNodes[1].name: Duplicate value: "a"'],
      ],
      [
        [['endpoints.0.hints', { forNodes: [{}] }]],
        [
          expect.stringMatching(
            /^endpoints\[0\]\.hints\.forNodes\[0\]\.name: Invalid value: "": a lower/,
          ),
        ],
      ],
      [[['ports', [{ port: 1 }, { port: 2 }]]], ['ports[1].name: Duplicate value: ""']],
    ],
    fixed: [['addressType', 'FQDN', 'addressType: Invalid value: "FQDN": field is immutable']],
  },
  {
    strategy: 'runtimeclasses.node.k8s.io',
    valid: objectOf('RuntimeClass', 'r', { handler: 'runc' }),
    refused: [[[['handler', 'run.c']], ['handler: Invalid value: "run.c": must not contain dots']]],
    fixed: [['handler', 'kata', 'handler: Invalid value: "kata": field is immutable']],
  },
  {
    strategy: 'mutatingwebhookconfigurations.admissionregistration.k8s.io',
    valid: objectOf('MutatingWebhookConfiguration', 'm', {
      webhooks: [
        {
          name: 'a.example.com',
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
          clientConfig: { service: { name: 's', namespace: 'n' } },
          rules: [
            { operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] },
          ],
        },
      ],
    }),
    becomes: {
      webhooks: [
        {
          failurePolicy: 'Fail',
          matchPolicy: 'Equivalent',
          namespaceSelector: {},
          objectSelector: {},
          reinvocationPolicy: 'Never',
          timeoutSeconds: 10,
          clientConfig: { service: { port: 443 } },
          rules: [{ scope: '*' }],
        },
      ],
    },
    refused: [
      [
        [['webhooks.0.name', 'a.b']],
        [
          'webhooks[0].name: Invalid value: "a.b": should be a domain with at least three segments separated by dots',
        ],
      ],
      [
        [['webhooks.0.clientConfig', {}]],
        ['webhooks[0].clientConfig: Required value: exactly one of url or service is required'],
      ],
      [
        [['webhooks.0.sideEffects', undefined]],
        ['webhooks[0].sideEffects: Required value: must specify one of None, NoneOnDryRun'],
      ],
      [
        [['webhooks.0.clientConfig', { url: 'http://h/' }]],
        [
          `webhooks[0].clientConfig.url: Invalid value: "http": 'https' is the only allowed URL scheme; desired format: https://host[/path]`,
        ],
      ],
      [
        [['webhooks.0.rules.0.resources', ['*', 'pods']]],
        [
          `webhooks[0].rules[0].resources: Invalid value: ["*","pods"]: if '*' is present, must not specify other resources without subresources`,
        ],
      ],
    ],
  },
  {
    strategy: 'flowschemas.flowcontrol.apiserver.k8s.io',
    valid: objectOf('FlowSchema', 'f', {
      spec: { priorityLevelConfiguration: { name: 'global-default' } },
    }),
    becomes: { spec: { matchingPrecedence: 1000 } },
    refused: [
      [
        [['spec.matchingPrecedence', 20_000]],
        ['spec.matchingPrecedence: Invalid value: 20000: must not be greater than 10000'],
      ],
      [
        [['spec.rules', [{ subjects: [] }]]],
        [
          'spec.rules[0].subjects: Required value: subjects must contain at least one value',
          'spec.rules[0]: Required value: at least one of resourceRules and nonResourceRules has to be non-empty',
        ],
      ],
    ],
  },
  {
    strategy: 'customresourcedefinitions.apiextensions.k8s.io',
    valid: objectOf('CustomResourceDefinition', 'widgets.example.com', {
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { plural: 'widgets', kind: 'Widget' },
        versions: [
          {
            name: 'v1',
            served: true,
            storage: true,
            schema: { openAPIV3Schema: { type: 'object' } },
          },
        ],
      },
    }),
    becomes: {
      spec: {
        names: { singular: 'widget', listKind: 'WidgetList' },
        conversion: { strategy: 'None' },
      },
      status: { storedVersions: ['v1'] },
    },
    refused: [
      [
        [['metadata.name', 'x']],
        ['metadata.name: Invalid value: "x": must be spec.names.plural+"."+spec.group'],
      ],
    ],
  },
];
