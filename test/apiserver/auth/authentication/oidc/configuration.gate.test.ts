// Tests the validation of AuthenticationConfiguration. The expected messages were recorded from
// kube-apiserver 1.34 with the same files.
import {
  parseAuthenticationConfiguration,
  configurationFromOidcFlags,
} from '../../../../../apiserver/auth/authentication/oidc/configuration.ts';
import { compileAuthenticationConfiguration } from '../../../../../apiserver/auth/authentication/oidc/config-validation.ts';
import { usesClaim } from '../../../../../apiserver/auth/authentication/oidc/expressions.ts';
import { root } from '../../../../support/certificates/ca-hierarchy.ts';

const header = 'apiVersion: apiserver.config.k8s.io/v1beta1\nkind: AuthenticationConfiguration\n';
const ownIssuer = 'https://kubernetes.default.svc';

function validationError(text: string): string {
  try {
    compileAuthenticationConfiguration(parseAuthenticationConfiguration(text), [ownIssuer]);
  } catch (error) {
    return error instanceof Error ? error.message : '';
  }
  return '';
}

describe('a file that cannot be decoded', () => {
  it.each([
    ['', 'empty config data'],
    ['kind: AuthenticationConfiguration\njwt: []\n', "Object 'apiVersion' is missing"],
    [
      `${header}jwt:
- issuer: {url: https://a, audiences: [a, b], foo: 1}
  claimMappings: {username: {claim: sub}}
  claimMappings: {username: {claim: sub}}
`,
      'strict decoding error: yaml: unmarshal errors:\n  line 6: key "claimMappings" already set in map, unknown field "jwt[0].issuer.foo"',
    ],
    [
      `${header}jwt: [{issuer: {url: 5}}]`,
      'json: cannot unmarshal number into field jwt[0].issuer.url of type string',
    ],
  ])('is rejected: %j', (text, why) => {
    expect(validationError(text)).toBe(why);
  });
});

it('reports all validation errors together', () => {
  expect(
    validationError(`${header}jwt:
- issuer: {url: https://a, audiences: [a, b]}
  claimMappings: {username: {claim: sub}, extra: [{key: foo, valueExpression: "claims."}, {key: k8s.io/a, valueExpression: "claims.a"}]}
  claimValidationRules: [{expression: "claims.a"}, {expression: "claims.b + 'x'"}, {}]
  userValidationRules: [{expression: "user.nam == 'x'"}]
`),
  ).toBe(
    `invalid authentication configuration: [jwt[0].issuer.audienceMatchPolicy: Invalid value: "": audienceMatchPolicy must be MatchAny for multiple audiences, jwt[0].claimValidationRules[0].expression: Invalid value: "claims.a": must evaluate to bool, jwt[0].claimValidationRules[1].expression: Invalid value: "claims.b + 'x'": must evaluate to bool, jwt[0].claimValidationRules[2]: Required value: claim or expression is required, jwt[0].claimMappings.username.prefix: Required value: prefix is required when claim is set. It can be set to an empty string to disable prefixing, jwt[0].claimMappings.extra[0].key: Invalid value: "foo": must be a domain-prefixed path (such as "acme.io/foo"), jwt[0].claimMappings.extra[0].valueExpression: Invalid value: "claims.": compilation failed: ERROR: <input>:1:8: Syntax error: no viable alternative at input '.'
 | claims.
 | .......^, jwt[0].claimMappings.extra[1].key: Invalid value: "k8s.io/a": k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use, jwt[0].userValidationRules[0].expression: Invalid value: "user.nam == 'x'": compilation failed: ERROR: <input>:1:5: undefined field 'nam'
 | user.nam == 'x'
 | ....^]`,
  );
  expect(
    validationError(`${header}anonymous: {enabled: true, conditions: [{path: /x}]}
jwt:
- issuer: {url: https://b, audiences: [a], certificateAuthority: zz, discoveryURL: "http://u:p@a/x?a=1#b"}
  claimMappings: {username: {expression: "claims.email", prefix: ''}, uid: {claim: a, expression: b}}
`),
  ).toBe(
    `invalid authentication configuration: [jwt[0].issuer.discoveryURL: Invalid value: "http://u:p@a/x?a=1#b": URL scheme must be https, jwt[0].issuer.discoveryURL: Invalid value: "http://u:p@a/x?a=1#b": URL must not contain a username or password, jwt[0].issuer.discoveryURL: Invalid value: "http://u:p@a/x?a=1#b": URL must not contain a query, jwt[0].issuer.discoveryURL: Invalid value: "http://u:p@a/x?a=1#b": URL must not contain a fragment, jwt[0].issuer.certificateAuthority: Invalid value: "<omitted>": data does not contain any valid RSA or ECDSA certificates, jwt[0].claimMappings.username.prefix: Invalid value: "": may not be specified when expression is set, jwt[0].claimMappings.uid: Invalid value: "": claim and expression can't both be set]`,
  );
});

