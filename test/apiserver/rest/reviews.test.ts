// Tests the attributes and the results of access reviews. The fields and their rules are from
// the API reference of authorization.k8s.io/v1 and from KEP-4601.
import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { emptyRule } from '../../../apiserver/auth/authorization/authorizer.js';
import { RestFixture } from '../../support/servers/rest-fixture.js';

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
