// Writes near the edge of a rule. `rejects` lists the fields of the causes of a 422, as
// kube-apiserver 1.34 gives them. A case without it is accepted.
const object = (apiVersion, kind, rest) => ({ apiVersion, kind, metadata: {}, ...rest });
const namespaced = (version, plural) => `/apis/${version}/namespaces/default/${plural}`;

const hpa = (spec) => ({
  path: namespaced('autoscaling/v2', 'horizontalpodautoscalers'),
  object: object('autoscaling/v2', 'HorizontalPodAutoscaler', {
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'd' },
      maxReplicas: 3,
      ...spec,
    },
  }),
});
const containerMetric = (name, container) => {
  const target = { type: 'Utilization', averageUtilization: 50 };
  return hpa({
    metrics: [{ type: 'ContainerResource', containerResource: { name, container, target } }],
  });
};

const flowSchema = (serviceAccount) => ({
  path: '/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas',
  object: object('flowcontrol.apiserver.k8s.io/v1', 'FlowSchema', {
    spec: {
      priorityLevelConfiguration: { name: 'workload-low' },
      rules: [
        {
          subjects: [{ kind: 'ServiceAccount', serviceAccount }],
          nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/none'] }],
        },
      ],
    },
  }),
});

const admission = 'admissionregistration.k8s.io/v1';
const rulesFor = (resourceNames) => ({
  resourceRules: [
    {
      apiGroups: ['none.io'],
      apiVersions: ['v1'],
      operations: ['CREATE'],
      resources: ['a'],
      resourceNames,
    },
  ],
});
const policy = (spec) => ({
  path: `/apis/${admission}/validatingadmissionpolicies`,
  object: object(admission, 'ValidatingAdmissionPolicy', {
    spec: { matchConstraints: rulesFor(), validations: [{ expression: 'true' }], ...spec },
  }),
});
const binding = (spec) => ({
  path: `/apis/${admission}/validatingadmissionpolicybindings`,
  object: object(admission, 'ValidatingAdmissionPolicyBinding', {
    spec: { policyName: 'none', validationActions: ['Warn'], ...spec },
  }),
});
const paramRef = (name) => binding({ paramRef: { name, parameterNotFoundAction: 'Allow' } });

const dra = 'resource.k8s.io/v1';
const selectors = (expression) => [{ cel: { expression } }];
const deviceClass = (expression) => ({
  path: `/apis/${dra}/deviceclasses`,
  object: object(dra, 'DeviceClass', { spec: { selectors: selectors(expression) } }),
});
const claimSpec = (request) => ({ devices: { requests: [{ name: 'gpu', ...request }] } });
const brokenRequest = { deviceClassName: 'gpu', selectors: selectors('device.') };

const storage = 'storage.k8s.io/v1';
const attributesClass = (driverName) => ({
  path: `/apis/${storage}/volumeattributesclasses`,
  object: object(storage, 'VolumeAttributesClass', { driverName, parameters: { a: 'b' } }),
});

const crd = (plural, property) => ({
  path: '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
  object: object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', {
    metadata: { name: `${plural}.example.com` },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: {
        plural,
        singular: plural[0],
        kind: plural[0].toUpperCase(),
        listKind: 'List' + plural,
      },
      conversion: { strategy: 'None' },
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object', properties: { r: property } } },
        },
      ],
    },
  }),
});
const withRule = (rule, schema) => ({ ...schema, 'x-kubernetes-validations': [{ rule }] });
const defaultPath = 'spec.validation.openAPIV3Schema.properties[r].default';
const positive = withRule('self > 0', { type: 'integer' });

const event = (series) => ({
  path: namespaced('events.k8s.io/v1', 'events'),
  object: object('events.k8s.io/v1', 'Event', {
    eventTime: '2026-01-02T03:04:05.000000Z',
    type: 'Normal',
    reportingController: 'example.com/test',
    reportingInstance: 'a',
    action: 'Test',
    reason: 'Tested',
  }),
  patch: { series },
});

const metricPath = 'spec.metrics[0].containerResource';
const accountPath = 'spec.rules[0].subjects[0].serviceAccount';
const selectorPath = 'selectors[0].cel.expression';
const lastObservedTime = '2026-01-02T03:04:06.000000Z';

