// The objects of API Priority and Fairness (APF): the default ones, and the rules for writing them.
import { listChanges } from '../../observe.ts';
import { generateGroups, withChanges } from '../../topics.ts';

const apiVersion = 'flowcontrol.apiserver.k8s.io/v1';
const kinds = ['FlowSchema', 'PriorityLevelConfiguration'];
const collectionOf = (kind) => `/apis/${apiVersion}/${kind.toLowerCase()}s`;

const user = { kind: 'User', user: { name: 'ann' } };
const group = { kind: 'Group', group: { name: 'dev' } };
const account = (namespace, name) => ({
  kind: 'ServiceAccount',
  serviceAccount: { namespace, name },
});
const wildcards = [['*'], ['*', 'get']];

const schemaCases = {
  kind: 'FlowSchema',
  vary: {
    priorityLevelConfiguration: { name: 'system' },
    matchingPrecedence: 500,
    distinguisherMethod: { type: 'ByUser' },
    rules: [
      {
        subjects: [account('ci', 'builder')],
        resourceRules: [
          { verbs: ['get'], apiGroups: ['apps'], resources: ['pods'], namespaces: ['a'] },
        ],
        nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/healthz'] }],
      },
    ],
  },
  each: {
    matchingPrecedence: [10_000, 10_001],
    'rules.0.subjects.0': [
      user,
      group,
      account('ci', '*'),
      account('a.b', 'a.b'),
      { ...user, ...group },
      { kind: 'User', user: {} },
      { kind: 'Group', group: {} },
    ],
    'rules.0.resourceRules.0.verbs': [...wildcards, ['get', 'other']],
    'rules.0.resourceRules.0.apiGroups': wildcards,
    'rules.0.resourceRules.0.resources': wildcards,
    'rules.0.resourceRules.0.namespaces': wildcards,
    'rules.0.nonResourceRules.0.nonResourceURLs': [['*'], ['*', '/a']],
    'rules.0.nonResourceRules.0.nonResourceURLs.0': ['/', '/a b', '/a//b', '/a/*', '/a*', '/*/a'],
  },
  cross: {
    'rules.0.resourceRules.0.namespaces': [null],
    'rules.0.resourceRules.0.clusterScope': [true, false],
  },
};

const levelCases = {
  kind: 'PriorityLevelConfiguration',
  vary: {
    type: 'Limited',
    limited: {
      nominalConcurrencyShares: 10,
      lendablePercent: 20,
      borrowingLimitPercent: 30,
      limitResponse: { type: 'Queue', queuing: { queues: 16, handSize: 2, queueLengthLimit: 5 } },
    },
  },
  each: {
    type: ['Exempt'],
    exempt: [{}],
    'limited.lendablePercent': [100, 101],
    'limited.limitResponse': [{ type: 'Reject' }, { type: 'Reject', queuing: {} }],
    'limited.limitResponse.queuing.queues': [2, 10_000_000, 10_000_001],
  },
};

const condition = (type) => ({ type, status: 'True' });
const patches = [
  ['FlowSchema', 'exempt', {}],
  ['FlowSchema', 'catch-all', { spec: { matchingPrecedence: 5 } }],
  ['FlowSchema', 'probes', { spec: { matchingPrecedence: 5 } }],
  ...[
    ['catch-all', { limited: { lendablePercent: 5 } }],
    ['exempt', { exempt: { lendablePercent: 5 } }],
    ['exempt', { exempt: { lendablePercent: 101, nominalConcurrencyShares: -1 } }],
    ['exempt', { exempt: { lendablePercent: null, nominalConcurrencyShares: null } }],
    ['exempt', { type: 'Limited' }],
  ].map(([name, spec]) => ['PriorityLevelConfiguration', name, { spec }]),
  ...kinds.flatMap((kind) =>
    [['A', 'B'], ['A', 'A'], ['']].map((types) => [
      kind,
      'global-default/status',
      { status: { conditions: types.map(condition) } },
    ]),
  ),
];

const describeObject = ({ metadata: { annotations, generation }, spec }, sent = {}) =>
  listChanges({ spec: sent.spec }, { annotations, generation, spec });

async function observeWrite(session, input, { path, ...request }) {
  const { code, body } = await session.send({ ...request, path: `${path}?dryRun=All` });
  const causes = body.details?.causes.map(({ field, message }) => `${field}: ${message}`);
  const lines = [`code ${code}`, ...(causes ?? describeObject(body, request.body))];
  return { input: JSON.stringify(input), lines };
}

const createTopic = (table) => ({
  title: `APF rules for a new ${table.kind}`,
  async *run(session) {
    const [{ object, cases }] = generateGroups({ ...table, at: 'spec' });
    const path = collectionOf(table.kind);
    for (const changes of cases) {
      const body = { ...withChanges(object, changes), apiVersion };
      yield observeWrite(session, changes, { method: 'POST', path, body });
    }
  },
});

async function* observeDefaults(session, kind) {
  const path = collectionOf(kind);
  const hasStatus = ({ status }) => kind !== 'FlowSchema' || status.conditions !== undefined;
  const { body } = await session.waitFor({ path }, (list) => list.body.items.every(hasStatus));
  for (const item of body.items) {
    const status = listChanges({}, item.status).filter((line) => !line.includes('Time = '));
    yield { input: `${kind} ${item.metadata.name}`, lines: [...describeObject(item), ...status] };
  }
  const headers = { Accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' };
  const { columnDefinitions, rows } = (await session.send({ path, headers })).body;
  const lines = rows.map(({ cells }, row) =>
    columnDefinitions
      .map(({ name }, column) => `${name} ${name === 'Age' ? `of row ${row}` : cells[column]}`)
      .join(),
  );
  yield { input: `${kind} table`, lines };
}

export const flowControlTopics = [
  {
    title: 'APF default objects',
    async *run(session) {
      for (const kind of kinds) yield* observeDefaults(session, kind);
      // An update does not report the errors of unchanged fields, so this is a create.
      const schemas = collectionOf('FlowSchema');
      const { spec } = await session.setUp('GET', `${schemas}/exempt`);
      const exempt = { metadata: { name: 'exempt' }, spec };
      yield session.observe('create exempt again', { method: 'POST', path: schemas, body: exempt });
      for (const [kind, name, body] of patches) {
        const path = `${collectionOf(kind)}/${name}`;
        yield observeWrite(session, [kind, name, body], { method: 'PATCH', path, body });
      }
    },
  },
  createTopic(levelCases),
  createTopic(schemaCases),
];
