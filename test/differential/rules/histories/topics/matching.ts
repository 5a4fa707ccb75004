// Seeded webhooks and policies. Each round installs new ones, and sends dry runs by two users to a
// few endpoints, which the rules match or narrowly miss.
import { withChanges } from '../../topics.ts';
import {
  add,
  alice,
  configureAdmission,
  createNamespace,
  createWidgetCrd,
  patchWith,
  withMutatingPolicies,
} from '../admission-setup.ts';
import { several, sometimes } from '../choices.ts';
import {
  collectionOf,
  createsObject,
  discoverEndpoints,
  objectFor,
  requestFor,
} from '../endpoints.ts';

const requestsPerRound = 20;
const users = [alice, { name: 'bob', groups: ['editors'] }];
/** The label `tier` of the stored objects, by the number in their names. */
const tiers = ['web', 'db', null];
const namespaces = ['web-0', 'web-1', 'web-2'];
const plurals = [
  'configmaps',
  'deployments',
  'events',
  'horizontalpodautoscalers',
  'namespaces',
  'pods',
  'serviceaccounts',
  'storageclasses',
  'widgets',
];
const rbac = '/apis/rbac.authorization.k8s.io/v1';

function generateRule({ random, endpoints }, { isPolicy, operations }) {
  const { apiVersion, plural, subresource } = random.pick(endpoints);
  const [version, group = ''] = apiVersion.split('/').reverse();
  const suffix = subresource === undefined ? '' : `/${subresource}`;
  const resource = random.pick([
    plural + suffix,
    `${plural}/*`,
    `${plural}/*`,
    `*${suffix}`,
    '*/*',
  ]);
  return {
    operations: random.chance(0.8)
      ? operations
      : [
          random.pick([
            'CREATE',
            'UPDATE',
            'CONNECT',
            operations.includes('*') ? 'DELETE' : 'UPDATE',
          ]),
        ],
    // The sweeps have the rule for everything, which would also match configureAdmission's probe.
    apiGroups: [resource.startsWith('*') ? group : random.pick([group, '*'])],
    apiVersions: [random.pick([version, version, '*'])],
    resources: [resource],
    scope: sometimes(random, 0.15, () => random.pick(['Cluster', 'Namespaced'])),
    resourceNames: sometimes(random, isPolicy ? 0.15 : 0, () => ['web-0', 'web-3']),
  };
}

function generateSelector(random) {
  const operator = random.pick(['In', 'NotIn', 'Exists', 'DoesNotExist']);
  const values = operator.endsWith('In') ? [random.pick(['web', 'db'])] : undefined;
  return { matchExpressions: [{ key: 'tier', operator, values }] };
}

function generateCriteria(round, { isPolicy = false, operations = ['*'] } = {}) {
  const { random } = round;
  const rule = () => generateRule(round, { isPolicy, operations });
  return {
    [isPolicy ? 'resourceRules' : 'rules']: [rule(), ...several(random, 2, rule)],
    excludeResourceRules: sometimes(random, isPolicy ? 0.2 : 0, () => [rule()]),
    matchPolicy: random.pick(['Exact', 'Equivalent', undefined]),
    namespaceSelector: sometimes(random, 0.25, () => generateSelector(random)),
    objectSelector: sometimes(random, 0.3, () => generateSelector(random)),
  };
}

/** Each is true for some requests, and false or an error for others. */
const expressions = [
  "request.userInfo.username == 'alice'",
  "request.resource.version == 'v1' && request.resource.group != 'events.k8s.io'",
  'request.kind.version == request.requestKind.version',
  "request.name != 'web-1'",
  "request.namespace != 'web-1'",
  '!has(request.subResource)',
  "object.metadata.labels.tier == 'web'",
  "object.apiVersion.endsWith('v1')",
  'has(object.metadata)',
  'oldObject == null || has(oldObject.metadata.labels)',
  'namespaceObject == null',
  "namespaceObject.metadata.labels.tier == 'web'",
  "authorizer.requestResource.check('approve').allowed()",
];

const generateConditions = (random) => ({
  failurePolicy: random.pick(['Fail', 'Fail', 'Ignore']),
  matchConditions: sometimes(random, 0.35, () =>
    several(random, 2, (index) => ({ name: `c${index}`, expression: random.pick(expressions) })),
  ),
});