/** A case with a `patch` is created first, and the result is that of the merge patch. */
export const cases = {
  'an HPA for a container': containerMetric('cpu', 'app'),
  'an HPA for the resource CPU': {
    ...containerMetric('CPU', 'app'),
    rejects: [`${metricPath}.name`],
  },
  'an HPA for an invalid container': {
    ...containerMetric('cpu', 'My_App'),
    rejects: [`${metricPath}.container`],
  },
  'an HPA without policies': hpa({ behavior: { scaleUp: {} } }),
  'an HPA with empty policies': {
    ...hpa({ behavior: { scaleUp: { policies: [] } } }),
    rejects: ['spec.behavior.scaleUp.policies'],
  },
  'a FlowSchema for all ServiceAccounts': flowSchema({ namespace: 'a', name: '*' }),
  'a FlowSchema for an invalid ServiceAccount': {
    ...flowSchema({ namespace: '*', name: 'A_b' }),
    rejects: [`${accountPath}.name`, `${accountPath}.namespace`],
  },
  'a policy for a name with a colon': policy({ matchConstraints: rulesFor(['system:a']) }),
  'a policy for a name with a slash': {
    ...policy({ matchConstraints: rulesFor(['a/b']) }),
    rejects: ['spec.matchConstraints.resourceRules[0].resourceNames[0]'],
  },
  'a policy with two variables of one name': policy({
    variables: ['1', '2'].map((expression) => ({ name: 'a', expression })),
  }),
  'a policy with cel.bind': {
    ...policy({ validations: [{ expression: 'cel.bind(a, true, a)' }] }),
    rejects: ['spec.validations[0].expression'],
  },
  'a binding for a name with a slash': {
    ...binding({ matchResources: rulesFor(['a/b']) }),
    rejects: ['spec.matchResources.resourceRules[0].resourceNames[0]'],
  },
  'a binding with parameters': paramRef('system:a'),
  'a binding whose parameters have a slash': {
    ...paramRef('a/b'),
    rejects: ['spec.paramRef.name'],
  },
  ...Object.fromEntries(
    [
      'device.driver == "a" && device.attributes["a"].model == "x"',
      'device.attributes["a"].isHealthy',
      'device.capacity["a"].memory.compareTo(quantity("1Gi")) >= 0',
      'device.attributes["a"].version.isGreaterThan(semver("1.0.0"))',
      'cel.bind(a, device.attributes["a"], a.index < 2 && has(a.numa))',
      'device.attributes["a"].?model.orValue("") == "x"',
    ].map((expression) => [`the device selector ${expression}`, deviceClass(expression)]),
  ),
  ...Object.fromEntries(
    ['device.', 'device.driver', 'device.model == "x"', 'cel.bind(1, 2, true)', ''].map(
      (expression) => [
        `the device selector "${expression}"`,
        { ...deviceClass(expression), rejects: [`spec.${selectorPath}`] },
      ],
    ),
  ),
  "a claim's invalid selector": {
    path: namespaced(dra, 'resourceclaims'),
    object: object(dra, 'ResourceClaim', { spec: claimSpec({ exactly: brokenRequest }) }),
    rejects: [`spec.devices.requests[0].exactly.${selectorPath}`],
  },
  "a claim template's invalid selector": {
    path: namespaced(dra, 'resourceclaimtemplates'),
    object: object(dra, 'ResourceClaimTemplate', {
      spec: { spec: claimSpec({ firstAvailable: [{ name: 'a', ...brokenRequest }] }) },
    }),
    rejects: [`spec.spec.devices.requests[0].firstAvailable[0].${selectorPath}`],
  },
  'a negative maximumVolumeSize': {
    path: namespaced(storage, 'csistoragecapacities'),
    object: object(storage, 'CSIStorageCapacity', {
      storageClassName: 'a',
      maximumVolumeSize: '-1',
    }),
  },
  'a driverName with a slash': attributesClass('a/b'),
  'a driverName with a space': { ...attributesClass('a b'), rejects: ['driverName'] },
  'a default that satisfies its rule': crd('as', { ...positive, default: 1 }),
  'a default that violates its rule': {
    ...crd('bs', { ...positive, default: 0 }),
    rejects: [defaultPath],
  },
  "a default that violates its field's rule": {
    ...crd('cs', { type: 'object', default: { n: 0 }, properties: { n: positive } }),
    rejects: [`${defaultPath}.n`],
  },
  'a default of an immutable field': crd(
    'ds',
    withRule('self == oldSelf', { type: 'integer', default: 1 }),
  ),
  'a default of a field that must grow': {
    ...crd('es', withRule('self > oldSelf', { type: 'integer', default: 1 })),
    rejects: [defaultPath],
  },
  "a default that only its parent's rule rejects": crd(
    'fs',
    withRule('self.n > 0', { type: 'object', properties: { n: { type: 'integer', default: 0 } } }),
  ),
  'an empty default whose rule reads a field with a default': {
    ...crd(
      'gs',
      withRule('self.n > 0', {
        type: 'object',
        default: {},
        properties: { n: { type: 'integer', default: 1 } },
      }),
    ),
    rejects: [defaultPath],
  },
  'a default whose rule tolerates a missing old value': crd('hs', {
    type: 'integer',
    default: 1,
    'x-kubernetes-validations': [
      { rule: '!oldSelf.hasValue() || self == oldSelf.value()', optionalOldSelf: true },
    ],
  }),
  'a default whose rule demands an old value': {
    ...crd('is', {
      type: 'integer',
      default: 1,
      'x-kubernetes-validations': [{ rule: 'oldSelf.hasValue()', optionalOldSelf: true }],
    }),
    rejects: [defaultPath],
  },
  'a default whose rule demands no old value': {
    ...crd('js', {
      type: 'integer',
      default: 1,
      'x-kubernetes-validations': [{ rule: '!oldSelf.hasValue()', optionalOldSelf: true }],
    }),
    rejects: [defaultPath],
  },
  "an Event's new series": event({ count: 2, lastObservedTime }),
  "an Event's series of one": {
    ...event({ count: 1, lastObservedTime }),
    rejects: ['series.count'],
  },
  "an Event's series without a time": {
    ...event({ count: 2 }),
    rejects: ['series.lastObservedTime'],
  },
};
