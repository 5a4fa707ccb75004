// Compares audit events field by field: for each write in discovery, for a table of requests at
// each level, and under seeded policies and webhooks.
import { crd, crdVersion, pod } from '../../../../support/objects/objects.ts';
import {
  add,
  configureAdmission,
  createNamespace,
  everything,
  patchWith,
} from '../admission-setup.ts';
import { createAuditObserver, markerRule, markerToken } from '../audit-events.ts';
import { several, someOf, sometimes } from '../choices.ts';
import { sweep } from './sweeps.ts';

const levels = ['None', 'Metadata', 'Request', 'RequestResponse'];
const stages = ['RequestReceived', 'ResponseStarted', 'ResponseComplete'];

/** A user's token is its name. */
const filesFor = (users, { rules, ...policy }) => ({
  'audit-log-path': '',
  'audit-policy-file': JSON.stringify({
    apiVersion: 'audit.k8s.io/v1',
    kind: 'Policy',
    ...policy,
    rules: [markerRule, ...rules],
  }),
  'token-auth-file': [
    markerToken,
    ...users.map((name) => `${name},${name},1,"audited,team-${name}"`),
  ].join('\n'),
});

async function authorizeUsers(session) {
  await session.setUp('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata: { name: 'audited' },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'Group', name: 'audited' }],
  });
  const probe = { path: '/api/v1/nodes', user: { name: 'probe', groups: ['audited'] } };
  await session.waitFor(probe, ({ code }) => code === 200);
}

const prefix = '/api/v1/namespaces/shop';
const secrets = `${prefix}/secrets`;
const gadgets = '/apis/example.com/v1/namespaces/shop/gadgets';
const [stored, sent, injected] = ['stored-value', 'sent-value', 'injected-value'].map(btoa);
const secret = (name, metadata, password = sent) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, ...metadata },
  data: { password },
});
const gadget = (name) => ({
  apiVersion: 'example.com/v1',
  kind: 'Gadget',
  metadata: { name },
  spec: { size: 1 },
});
const managedFields = [
  {
    manager: 'other',
    operation: 'Update',
    apiVersion: 'v1',
    fieldsType: 'FieldsV1',
    fieldsV1: { 'f:type': {} },
  },
];

async function createObjects(session) {
  await authorizeUsers(session);
  await createNamespace(session, 'shop', { 'pod-security.kubernetes.io/audit': 'baseline' });
  await session.setUp('POST', secrets, secret('web', {}, stored));
  await session.setUp('POST', `${prefix}/pods`, pod('web'));
  const definition = crd('gadgets', 'Gadget');
  definition.spec.versions = [{ ...crdVersion('v1'), deprecated: true }];
  await session.setUp(
    'POST',
    '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
    definition,
  );
  await session.waitFor(
    { method: 'POST', path: gadgets, body: gadget('web') },
    ({ code }) => code === 201,
  );
}

/** Writes are dry runs, so that the requests can come in any order. */
const write = (method, path, body, patchType) => ({
  method,
  path: `${path}?dryRun=All&fieldManager=test`,
  body,
  patchType,
});
const accept = (kind) => ({ Accept: `application/json;as=${kind};v=v1;g=meta.k8s.io` });
const web = `${secrets}/web`;

const secretWrites = {
  create: write('POST', secrets, secret('new')),
  update: write('PUT', web, secret('web')),
  'merge patch': write('PATCH', web, { data: { password: sent } }),
  'JSON patch': write('PATCH', web, [add('/data/other', sent)], 'json'),
  apply: write('PATCH', `${secrets}/new`, secret('new'), 'apply'),
  delete: write('DELETE', web),
};

