// The bootstrap FlowSchemas and PriorityLevelConfigurations of API Priority and Fairness
// (KEP-1040). FlowSchemas are listed in matching order. The APF request filter uses them, and a
// controller keeps the stored objects up to date.
import { equalJson } from '../../apimachinery/json/json.ts';
import type { JsonObject, KubeObject, ObjectMeta } from '../../apimachinery/kube-object.ts';
import type { ObjectValidator } from '../validation/validators.ts';
import { getObject, getString } from '../../apimachinery/field-accessors.ts';

type Level = readonly [shares: number, lendablePercent: number, queues: number, handSize: number];

/** A level with 0 queues rejects excess requests immediately. */
const levels: Readonly<Record<string, Level>> = {
  'catch-all': [5, 0, 0, 0],
  'global-default': [20, 50, 128, 6],
  'leader-election': [10, 0, 16, 4],
  'node-high': [40, 25, 64, 6],
  system: [30, 33, 64, 6],
  'workload-high': [40, 50, 128, 6],
  'workload-low': [100, 90, 128, 6],
};

const queueLength = 50;

type Schema = readonly [
  precedence: number,
  level: string,
  distinguisher: 'ByUser' | 'ByNamespace' | '',
  subjects: readonly JsonObject[],
  rules: JsonObject,
];

const group = (name: string): JsonObject => ({ kind: 'Group', group: { name } });
const user = (name: string): JsonObject => ({ kind: 'User', user: { name } });
const serviceAccount = (name: string): JsonObject => ({
  kind: 'ServiceAccount',
  serviceAccount: { name, namespace: 'kube-system' },
});

const resourceRule = (
  verbs: readonly string[],
  apiGroup: string,
  names: readonly string[],
  namespace = '*',
  clusterScope = false,
): JsonObject => ({
  verbs: [...verbs],
  apiGroups: [apiGroup],
  resources: [...names],
  ...(clusterScope ? { clusterScope } : {}),
  namespaces: [namespace],
});

const allRequests: JsonObject = {
  resourceRules: [resourceRule(['*'], '*', ['*'], '*', true)],
  nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['*'] }],
};
const allUsers = [group('system:unauthenticated'), group('system:authenticated')];
const manager = user('system:kube-controller-manager');
const scheduler = user('system:kube-scheduler');