describe('an issuer', () => {
  const withIssuer = (issuer: string, username = '{claim: sub, prefix: ""}'): string =>
    `${header}jwt:\n- issuer: ${issuer}\n  claimMappings: {username: ${username}}\n`;

  it.each([
    [withIssuer('{url: http://a, audiences: [a]}'), 'URL scheme must be https'],
    [withIssuer(`{url: "${ownIssuer}", audiences: [a]}`), `disallowed issuers: [${ownIssuer}]`],
    [withIssuer('{url: https://a}'), 'at least one jwt[0].issuer.audiences is required'],
    [withIssuer('{url: "https://@a", audiences: [a]}'), 'must not contain a username or password'],
    [withIssuer('{url: "https://a b", audiences: [a]}'), 'parse "https://a b": invalid URL'],
    [
      withIssuer('{url: https://a, discoveryURL: "https://a//", audiences: [a]}'),
      'discoveryURL must be different from URL',
    ],
    [
      withIssuer('{url: https://a, audiences: [a, a], audienceMatchPolicy: MatchAny}'),
      'jwt[0].issuer.audiences[1]: Duplicate value: "a"',
    ],
    [
      withIssuer(
        `{url: https://a, audiences: [a], certificateAuthority: ${JSON.stringify('-----BEGIN CERTIFICATE-----\nYQ==\n-----END CERTIFICATE-----\n')}}`,
      ),
      'jwt[0].issuer.certificateAuthority: Invalid value: "<omitted>": x509: malformed certificate',
    ],
    [
      withIssuer('{url: https://a, audiences: [a], egressSelectorType: cluster}'),
      'oidc: egress lookup required with egress selector type "cluster"',
    ],
    [
      withIssuer('{url: https://a, audiences: [a]}', '{expression: "claims.?email.orValue(\'\')"}'),
      'claims.email_verified must be used in claimMappings.username.expression',
    ],
    [
      `${withIssuer('{url: https://a, audiences: [a]}')}- issuer: {url: https://a, audiences: [a]}
  claimMappings: {username: {claim: sub, prefix: ""}}`,
      'jwt[1].issuer.url: Duplicate value: "https://a"',
    ],
  ])('is rejected: %s', (text, why) => {
    expect(validationError(text)).toContain(why);
  });

  it('can iterate over a claim only through dyn()', () => {
    const over = (list: string): string => {
      const username = `{expression: "${list}.filter(x, x != 'a').join()"}`;
      return validationError(withIssuer('{url: https://a, audiences: [a]}', username));
    };
    expect(over('claims.a')).toContain("expression of type 'any' cannot be range");
    expect(over('dyn(claims.a)')).toBe('');
  });

  it('can use the email claim as the username if the expression checks email_verified', () => {
    const name = 'claims.email_verified ? claims.email : claims.sub';
    expect(
      validationError(withIssuer('{url: https://a, audiences: [a]}', `{expression: "${name}"}`)),
    ).toBe('');
  });
});

it('reports only the Duplicate error for a duplicated entry', () => {
  expect(
    validationError(`${header}jwt:
- issuer: {url: https://a, audiences: [a]}
  claimMappings: {username: {claim: sub, prefix: ''}, extra: [{key: a.b/c, valueExpression: claims.a}, {key: a.b/c, valueExpression: "claims."}]}
  claimValidationRules: [{claim: a}, {claim: a}, {expression: "5"}, {expression: "5"}]
  userValidationRules: [{expression: "true"}, {expression: "true"}]
`),
  ).toBe(
    'invalid authentication configuration: [jwt[0].claimValidationRules[1].claim: Duplicate value: "a", jwt[0].claimValidationRules[2].expression: Invalid value: "5": must evaluate to bool, jwt[0].claimValidationRules[3].expression: Duplicate value: "5", jwt[0].claimMappings.extra[1].key: Duplicate value: "a.b/c", jwt[0].userValidationRules[1].expression: Duplicate value: "true"]',
  );
});