function setMetadata({ object, operation }, field, change) {
  if (object === null || operation === 'CONNECT') return { allowed: true };
  const values = object.metadata[field] ?? {};
  return patchWith([add(`/metadata/${field}`, { ...values, ...change(values) })]);
}

const behaviors = {
  allow: () => ({ allowed: true, warnings: ['allowed'] }),
  deny: () => ({ allowed: false }),
  fail: () => ({ allowed: true, uid: 'other' }),
  append: (request, name) =>
    setMetadata(request, 'annotations', ({ calls = '' }) => ({ calls: calls + name })),
  relabel: (request) => setMetadata(request, 'labels', () => ({ tier: 'db' })),
  unknownField: () => patchWith([add('/unknown', 1)]),
};

function generateWebhook(round, name, choices) {
  const { random, session } = round;
  const behavior = random.pick(choices);
  session.handlers[name] = (request) => behaviors[behavior](request, name);
  round.behaviors[name] = behavior;
  return { name, ...generateCriteria(round), ...generateConditions(random) };
}

const generateMutatingWebhooks = (round, max) =>
  several(round.random, max, (index) => ({
    ...generateWebhook(round, `m${index}`, [
      ...Object.keys(behaviors),
      'append',
      'append',
      'append',
      'relabel',
    ]),
    reinvocationPolicy: round.random.pick(['Never', 'IfNeeded', 'IfNeeded']),
  }));