const schemas: Readonly<Record<string, Schema>> = {
  exempt: [1, 'exempt', '', [group('system:masters')], allRequests],
  probes: [
    2,
    'exempt',
    '',
    allUsers,
    { nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/healthz', '/readyz', '/livez'] }] },
  ],
  'system-leader-election': [
    100,
    'leader-election',
    'ByUser',
    [manager, scheduler, serviceAccount('*')],
    {
      resourceRules: [resourceRule(['get', 'create', 'update'], 'coordination.k8s.io', ['leases'])],
    },
  ],
  'system-node-high': [
    400,
    'node-high',
    'ByUser',
    [group('system:nodes')],
    {
      resourceRules: [
        resourceRule(['*'], '', ['nodes', 'nodes/status'], '*', true),
        resourceRule(['*'], 'coordination.k8s.io', ['leases']),
      ],
    },
  ],
  'system-nodes': [500, 'system', 'ByUser', [group('system:nodes')], allRequests],
  'kube-controller-manager': [800, 'workload-high', 'ByNamespace', [manager], allRequests],
  'kube-scheduler': [800, 'workload-high', 'ByNamespace', [scheduler], allRequests],
  'kube-system-service-accounts': [
    900,
    'workload-high',
    'ByNamespace',
    [serviceAccount('*')],
    allRequests,
  ],
  'service-accounts': [
    9000,
    'workload-low',
    'ByUser',
    [group('system:serviceaccounts')],
    allRequests,
  ],
  'global-default': [9900, 'global-default', 'ByUser', allUsers, allRequests],
  'catch-all': [10_000, 'catch-all', 'ByUser', allUsers, allRequests],
};

const apiVersion = 'flowcontrol.apiserver.k8s.io/v1';
/** If this annotation is 'true', the server keeps the object's spec equal to the bootstrap spec. */
export const autoUpdateAnnotation = 'apf.kubernetes.io/autoupdate-spec';
const annotations = { [autoUpdateAnnotation]: 'true' };
/**
 * The names of the mandatory objects of both kinds. Their specs are fixed, which guarantees that
 * every request has a priority level.
 */
export const mandatoryNames: ReadonlySet<string> = new Set(['exempt', 'catch-all']);

/**
 * Returns the spec that a bootstrap object should have. Keeps the existing `spec.exempt`, because
 * administrators may change the exempt level's shares and lending.
 */
export function expectedBootstrapSpec(
  bootstrap: KubeObject,
  existing: JsonObject,
): JsonObject | undefined {
  const spec = getObject(bootstrap, 'spec');
  const exempt = getObject(existing, 'spec', 'exempt');
  return getObject(spec, 'exempt') === undefined || exempt === undefined
    ? spec
    : { ...spec, exempt };
}

/** Rejects a spec that differs from the bootstrap spec if the object is mandatory. */
export const checkMandatorySpec =
  (kind: string): ObjectValidator =>
  (object, ctx) => {
    const name = getString(object, 'metadata', 'name');
    if (!mandatoryNames.has(name)) return;
    const matches = (candidate: KubeObject): boolean =>
      candidate.kind === kind && candidate.metadata.name === name;
    const bootstrap = bootstrapFlowControlObjects('').find(matches);
    if (
      bootstrap === undefined ||
      equalJson(expectedBootstrapSpec(bootstrap, object), object['spec'])
    )
      return;
    const exception = getObject(bootstrap, 'spec', 'exempt')
      ? " except the 'spec.exempt' field"
      : '';
    ctx.invalid('spec', object['spec'], `spec of '${name}'${exception} must equal the fixed value`);
  };

const buildMetadata = (name: string): ObjectMeta => ({ name, annotations });

/**
 * Returns all bootstrap objects. `now` (RFC 3339) is the transition time of the Dangling condition.
 */
export function bootstrapFlowControlObjects(now: string): KubeObject[] {
  const exempt = { nominalConcurrencyShares: 0, lendablePercent: 0 };
  return [
    buildPriorityLevel('exempt', { type: 'Exempt', exempt }),
    ...Object.entries(levels).map(([name, level]) =>
      buildPriorityLevel(name, { type: 'Limited', limited: buildLimitedSpec(level) }),
    ),
    ...Object.entries(schemas).map(([name, schema]) => buildFlowSchema(name, schema, now)),
  ];
}

const buildPriorityLevel = (name: string, spec: JsonObject): KubeObject => ({
  kind: 'PriorityLevelConfiguration',
  apiVersion,
  metadata: buildMetadata(name),
  spec,
  status: {},
});

const buildLimitedSpec = ([shares, lendablePercent, queues, handSize]: Level): JsonObject => ({
  nominalConcurrencyShares: shares,
  limitResponse:
    queues === 0
      ? { type: 'Reject' }
      : { type: 'Queue', queuing: { queues, handSize, queueLengthLimit: queueLength } },
  lendablePercent,
});

const buildFlowSchema = (
  name: string,
  [matchingPrecedence, level, distinguisher, subjects, rules]: Schema,
  now: string,
): KubeObject => ({
  kind: 'FlowSchema',
  apiVersion,
  metadata: buildMetadata(name),
  spec: {
    priorityLevelConfiguration: { name: level },
    matchingPrecedence,
    ...(distinguisher === '' ? {} : { distinguisherMethod: { type: distinguisher } }),
    rules: [{ subjects: [...subjects], ...rules }],
  },
  status: {
    conditions: [{ ...danglingCondition(level, true), lastTransitionTime: now }],
  },
});

/** Builds a FlowSchema's Dangling condition, which is true if its priority level does not exist. */
export const danglingCondition = (level: string, exists: boolean) =>
  ({
    type: 'Dangling',
    status: exists ? 'False' : 'True',
    reason: exists ? 'Found' : 'NotFound',
    message: `This FlowSchema references the PriorityLevelConfiguration object named ${JSON.stringify(level)} ${exists ? 'and it exists' : 'but there is no such object'}`,
  }) as const;
