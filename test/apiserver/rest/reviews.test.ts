// Tests the attributes and the results of access reviews. The fields and their rules are from
// the API reference of authorization.k8s.io/v1 and from KEP-4601.
import { emptyRule } from '../../../apiserver/auth/authorization/authorizer.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';
import { countLargeSteps, openRest } from './open-rest.ts';

let fixture, asked, answer;
beforeAll(async () => {
  function respond(attributes) {
    asked = attributes;
    return answer;
  }
  const overrides = { authorizer: { authorize: respond }, ruleResolver: { rulesOf: respond } };
  fixture = await new RestFixture(undefined, undefined, overrides).open();
});
afterAll(() => fixture.close());
beforeEach(() => {
  answer = { allowed: true, reason: '' };
});

async function review(resource, spec, group = 'authorization.k8s.io') {
  return (await fixture.create({ group, resource, body: { spec } })).status;
}
const reviewAccess = (resourceAttributes) =>
  review('subjectaccessreviews', { user: 'anna', resourceAttributes });
const nonResourceAttributes = { verb: 'get', path: '/api' };
const requirement = (operator, ...values) => ({ key: 'a', operator, values });

describe('an access review', () => {
  it('asks about every attribute of its subject and resource', async () => {
    const subject = { uid: '1', groups: ['dev'], extra: { scope: ['a'] } };
    const target = {
      group: 'apps',
      version: 'v1',
      subresource: 'scale',
      namespace: 'default',
      name: 'a',
    };
    const resourceAttributes = { ...target, verb: 'get', resource: 'deployments' };
    await review('localsubjectaccessreviews', { ...subject, user: 'anna', resourceAttributes });
    expect([asked.user, asked.verb, asked.resource]).toEqual([
      { ...subject, name: 'anna' },
      'get',
      { ...target, plural: 'deployments' },
    ]);
    await review('subjectaccessreviews', { groups: ['dev'], resourceAttributes: {} });
    expect(asked.resource.version).toBe('*');
    await review('selfsubjectaccessreviews', { nonResourceAttributes });
    expect(asked).toMatchObject({
      ...nonResourceAttributes,
      user: { name: 'admin' },
      resource: undefined,
    });
  });

  it.each([
    [{ allowed: false, reason: '' }, { allowed: false }],
    [
      { allowed: true, reason: 'why' },
      { allowed: true, reason: 'why' },
    ],
    [
      { allowed: false, reason: '', isFinal: true, error: 'down' },
      { allowed: false, denied: true, evaluationError: 'down' },
    ],
  ])('reports the decision %j', async (decision, status) => {
    answer = decision;
    expect(await reviewAccess({})).toEqual(status);
  });

  it.each([
    ['field', { rawSelector: 'a=1' }, ['a = 1'], undefined],
    [
      'field',
      { requirements: [requirement('In', '1'), requirement('NotIn', '!')] },
      ['a = 1', 'a != !'],
      undefined,
    ],
    [
      'field',
      { requirements: [requirement('In', '1', '2'), requirement('Near', '1')] },
      [],
      'ignored',
    ],
    ['label', { rawSelector: 'a b' }, [], 'ignored'],
    [
      'label',
      {
        requirements: [
          requirement('In', '1'),
          requirement('NotIn', '2'),
          ...['Exists', 'DoesNotExist', 'Near'].map((it) => requirement(it)),
        ],
      },
      ['a in 1', 'a notin 2', 'a exists ', 'a ! '],
      'partially ignored',
    ],
  ])('passes on the %s selector %j as %j', async (type, selector, expected, problem) => {
    const { evaluationError } = await reviewAccess({ [`${type}Selector`]: selector });
    const passed = asked.resource.selection()[`${type}s`];
    expect(
      passed.map((it) => `${it.key ?? it.path} ${it.operator} ${it.values ?? it.value}`),
    ).toEqual(expected);
    expect(evaluationError).toBe(
      problem && `spec.resourceAttributes.${type}Selector ${problem} due to parse error`,
    );
  });

  it.each([
    ['', {}, 'resourceAttributes'],
    ['', { resourceAttributes: {}, nonResourceAttributes }, 'nonResourceAttributes'],
    ['', { user: '', nonResourceAttributes }, 'user'],
    ['local', { nonResourceAttributes }, 'nonResourceAttributes'],
    ['local', { resourceAttributes: { namespace: 'other' } }, 'resourceAttributes.namespace'],
    ...[
      ['fieldSelector', {}, 'requirements'],
      ['fieldSelector', { requirements: [requirement('In')] }, 'requirements[0].values'],
      ['fieldSelector', { requirements: [{ operator: 'Exists', key: '' }] }, 'requirements[0].key'],
      [
        'labelSelector',
        { requirements: [{ operator: 'Exists', key: 'a!' }] },
        'requirements[0].key',
      ],
      ['labelSelector', { rawSelector: 'a', requirements: [requirement('Exists')] }, 'rawSelector'],
      ['labelSelector', { requirements: [requirement('In', ...'a'.repeat(1000))] }, 'requirements'],
    ].map(([name, selector, field]) => [
      '',
      { resourceAttributes: { [name]: selector } },
      `resourceAttributes.${name}.${field}`,
    ]),
  ])('is invalid, case %#', async (prefix, spec, field) => {
    await expect(
      review(`${prefix}subjectaccessreviews`, { user: 'anna', ...spec }),
    ).rejects.toMatchObject({
      code: 422,
      details: { causes: [{ field: `spec.${field}` }] },
    });
  });
});