const requests = {
  ...secretWrites,
  'create with managedFields': write('POST', secrets, secret('new', { managedFields })),
  'create with stringData': write('POST', secrets, {
    ...secret('new'),
    stringData: { other: sent },
  }),
  'create with an unknown field': write('POST', secrets, { ...secret('new'), other: sent }),
  'create an existing object': write('POST', secrets, secret('web')),
  'create an invalid object': write('POST', secrets, secret('New')),
  'create from a malformed body': write('POST', secrets, { ...secret('new'), data: sent }),
  'create in another namespace': write('POST', secrets, secret('new', { namespace: 'default' })),
  'create for metadata': { ...secretWrites.create, headers: accept('PartialObjectMetadata') },
  'update a stale version': write('PUT', web, secret('web', { resourceVersion: '1' })),
  'update another UID': write('PUT', web, secret('web', { uid: 'other' })),
  'patch with managedFields': write('PATCH', web, { metadata: { managedFields } }),
  'patch to a wrong type': write('PATCH', web, { type: 1 }),
  'patch with a failing test': write(
    'PATCH',
    web,
    [{ op: 'test', path: '/data/password', value: sent }],
    'json',
  ),
  'patch a missing object': write('PATCH', `${secrets}/missing`, { data: { password: sent } }),
  'apply with a conflict': write('PATCH', web, secret('web'), 'apply'),
  'delete with options': write('DELETE', web, { dryRun: ['All'], gracePeriodSeconds: 0 }),
  deletecollection: write('DELETE', secrets),
  'deletecollection for metadata': {
    ...write('DELETE', secrets),
    headers: accept('PartialObjectMetadataList'),
  },
  'deletecollection for a Table': { ...write('DELETE', secrets), headers: accept('Table') },
  get: { path: web },
  'get a missing object': { path: `${secrets}/missing` },
  'get a Table': { path: web, headers: accept('Table') },
  'get a Table with the object': { path: `${web}?includeObject=Object`, headers: accept('Table') },
  'get a Table without the object': { path: `${web}?includeObject=None`, headers: accept('Table') },
  'get an invalid Table': { path: `${web}?includeObject=All`, headers: accept('Table') },
  'get metadata': { path: web, headers: accept('PartialObjectMetadata') },
  'get YAML': { path: web, headers: { Accept: 'application/yaml' } },
  'get metadata in protobuf': {
    path: web,
    headers: {
      Accept: 'application/vnd.kubernetes.protobuf;as=PartialObjectMetadata;v=v1;g=meta.k8s.io',
    },
  },
  'get an unsupported format': { path: web, headers: { Accept: 'text/html' } },
  'get through proxies': {
    path: web,
    headers: { 'X-Forwarded-For': '192.0.2.1, 192.0.2.2', 'X-Real-IP': '192.0.2.3' },
  },
  'get as another user': { path: web, user: { name: 'bob', groups: ['system:masters'] } },
  'get without permission': { path: web, user: { name: 'bob' } },
  'get a Namespace': { path: prefix },
  'get a status': { path: `${prefix}/pods/web/status` },
  'get a log': { path: `${prefix}/pods/web/log` },
  'get an unknown resource': { path: `${prefix}/things/web` },
  'get a deprecated kind': { path: `${prefix}/endpoints/web` },
  'get a deprecated custom resource': { path: `${gadgets}/web` },
  'create a deprecated custom resource': write('POST', gadgets, gadget('new')),
  'create a Pod that violates a standard': write(
    'POST',
    `${prefix}/pods`,
    pod('new', { hostPID: true }),
  ),
  list: { path: secrets },
  'list by name': { path: `${secrets}?fieldSelector=metadata.name%3Dweb` },
  'list a deprecated kind': { path: `${prefix}/endpoints` },
  'list a cluster-scoped kind': { path: '/apis/storage.k8s.io/v1/storageclasses' },
  'watch without permission': { path: `${secrets}?watch=true`, user: { name: 'bob' } },
  'watch with an invalid selector': { path: `${prefix}/endpoints?watch=true&labelSelector=%3D` },
  'read the version': { path: '/version' },
  'read a health check': { path: '/healthz/ping' },
  'read discovery': { path: '/apis/batch' },
  'read an unknown path': { path: '/unknown' },
};

const otherCallers = {
  watch: { path: `${prefix}/endpoints?watch=true&timeoutSeconds=1`, token: 'RequestResponse' },
  'get anonymously': { path: web, token: '' },
  'create anonymously': { ...secretWrites.create, token: '' },
  'impersonate anonymously': { path: web, token: '', user: { name: 'bob' } },
  'create with a wrong token': { ...secretWrites.create, token: 'wrong' },
};

