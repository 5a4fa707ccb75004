// Tests the mapping from JWT claims to a user. Error messages match kube-apiserver.
import { compileAuthenticationConfiguration } from '../../../../../apiserver/auth/authentication/oidc/config-validation.ts';
import { claimsToUser } from '../../../../../apiserver/auth/authentication/oidc/claims-to-user.ts';
import type { JsonObject } from '../../../../../apiserver/apimachinery/kube-object.ts';

const username = { claim: 'sub', prefix: 'x:' };

/**
 * Maps claims to a user. `mappings` extends claimMappings, and `more` extends the JWT authenticator
 * entry.
 */
async function mapClaims(claims: JsonObject, mappings: JsonObject = {}, more: JsonObject = {}) {
  const issuer = { url: 'https://a', audiences: ['a'] };
  const entry = { issuer, claimMappings: { username, ...mappings }, ...more };
  const [rules] = compileAuthenticationConfiguration({ jwt: [entry] }, []).jwt;
  return claimsToUser(claims, rules!); // Safe because there is one entry.
}

const emailMapping = { username: { claim: 'email', prefix: '' } };
const byExpression = (name: string) => ({ [name]: { expression: 'claims.v' } });

describe('the mapped user', () => {
  it('has the username, groups and extra values from the claims', async () => {
    const groups = { claim: 'roles', prefix: '' };
    const extra = [
      { key: 'z.example.com/a', valueExpression: '["b", "", "c"]' },
      { key: 'a.example.com/none', valueExpression: 'null' },
    ];
    expect(await mapClaims({ sub: 'jane', roles: ['a'], jti: '7' }, { groups, extra })).toEqual({
      name: 'x:jane',
      uid: '',
      groups: ['a', 'system:authenticated'],
      extra: {
        'authentication.kubernetes.io/credential-id': ['JTI=7'],
        'z.example.com/a': ['b', 'c'],
      },
    });
  });

  it('reaches userValidationRules without system:authenticated and with unescaped extra keys', async () => {
    const extra = [{ key: 'a.example.com/b__dot__c', valueExpression: '"d"' }];
    const expression = 'user.groups == [] && user.extra["a.example.com/b__dot__c"] == ["d"]';
    const rules = { userValidationRules: [{ expression }] };
    expect(await mapClaims({ sub: 'jane' }, { extra }, rules)).toMatchObject({ name: 'x:jane' });
  });
});

describe('claim mapping fails', () => {
  it.each<[JsonObject, JsonObject, string]>([
    [{}, {}, 'parse username claims "sub": claim not present'],
    [{ sub: null }, {}, 'username claim "sub" is empty'],
    [
      { sub: 5 },
      {},
      'parse username claims "sub": json: cannot unmarshal number into Go value of type string',
    ],
    [{ email: 'a@b', email_verified: false }, emailMapping, 'email not verified'],
    [{ email: 'a@b', email_verified: null }, emailMapping, 'email not verified'],
    [
      { email: 'a@b', email_verified: 'true' },
      emailMapping,
      "parse 'email_verified' claim: json: cannot unmarshal string into Go value of type bool",
    ],
    [{ v: '' }, byExpression('username'), 'empty username via CEL expression is not allowed'],
    [
      { v: null },
      byExpression('username'),
      'error evaluating username claim expression: username claim expression must return a string',
    ],
    [
      { _claim_names: { g: 'elsewhere' } },
      { groups: { claim: 'g', prefix: '' } },
      'could not expand distributed claims: they are not supported here',
    ],
    [
      { sub: 'jane', g: ['a', 5] },
      { groups: { claim: 'g', prefix: '' } },
      'parse groups claim "g": json: cannot unmarshal array into Go value of type string',
    ],
    [
      { sub: 'jane', v: 5 },
      byExpression('groups'),
      'error evaluating group claim expression: expression must return a string or a list of strings',
    ],
    [{ sub: 'jane' }, { uid: { claim: 'u' } }, 'parse uid claim "u": claim not present'],
    [
      { sub: 'jane' },
      byExpression('uid'),
      "error evaluating uid claim expression: expression 'claims.v' resulted in error: no such key: v",
    ],
  ])('for the claims %j with the mappings %j', async (claims, mappings, why) => {
    await expect(mapClaims(claims, mappings)).rejects.toMatchObject({ message: `oidc: ${why}` });
  });

  it.each<[JsonObject, string]>([
    [{}, 'required claim c not present in ID token'],
    [{ c: 'b' }, 'required claim c value does not match. Got = b, want = a'],
    [{ c: 5 }, 'parse claim c: json: cannot unmarshal number into Go value of type string'],
    [
      { c: 'a', n: 7 },
      "error evaluating claim validation expression: validation expression 'claims.n < 5' failed: too much",
    ],
    [
      { c: 'a', n: 1 },
      'error evaluating user info validation rule: validation expression \'user.uid != ""\' failed: ',
    ],
  ])('if %j violates a validation rule', async (claims, why) => {
    const rules = {
      claimValidationRules: [
        { claim: 'c', requiredValue: 'a' },
        { expression: 'claims.n < 5', message: 'too much' },
      ],
      userValidationRules: [{ expression: 'user.uid != ""' }],
    };
    const sub = 'jane';
    await expect(mapClaims({ sub, ...claims }, {}, rules)).rejects.toMatchObject({
      message: `oidc: ${why}`,
    });
  });
});