it.each([
  [{ missing: '' }, { incomplete: false }],
  [
    { missing: 'why', hasMore: true },
    { incomplete: true, evaluationError: 'why' },
  ],
])('a rules review separates resources from paths, and reports %j', async (result, status) => {
  const resourceRules = [
    { verbs: ['get'], apiGroups: [''], resources: ['pods'], resourceNames: ['a'] },
  ];
  const nonResourceRules = [{ verbs: ['get'], nonResourceURLs: ['/api'] }];
  answer = {
    ...result,
    rules: [...resourceRules, ...nonResourceRules].map((rule) => ({ ...emptyRule, ...rule })),
  };
  expect(await review('selfsubjectrulesreviews', { namespace: 'a' })).toEqual({
    ...status,
    resourceRules,
    nonResourceRules,
  });
  await expect(review('selfsubjectrulesreviews', {})).rejects.toThrow('no namespace on request');
});

it('a token review authenticates only a valid token', async () => {
  const check = (spec) => review('tokenreviews', spec, 'authentication.k8s.io');
  const user = { username: 'admin', groups: ['system:masters'] };
  expect(await check({ token: 'good' })).toEqual({ authenticated: true, user, audiences: ['api'] });
  expect(await check({ token: 'good', audiences: ['vault'] })).toMatchObject({
    audiences: ['vault'],
  });
  expect(await check({ token: 'bad' })).toEqual({ user: {}, error: 'invalid bearer token' });
  await expect(check({})).rejects.toThrow('token is required');
});

it.each([
  [9998, 'allowed'],
  [9999, 'spec.groups, spec.extra: Too many: 10001'],
])('an access review with %i groups and an extra value is %s', async (count, text) => {
  const spec = { groups: Array(count).fill('a'), extra: { a: ['b'] }, nonResourceAttributes };
  expect(await review('subjectaccessreviews', spec).then(JSON.stringify, String)).toContain(text);
});

it('an access review accepts a selector of 1,000 parts, and any field key', async () => {
  const requirements = [{ ...requirement('In', ...'a'.repeat(999)), key: '!' }];
  expect((await reviewAccess({ fieldSelector: { requirements } })).allowed).toBe(true);
  expect([asked.path, asked.fairnessKey]).toEqual(['', 'admin']);
});

it.each([
  ['', { name: 'a', managedFields: [{}] }, /metadata: .* must be empty$/],
  ['', { resourceVersion: '1' }, /must be empty$/],
  ['local', { name: 'a' }, /must be empty except for namespace$/],
  ['', { managedFields: [{}], uid: 'a' }, /allowed/],
  ['local', { managedFields: [{}] }, /allowed/],
])('a %ssubjectaccessreview with the metadata %j gets %s', async (prefix, metadata, outcome) => {
  const body = { metadata, spec: { user: 'a', resourceAttributes: { namespace: 'default' } } };
  const request = {
    group: 'authorization.k8s.io',
    resource: `${prefix}subjectaccessreviews`,
    body,
  };
  expect(await fixture.create(request).then(JSON.stringify, String)).toMatch(outcome);
});

it.each([
  [2 ** 16, 0, 'why'],
  [2 ** 21, 2, 'why'],
  [2 ** 21 + 1, 2, 'why, only 1 of 2 rules are listed'],
])(
  'a rules review of %i bytes yields %i times, and reports %j',
  async (size, count, evaluationError) => {
    // A rule with one string has an overhead of 63 bytes.
    answer = {
      missing: 'why',
      rules: ['x'.repeat(size - 2 * 63), ''].map((verb) => ({ ...emptyRule, verbs: [verb] })),
    };
    const request = {
      group: 'authorization.k8s.io',
      resource: 'selfsubjectrulesreviews',
      body: { spec: { namespace: 'a' } },
    };
    let response;
    expect(await countLargeSteps(async () => (response = await fixture.create(request)))).toBe(
      count,
    );
    expect([response.spec, response.status.evaluationError, response.status.incomplete]).toEqual([
      {},
      evaluationError,
      size > 2 ** 21,
    ]);
  },
);

it('reviews report the whole user, and the audiences in the order of the request', async () => {
  const details = { uid: '1', groups: ['g'], extra: { a: ['b'] } };
  const user = { name: 'anna', ...details };
  const rest = await openRest({ reviewToken: () => ({ user, audiences: ['b', 'a'] }) });
  expect(await rest.send('create selfsubjectreviews', {}, { user })).toMatchObject({
    metadata: { creationTimestamp: '2026-01-01T00:00:00Z' },
    status: { userInfo: { username: 'anna', ...details } },
  });
  const { metadata, status } = await rest.send('create tokenreviews', {
    spec: { token: 't', audiences: ['a', 'c', 'b'] },
  });
  expect([metadata, status.audiences]).toEqual([{}, ['a', 'b']]);
  expect((await rest.send('list componentstatuses')).items).toEqual([]);
  expect(await rest.outcome('get componentstatuses/a')).toMatch(/^404/);
});

it('the simulation answers for metrics, and for no review', async () => {
  const rest = await openRest({ simulation: { readMetrics: () => 'metrics' } });
  const resource = {
    group: 'metrics.k8s.io',
    plural: 'pods',
    verbs: ['list', 'create'],
    virtual: true,
  };
  expect(await rest.send('list pods', undefined, { resource })).toBe('metrics');
  expect((await rest.send('create selfsubjectreviews', {})).kind).toBe('SelfSubjectReview');
  rest.deps.simulation = undefined;
  for (const verb of ['list', 'create'])
    expect(await rest.outcome(`${verb} pods`, {}, { resource })).toMatch(/^405/);
});

it('a rule without verbs has null in their place, as in Go', async () => {
  answer = { missing: '', rules: [emptyRule] };
  expect((await review('selfsubjectrulesreviews', { namespace: 'a' })).resourceRules).toEqual([
    { verbs: null },
  ]);
});