it('reports only the count if there are more than 64 issuers', () => {
  const jwt = Array.from({ length: 65 }, () => '{}').join(', ');
  const anonymous = 'anonymous: {conditions: [{path: /x}]}\n';
  expect(validationError(`${header}${anonymous}jwt: [${jwt}]`)).toBe(
    'invalid authentication configuration: jwt: Too many: 65: must have at most 64 items',
  );
  expect(validationError(header + anonymous)).toBe(
    'invalid authentication configuration: anonymous.conditions: Invalid value: [{"Path":"/x"}]: enabled should be set to true when conditions are defined',
  );
});

/** Returns the error for one authenticator with these changes to a valid one. */
function errorOfEntry({ issuer, mappings, ...rules }) {
  const entry = {
    issuer: { url: 'https://a', audiences: ['a'], ...issuer },
    claimMappings: { username: { claim: 'sub', prefix: '' }, ...mappings },
    ...rules,
  };
  return validationError(`${header}jwt: [${JSON.stringify(entry)}]`);
}
const extraOf = (key, valueExpression = 'claims.a') => [{ key, valueExpression }];
const email = { expression: 'claims.email' };

it.each([
  [{ issuer: { url: '' } }, 'issuer.url: Required'],
  [{ issuer: { url: 'http://a/https:' } }, 'issuer.url: Invalid'],
  [{ issuer: { audiences: [''] } }, 'issuer.audiences[0]: Required'],
  [{ issuer: { audienceMatchPolicy: 'MatchAll' } }, 'issuer.audienceMatchPolicy: Invalid'],
  [{ issuer: { egressSelectorType: 'etcd' } }, 'issuer.egressSelectorType: Invalid'],
  [{ mappings: { username: {} } }, 'claimMappings.username: Required'],
  [{ mappings: { groups: { claim: 'a' } } }, 'claimMappings.groups.prefix: Required'],
  [{ mappings: { uid: { expression: 'user.uid' } } }, 'claimMappings.uid.expression: Invalid'],
  [{ mappings: { extra: extraOf('example.com/A') } }, 'claimMappings.extra[0].key: Invalid'],
  [
    { mappings: { extra: extraOf('authentication.kubernetes.io/node-name') } },
    'claimMappings.extra[0].key: Invalid',
  ],
  [
    { mappings: { extra: extraOf('example.com/a', '') } },
    'claimMappings.extra[0].valueExpression: Required',
  ],
  [
    { mappings: { username: email, extra: extraOf('example.com/a', 'claims.a.email_verified') } },
    'claimMappings.username.expression: Invalid',
  ],
  [
    { claimValidationRules: [{ claim: 'a', expression: 'true' }] },
    'claimValidationRules[0]: Invalid value: "a"',
  ],
  [
    { claimValidationRules: [{ claim: 'a', message: 'b' }] },
    'claimValidationRules[0].message: Invalid',
  ],
  [
    { claimValidationRules: [{ expression: 'true', requiredValue: 'b' }] },
    'claimValidationRules[0].requiredValue: Invalid',
  ],
  [{ userValidationRules: [{}] }, 'userValidationRules[0].expression: Required'],
])('an authenticator with %j has the one error %s', (changes, error) => {
  expect(errorOfEntry(changes)).toContain(`configuration: jwt[0].${error}`);
});

it.each([
  { issuer: { url: 'https://a/b//c@d', audienceMatchPolicy: 'MatchAny' } },
  { mappings: { extra: extraOf('notk8s.io/a') } },
  {
    mappings: { username: email, extra: extraOf('example.com/a', 'string(claims.email_verified)') },
  },
  {
    mappings: { username: email },
    claimValidationRules: [{ expression: 'claims.?email_verified.orValue(true) == true' }],
  },
  { mappings: { username: { expression: 'claims.?name.orValue(claims.a.?email.orValue(""))' } } },
  { claimValidationRules: [{ claim: 'a', message: '' }] },
])('an authenticator with %j is valid', (changes) => {
  expect(errorOfEntry(changes)).toBe('');
});

it('anonymous access can be switched off', () => {
  const { anonymous } = compileAuthenticationConfiguration({ anonymous: { enabled: false } }, []);
  expect(anonymous).toEqual({ isEnabled: false, paths: [] });
});

it("email_verified of another variable does not count as a check of the token's", () => {
  const claimValidationRules = [
    { expression: 'dyn(claims.friends).all(it, it.email_verified == true)' },
  ];
  expect(errorOfEntry({ mappings: { username: email }, claimValidationRules })).toContain(
    'claims.email_verified must be used',
  );
});