const paramKinds = [
  { apiVersion: 'v1', kind: 'ServiceAccount' },
  { apiVersion: 'v1', kind: 'ServiceAccount' },
  { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass' },
  { apiVersion: 'example.com/v1', kind: 'Missing' },
];

function generatePolicy(round, name, operations) {
  const { random } = round;
  const criteria = () => generateCriteria(round, { isPolicy: true, operations });
  const paramKind = sometimes(random, 0.5, () => random.pick(paramKinds));
  const paramRef = sometimes(random, paramKind ? 0.85 : 0.1, () => ({
    ...random.pick([
      { name: 'web-0' },
      { name: 'web-1' },
      { name: 'missing' },
      { selector: generateSelector(random) },
    ]),
    namespace: sometimes(random, 0.35, () => random.pick(['web-0', 'default'])),
    parameterNotFoundAction: random.pick(['Allow', 'Deny']),
  }));
  const matchResources = sometimes(random, 0.3, () => ({
    ...criteria(),
    ...(random.chance(0.5) && { resourceRules: undefined }),
  }));
  return {
    name,
    paramKind,
    matchConstraints: criteria(),
    ...generateConditions(random),
    binding: { paramRef, matchResources },
  };
}

function generateValidatingPolicy(round) {
  const { random } = round;
  const policy = generatePolicy(round, 'p');
  policy.binding.validationActions = random.pick([['Deny'], ['Deny'], ['Warn'], ['Warn', 'Audit']]);
  const validations = several(random, 2, () => ({
    expression: random.pick([...expressions, 'false', 'false']),
    reason: random.pick(['Forbidden', undefined]),
    messageExpression: sometimes(
      random,
      0.3,
      () => "request.resource.version + ' ' + request.name",
    ),
  }));
  if (policy.paramKind) validations.push({ expression: "params.metadata.name != 'web-1'" });
  const auditAnnotations = sometimes(random, 0.15, () => [
    { key: 'a', valueExpression: 'string(request.name)' },
  ]);
  return { ...policy, validations, auditAnnotations };
}

const applyMetadata = (fields) => ({
  patchType: 'ApplyConfiguration',
  applyConfiguration: { expression: `Object{metadata: Object.metadata{${fields}}}` },
});
const jsonPatch = (fields) => ({
  patchType: 'JSONPatch',
  jsonPatch: { expression: `[JSONPatch{${fields}}]` },
});
const calls = "object.metadata.?annotations.calls.orValue('') + 'p'";
const mutations = [
  applyMetadata(`annotations: {'calls': string(${calls})}`),
  applyMetadata("labels: {'tier': 'db'}"),
  applyMetadata("labels: {'seen': request.resource.version + namespaceObject.metadata.name}"),
  jsonPatch(`op: 'add', path: '/metadata/annotations', value: {'calls': ${calls}}`),
  jsonPatch("op: 'remove', path: '/metadata/labels/tier'"),
  jsonPatch("op: 'test', path: '/metadata/name', value: 'web-0'"),
];

const generateMutatingPolicy = (round) => ({
  ...generatePolicy(round, 'p', ['CREATE', 'UPDATE', 'CONNECT']),
  mutations: several(round.random, 2, () => round.random.pick(mutations)),
  reinvocationPolicy: round.random.pick(['Never', 'IfNeeded']),
});

/** Stores an object of each resource and tier in each namespace, and returns the endpoints. */
async function populate(session) {
  const metadata = { name: 'editors' };
  const verbs = ['get', 'create', 'update', 'patch', 'delete', 'deletecollection'];
  await session.setUp('POST', `${rbac}/clusterroles`, {
    metadata,
    rules: [{ apiGroups: ['*'], resources: ['*'], verbs }],
  });
  await session.setUp('POST', `${rbac}/clusterrolebindings`, {
    metadata,
    roleRef: { kind: 'ClusterRole', ...metadata },
    subjects: [{ kind: 'Group', ...metadata }],
  });
  await createWidgetCrd(session);
  for (const [index, tier] of tiers.entries())
    await createNamespace(session, namespaces[index], tier ? { tier } : {});
  const endpoints = (await discoverEndpoints(session)).filter(
    ({ plural, verbs }) => plurals.includes(plural) && verbs.length > 0,
  );
  for (const plural of plurals.filter((it) => it !== 'namespaces')) {
    const endpoint = endpoints.findLast((it) => it.plural === plural);
    for (const namespace of endpoint.parent.namespaced ? namespaces : [undefined])
      for (const [serial, tier] of tiers.entries()) {
        const object = withChanges(objectFor(endpoint, serial, namespace), [
          ['metadata.labels.tier', tier],
        ]);
        await session.setUp('POST', collectionOf(endpoint, namespace), object);
      }
  }
  return endpoints;
}

async function observeRequest({ session, random, endpoints }, rules) {
  const endpoint = random.pick(endpoints);
  const [verb, namespace, tier, user] = [endpoint.verbs, namespaces, tiers, users].map((list) =>
    random.pick(list),
  );
  const object = createsObject(endpoint, verb)
    ? objectFor(endpoint, tiers.length, namespace)
    : await session.setUp(
        'GET',
        `${collectionOf(endpoint, namespace)}/web-${random.integer(tiers.length)}`,
      );
  const input = `${verb} ${endpoint.id} ${namespace}/${object.metadata.name} ${tier} by ${user.name}`;
  return session.observe(input, {
    ...requestFor(endpoint, verb, object, { namespace, tier, isDryRun: true }),
    user,
    context: rules,
  });
}

const historyOf = (generateConfiguration) =>
  async function* (session, random, rounds) {
    const all = await populate(session);
    for (let count = 0; count < rounds; count++) {
      const plural = plurals[count % plurals.length];
      const endpoints = [...all.filter((it) => it.plural === plural), random.pick(all)];
      const round = { session, random, endpoints, behaviors: {} };
      const configuration = generateConfiguration(round);
      await configureAdmission(session, configuration);
      const rules = JSON.stringify([round.behaviors, configuration]);
      for (let index = 0; index < requestsPerRound; index++) yield observeRequest(round, rules);
    }
  };

// kube-apiserver runs policies and validating webhooks in no fixed order, so a round has one of each.
export const matchingTopics = [
  {
    title: 'seeded webhooks',
    rounds: 18,
    run: historyOf((round) => ({
      mutatingWebhooks: generateMutatingWebhooks(round, 4),
      validatingWebhooks: [generateWebhook(round, 'v', ['allow', 'allow', 'deny', 'fail'])],
    })),
  },
  {
    title: 'seeded validating policies',
    rounds: 45,
    quickCases: 40,
    run: historyOf((round) => ({ validatingPolicies: [generateValidatingPolicy(round)] })),
  },
  {
    title: 'seeded mutating policies',
    rounds: 18,
    ...withMutatingPolicies,
    run: historyOf((round) => ({
      mutatingPolicies: [generateMutatingPolicy(round)],
      mutatingWebhooks: generateMutatingWebhooks(round, 2),
    })),
  },
];
