// The format is from "Schema for service account private claims" in the Kubernetes documentation.
import {
  claimsJson,
  readClaims,
} from '../../../../../apiserver/auth/authentication/service-account/claims.ts';
import { readLegacyClaims } from '../../../../../apiserver/auth/authentication/service-account/legacy-tokens.ts';

const [account, pod, secret] = ['a', 'b', 'c'].map((name) => ({ name, uid: `uid-${name}` }));

it.each([
  [{}, {}],
  [
    { pod, secret, node: { name: 'n', uid: '' }, warnAfter: 4 },
    { pod, secret, node: { name: 'n' }, warnafter: 4 },
  ],
])('the claims of a token with %j are written and read back', (bound, privateClaims) => {
  const claims = {
    issuer: 'here',
    id: '7',
    audiences: ['api'],
    issuedAt: 1,
    notBefore: 2,
    expiresAt: 3,
    namespace: 'shop',
    account,
    ...bound,
  };
  const json = {
    iss: 'here',
    jti: '7',
    aud: ['api'],
    iat: 1,
    nbf: 2,
    exp: 3,
    sub: 'system:serviceaccount:shop:a',
    'kubernetes.io': { namespace: 'shop', serviceaccount: account, ...privateClaims },
  };
  expect(claimsJson(claims)).toStrictEqual(json);
  expect(readClaims(json)).toEqual(claims);
});

it('a payload that is no object has no claims', () => {
  expect([readClaims(null), readLegacyClaims(null)]).toEqual([undefined, undefined]);
});
