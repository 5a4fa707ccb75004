// The rules are those of OpenID Connect Core 1.0, section 3.1.3.7.
import { checkClaims } from '../../../../../apiserver/auth/authentication/oidc/standard-claims.ts';

const url = 'https://accounts.google.com';
const check = (claims, audiences = ['b', 'a']) =>
  checkClaims({ iss: url, aud: 'a', exp: 100, ...claims }, { url, audiences }, 100_000);

describe('checkClaims, at 100 seconds', () => {
  it.each([
    { aud: ['c', 'b'] },
    { iss: 'accounts.google.com' },
    { nbf: 160 },
    { nbf: null },
    { exp: '100' },
    { exp: '1.00e+02' },
    { exp: '1e2' },
  ])('accepts %j', (claims) => {
    expect(check(claims)).toBe(100_000);
  });

  it.each([
    [{ iss: `${url}/` }, 'issued by a different provider'],
    [{ aud: 'c' }, 'expected audience in ["a" "b"] got ["c"]'],
    [{ aud: undefined }, 'got []'],
    [{ aud: ['a', 1] }, 'array into Go struct field idToken.aud of type []string'],
    [{ sub: 1 }, 'idToken.sub of type string'],
    [{ exp: 99 }, 'token is expired (Token Expiry: 1970-01-01 00:01:39 +0000 UTC)'],
    [{ exp: undefined }, 'token is expired (Token Expiry: 0001-01-01'],
    [{ nbf: 161 }, 'before the nbf (not before) time'],
    [{ nbf: 1e13 }, 'time: 10000000000000 s'],
    ...[' 200', '200 ', '0x200', '1e999', [200]].map((exp) => [{ exp }, 'invalid number literal']),
  ])('rejects %o', (claims, message) => {
    expect(() => check(claims)).toThrow(message);
  });

  it('names the only audience', () => {
    expect(() => check({}, ['b'])).toThrow('expected audience "b" got ["a"]');
  });
});

it.each([
  ['0', 0],
  ['-12.25', -12_250],
  ['1E-01', 100],
  ['1e10', 1e13],
])('a time may be any JSON number in a string, such as %s', (exp, expectedMs) => {
  expect(checkClaims({ iss: url, aud: 'a', exp }, { url, audiences: ['a'] }, -Infinity)).toBe(
    expectedMs,
  );
});