/** Adds a line for each of a Secret's values that an event has, in whichever field. */
function withDisclosures(observed) {
  const text = JSON.stringify(observed.events);
  const values = [stored, sent, injected].filter(
    (it) => text.includes(it) || text.includes(atob(it)),
  );
  return {
    ...observed,
    lines: [...observed.lines, ...values.map((it) => `discloses ${atob(it)}`)],
  };
}

const levelRules = [
  ...levels.map((level) => ({ level, users: [level] })),
  { level: 'RequestResponse', users: ['omitManagedFields'], omitManagedFields: true },
];
const levelUsers = levelRules.flatMap(({ users }) => users);
const levelFiles = (policy) => () =>
  filesFor(levelUsers, {
    ...policy,
    rules: [...levelRules, { level: 'RequestResponse', namespaces: ['shop'] }],
  });

function generateTarget(random) {
  if (random.chance(0.15))
    return {
      nonResourceURLs: someOf(random, 2, ['*', '/version', '/healthz', '/healthz*', '/apis/*']),
    };
  const patterns = [
    'secrets',
    'secrets/*',
    'pods',
    'pods/*',
    'pods/log',
    '*/status',
    '*',
    'namespaces',
    'gadgets',
  ];
  const generateResources = () => ({
    group: random.pick(['', '', '', 'example.com', 'storage.k8s.io']),
    ...sometimes(random, 0.8, () => ({
      resources: someOf(random, 3, patterns),
      resourceNames: sometimes(random, 0.3, () => someOf(random, 2, ['web', 'new', 'shop', ''])),
    })),
  });
  return {
    namespaces: sometimes(random, 0.3, () => someOf(random, 2, ['shop', 'default', '', '*'])),
    resources: sometimes(random, 0.7, () => several(random, 2, generateResources)),
  };
}

/** A server reads its policy only once, so each round has a user, with rules of its own. */
function generateRules(random, rounds) {
  const verbs = [
    'get',
    'list',
    'watch',
    'create',
    'update',
    'patch',
    'delete',
    'deletecollection',
    '*',
  ];
  return Array.from({ length: rounds }, (_, round) => ({
    user: `user-${round}`,
    rules: several(random, 8, () => ({
      level: random.pick(levels),
      ...random.pick([
        { users: [`user-${round}`, 'bob'] },
        { userGroups: [`team-user-${round}`, '*'] },
        { users: [`user-${round}`], userGroups: [random.pick(['audited', 'system:masters'])] },
      ]),
      verbs: sometimes(random, 0.4, () => someOf(random, 4, verbs)),
      ...generateTarget(random),
      omitStages: sometimes(random, 0.3, () => someOf(random, 2, stages)),
      omitManagedFields: random.pick([undefined, true, false]),
    })),
  }));
}

const policyTopic = (title, defaults) => ({
  title,
  rounds: 15,
  files(random, rounds) {
    const all = generateRules(random, rounds);
    return filesFor(
      all.map(({ user }) => user),
      { ...defaults, rules: all.flatMap(({ rules }) => rules) },
    );
  },
  async *run(session, random, rounds, paths) {
    const observe = createAuditObserver(session, paths['audit-log-path']);
    await createObjects(session);
    for (const { user, rules } of generateRules(random, rounds))
      for (const name of someOf(random, 20, Object.keys(requests))) {
        const request = { ...requests[name], token: user, context: JSON.stringify(rules) };
        yield withDisclosures(await observe(`${name}, by ${user}`, request));
      }
  },
});

