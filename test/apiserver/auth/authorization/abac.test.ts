// The cases follow "Using ABAC Authorization" in the Kubernetes documentation. kube-apiserver 1.34
// agrees on each subject, except for `*` beside a name, which differences.md lists.
import { AbacAuthorizer } from '../../../../apiserver/auth/authorization/abac.ts';
import { anonymousUser, attributesOf, userOf } from '../attributes.ts';

const apiVersion = 'abac.authorization.kubernetes.io/v1beta1';
const policy = (spec) => ({ apiVersion, kind: 'Policy', spec });
const open = (...policies) =>
  new AbacAuthorizer(policies.map((each) => JSON.stringify(each)).join('\n'));
const users = [userOf('anna', ['dev', 'system:authenticated']), userOf('otto'), anonymousUser];
const listAllowedUsers = (authorizer) =>
  users
    .filter((user) => authorizer.authorize(attributesOf('get /api', user)).allowed)
    .map(({ name }) => name);

describe('an ABAC policy', () => {
  it.each([
    [{ user: 'anna' }, ['anna']],
    [{ group: 'dev' }, ['anna']],
    [{ user: 'otto', group: 'dev' }, []],
    [{ user: '*' }, ['anna', 'otto']],
    [{ group: '*' }, ['anna', 'otto']],
    [{ group: 'system:unauthenticated' }, ['system:anonymous']],
  ])('for %j applies to %j, with or without an apiVersion', (subject, names) => {
    expect(listAllowedUsers(open(policy({ ...subject, nonResourcePath: '*' })))).toEqual(names);
    expect(listAllowedUsers(open(subject))).toEqual(names);
  });

  it.each([
    [{}, []],
    [{ user: '*', group: 'dev' }, ['anna']],
    [{ user: 'otto', group: '*' }, ['otto']],
  ])(
    'for %j applies to %j, and to all authenticated users without an apiVersion',
    (subject, names) => {
      expect(listAllowedUsers(open(policy({ ...subject, nonResourcePath: '*' })))).toEqual(names);
      expect(listAllowedUsers(open(subject))).toEqual(['anna', 'otto']);
    },
  );

  const user = 'anna';
  it.each([
    [
      policy({ user, namespace: 'a', resource: 'pods' }),
      ['delete pods a/x'],
      ['get pods b/x', 'list pods', 'get secrets a/x', 'get pods.apps a/x', 'get /api'],
    ],
    [
      policy({ user, namespace: '*', resource: '*', apiGroup: '*', readonly: true }),
      ['get nodes x', 'list jobs.batch a/', 'watch pods'],
      ['patch pods a/x'],
    ],
    [policy({ user, nonResourcePath: '/logs/*' }), ['post /logs/a'], ['get /api', 'list pods']],
    [{ user, resource: 'jobs' }, ['list jobs.batch a/'], ['list pods a/', 'get /api']],
    [{ user, namespace: 'a' }, ['list pods a/'], ['list pods b/', 'get /api']],
  ])('%j allows %j and not %j', (line, allowed, denied) => {
    const isAllowed = (request) => open(line).authorize(attributesOf(request)).allowed;
    expect([...allowed, ...denied].filter(isAllowed)).toEqual(allowed);
  });

  it('for resources does not allow the empty path of an access review', () => {
    const request = { ...attributesOf('get /'), path: '' };
    expect(open(policy({ user, resource: '*' })).authorize(request).allowed).toBe(false);
  });

  it("is listed among its user's rules in its namespace", () => {
    const authorizer = open(
      policy({ user, namespace: 'a', resource: 'jobs', apiGroup: 'batch', readonly: true }),
      policy({ user, namespace: '*', nonResourcePath: '/api' }),
      policy({ user, namespace: 'b', resource: 'pods' }),
      policy({ user: 'otto', namespace: 'a', resource: 'pods' }),
    );
    const none = { apiGroups: [], resources: [], resourceNames: [], nonResourceURLs: [] };
    expect(authorizer.rulesOf(users[0], 'a')).toEqual({
      missing: '',
      rules: [
        { ...none, verbs: ['get', 'list', 'watch'], apiGroups: ['batch'], resources: ['jobs'] },
        { ...none, verbs: ['*'], nonResourceURLs: ['/api'] },
      ],
    });
  });

  it.each([
    [[], 'expected a JSON object'],
    [{ apiVersion }, `expected a Policy of ${apiVersion}`],
    [{ kind: 'Policy' }, `expected a Policy of ${apiVersion}`],
    ...['user', 'group', 'apiGroup', 'resource', 'namespace', 'nonResourcePath', 'readonly'].map(
      (field) => [policy({ [field]: 1 }), 'json: cannot unmarshal number'],
    ),
  ])('%j is rejected with its line number', (line, message) => {
    expect(() => new AbacAuthorizer(`  # Comment\n \n${JSON.stringify(line)}`)).toThrow(
      `line 3: ${message}`,
    );
  });
});

it('one matching ABAC policy among others is enough, and a legacy one for a resource lists no path', () => {
  const authorizer = open({ user: 'otto' }, { user: 'anna', resource: 'pods' });
  expect(['list pods', 'get /api'].map((line) => authorizer.authorize(attributesOf(line)))).toEqual(
    [
      { allowed: true, reason: '' },
      { allowed: false, reason: 'No policy matched.' },
    ],
  );
  expect(authorizer.rulesOf(users[0], 'a').rules).toMatchObject([{ resources: ['pods'] }]);
});