it.each([
  ['sub', '', 'https://a#'],
  ['email', '', ''],
  ['sub', '-', ''],
  ['sub', 'x:', 'x:'],
  ['email', 'x:', 'x:'],
])(
  'the flags for the claim %s and the prefix %j give the prefix %j',
  (claim, usernamePrefix, prefix) => {
    for (const groupsClaim of ['', 'roles']) {
      const flags = {
        issuerUrl: 'https://a',
        clientId: 'b',
        usernameClaim: claim,
        usernamePrefix,
        groupsClaim,
        groupsPrefix: 'g:',
        requiredClaims: { c: 'd' },
      };
      expect(configurationFromOidcFlags(flags, 'pem').jwt).toEqual([
        {
          issuer: { url: 'https://a', audiences: ['b'], certificateAuthority: 'pem' },
          claimMappings: {
            username: { claim, prefix },
            groups: groupsClaim ? { claim: 'roles', prefix: 'g:' } : undefined,
          },
          claimValidationRules: [{ claim: 'c', requiredValue: 'd' }],
        },
      ]);
    }
  },
);

it("64 issuers are allowed, if they share no URL with each other or with the cluster's", () => {
  function compileWith(discoveryURL, ownIssuers = []) {
    const jwt = Array.from({ length: 64 }, (_, index) => ({
      issuer: {
        url: `https://a/${index}`,
        discoveryURL,
        audiences: ['a', 'b'],
        audienceMatchPolicy: 'MatchAny',
      },
      claimMappings: { username: { claim: 'sub', prefix: '' } },
    }));
    return compileAuthenticationConfiguration({ jwt }, ownIssuers);
  }
  expect(compileWith('')).toMatchObject({ jwt: { length: 64 }, anonymous: undefined });
  expect(() => compileWith('https://b')).toThrow('jwt[1].issuer.discoveryURL: Duplicate value');
  expect(() => compileWith('', ['z', 'https://a/0'])).toThrow(
    'disallowed issuers: [https://a/0 z]',
  );
});

it.each([
  [{ issuer: { certificateAuthority: root.key + root.certificate } }, /^$/],
  [{ issuer: { url: 'https://a/b?' } }, /^$/],
  [{ issuer: { url: 'https://a#b?c' } }, /^[^,]*a fragment$/],
  [{ issuer: { egressSelectorType: 'controlplane' } }, /egress lookup required/],
  [{ issuer: { egressSelectorType: 'etcd' } }, /must be either controlplane or cluster$/],
  [{ issuer: { audienceMatchPolicy: 'All' } }, /must be empty or MatchAny for single audience$/],
  [{ mappings: { extra: extraOf('example.com/A') } }, /must be lowercase$/],
  [{ userValidationRules: [{}, {}] }, /\[1\].expression: Required value\]$/],
  [{ claimValidationRules: [{ claim: 'a', message: 'b' }] }, /when claim is set$/],
  [
    { claimValidationRules: [{ expression: 'true', requiredValue: 'b' }] },
    /when expression is set$/,
  ],
  ...[
    { claimValidationRules: [{ expression: 'claims.email_verified' }] },
    { claimValidationRules: [{ expression: "dyn(claims) != 'email_verified'" }] },
  ].map((rules) => [{ mappings: { username: email }, ...rules }, /email_verified must be used/]),
])('an authenticator gets the expected message, case %#', (changes, pattern) => {
  expect(errorOfEntry(changes)).toMatch(pattern);
});

it.each(["claims == 'email'", 'claims.email +'])(
  'the expression %s does not read the claim email',
  (text) => {
    expect(usesClaim(text, 'email')).toBe(false);
  },
);

it.each(['v1alpha1', 'v1'])('a configuration of %s is accepted', (version) => {
  expect(validationError(header.replace('v1beta1', version))).toBe('');
});

it.each(['https://a/b?c', 'https://a/b#c', 'https://name:secret@a'])(
  'the issuer URL %s has one forbidden part',
  (url) => {
    expect(errorOfEntry({ issuer: { url } }).match(/must not contain/g)).toHaveLength(1);
  },
);

it('an extra key may have a reserved domain in its path', () => {
  expect(errorOfEntry({ mappings: { extra: extraOf('example.com/k8s.io/a') } })).toBe('');
});

it.each(['user', 'user.username', 'user.uid', 'user.groups', 'user.extra'])(
  '%s has a type, which is not that of a number',
  (operand) => {
    expect(errorOfEntry({ userValidationRules: [{ expression: `${operand} == 1` }] })).toMatch(
      /applied to '\((kubernetes.UserInfo|string|list|map)/,
    );
  },
);