const webhookBehaviors = {
  allow: () => ({ allowed: true }),
  annotate: () => ({ allowed: true, auditAnnotations: { checked: 'true', 'not valid': 'true' } }),
  deny: () => ({ allowed: false, auditAnnotations: { denied: 'true' } }),
  fail: () => 'not a review',
  inject: () => patchWith([add('/data/injected', injected)]),
  copy: ({ oldObject }) => patchWith([add('/data/previous', oldObject?.data.password ?? '')]),
  annotation: () =>
    patchWith([{ value: { z: '<&>', a: '' }, path: '/metadata/annotations', op: 'add' }]),
  same: () => patchWith([add('/type', 'Opaque')]),
  empty: () => patchWith([]),
  inapplicable: () => patchWith([add('/missing/field', injected)]),
  mistyped: () => patchWith([add('/data', injected)]),
  undecodable: () => patchWith({ value: injected }),
};
const secretRule = { ...everything, resources: ['secrets'] };

const generateWebhooks = (random, behaviors, extraFields) =>
  several(random, 4, (index) => ({
    name: `${random.pick(behaviors)}-${index}`,
    rules: [{ ...secretRule, operations: [random.pick(['*', '*', 'CREATE', 'UPDATE'])] }],
    failurePolicy: random.chance(0.8) ? 'Ignore' : 'Fail',
    matchConditions: sometimes(random, 0.2, () => [
      { name: 'condition', expression: random.pick(['false', 'object.missing == 1']) },
    ]),
    ...extraFields?.(),
  }));

const generateAdmission = (random) => ({
  mutatingWebhooks: generateWebhooks(
    random,
    [...Object.keys(webhookBehaviors), 'inject', 'fail'],
    () => ({
      reinvocationPolicy: random.pick(['Never', 'IfNeeded']),
    }),
  ),
  validatingWebhooks: generateWebhooks(random, ['allow', 'annotate', 'fail', 'inject'], () => ({
    failurePolicy: 'Ignore',
  })),
});

const auditedPolicy = {
  name: 'audited',
  matchConstraints: { resourceRules: [{ ...secretRule, operations: ['UPDATE'] }] },
  validations: [
    { expression: 'true' },
    { expression: '1 > 2' },
    { expression: '!has(object.data.other)' },
  ],
  auditAnnotations: [
    { key: 'name', valueExpression: 'string(object.metadata.name)' },
    { key: 'absent', valueExpression: 'null' },
  ],
  binding: { validationActions: ['Audit'] },
};

export const auditTopics = [
  {
    title: 'audit events of each write in discovery',
    files: levelFiles({ omitStages: ['RequestReceived'] }),
    async *run(session, _random, _rounds, paths) {
      const observe = createAuditObserver(session, paths['audit-log-path']);
      await authorizeUsers(session);
      yield* sweep(
        session,
        {},
        {
          observe: (input, request) =>
            observe(input, { ...request, user: undefined, token: 'RequestResponse' }),
        },
      );
    },
  },
  {
    title: 'audit events at each level',
    files: levelFiles(),
    async *run(session, _random, _rounds, paths) {
      const observe = createAuditObserver(session, paths['audit-log-path']);
      await createObjects(session);
      for (const [name, request] of Object.entries(requests))
        for (const token of levelUsers)
          yield withDisclosures(await observe(`${name}, by ${token}`, { ...request, token }));
      for (const [name, request] of Object.entries(otherCallers))
        yield withDisclosures(await observe(name, request));
    },
  },
  policyTopic('audit events under seeded policies', {}),
  policyTopic('audit events under seeded policies that omit by default', {
    omitStages: ['RequestReceived'],
    omitManagedFields: true,
  }),
  {
    title: 'audit events with seeded admission',
    rounds: 25,
    files: levelFiles({ omitStages: ['RequestReceived'] }),
    async *run(session, random, rounds, paths) {
      const observe = createAuditObserver(session, paths['audit-log-path']);
      await createObjects(session);
      await configureAdmission(session, { validatingPolicies: [auditedPolicy] });
      for (let round = 0; round < rounds; round++) {
        const admission = generateAdmission(random);
        for (const { name } of Object.values(admission).flat())
          session.handlers[name] = webhookBehaviors[name.split('-')[0]];
        await configureAdmission(session, admission);
        for (const [name, request] of Object.entries(secretWrites)) {
          const token = random.pick(levels.slice(1));
          const context = JSON.stringify(admission);
          yield withDisclosures(
            await observe(`${name}, by ${token}`, { ...request, token, context }),
          );
        }
      }
    },
  },
];