it.each([
  [{ email: 'a@b' }, emailMapping, { name: 'a@b' }],
  [{ email: 'a@b', email_verified: true }, emailMapping, { name: 'a@b' }],
  [{ email_verified: false, jti: '' }, {}, {}],
  [{ u: '7', jti: 7 }, { uid: { claim: 'u' } }, { uid: '7' }],
  [{ _claim_names: { other: 'a' } }, { groups: { claim: 'g', prefix: '' } }, {}],
  [
    { g: 'a', _claim_names: { g: 'a' } },
    { groups: { claim: 'g', prefix: 'x:' } },
    { groups: ['x:a', 'system:authenticated'] },
  ],
  [
    { 'a.b': { c: 1 } },
    { uid: { expression: 'dyn(claims.a__dot__b).map(k, k)[0] + string(size(claims))' } },
    { uid: 'c2' },
  ],
])('the claims %j with the mappings %j give a user with %j', async (claims, mappings, fields) => {
  const user = { name: 'x:jane', uid: '', groups: ['system:authenticated'], extra: {}, ...fields };
  expect(await mapClaims({ sub: 'jane', ...claims }, mappings)).toEqual(user);
});

it('an extra value must consist of strings only', async () => {
  const extra = [{ key: 'example.com/a', valueExpression: 'claims.v' }];
  await expect(mapClaims({ sub: 'jane', v: ['a', 1] }, { extra })).rejects.toThrow(
    'must return a string or a list of strings',
  );
});

it.each([
  ['dyn(claims.list)[0] == 1.0 && type(dyn(claims.list)[1]) == double', { list: [1, 2n ** 60n] }],
  ['claims.none == null && claims.yes == true', { none: null, yes: true }],
  ['!(1 in dyn(claims)) && !dyn(claims.list)[?0].hasValue()', { 1: 'a', list: [] }],
])('a rule sees that %s', async (expression, claims) => {
  expect(
    (await mapClaims({ sub: 'jane', ...claims }, {}, { claimValidationRules: [{ expression }] }))
      .name,
  ).toBe('x:jane');
});

it('userValidationRules see the mapped name and groups, and a null claim counts as empty', async () => {
  const rules = {
    userValidationRules: [{ expression: 'user.groups == [user.username]' }],
    claimValidationRules: [{ claim: 'c' }],
  };
  const extra = [{ key: 'z.example.com/a', valueExpression: 'claims.v' }];
  const user = await mapClaims(
    { v: 'a', c: null, jti: '7' },
    { ...byExpression('username'), ...byExpression('groups'), extra },
    rules,
  );
  expect([user.name, ...Object.keys(user.extra)]).toEqual([
    'a',
    'authentication.kubernetes.io/credential-id',
    'z.example.com/a',
  ]);
});

it('an expression that is too costly rejects the token', async () => {
  const claimValidationRules = [{ expression: 'string(claims.sub).contains(string(claims.sub))' }];
  await expect(
    mapClaims({ sub: 'a'.repeat(11_000) }, {}, { claimValidationRules }),
  ).rejects.toThrow('actual cost limit exceeded');
});
