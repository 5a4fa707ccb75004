import { setImmediate } from 'node:timers/promises';
import { ServiceAccountTokens } from '../../../../apiserver/auth/authentication/service-account/token-authenticator.ts';
import { parseSigningKey } from '../../../../apiserver/auth/authentication/service-account/keys.ts';
import { generatePrivateKey } from '../../../../apiserver/pki/certificates.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import {
  parseTokenFile,
  StaticTokenAuthenticator,
} from '../../../../apiserver/auth/authentication/bearer-token.ts';
import { userOf } from '../attributes.ts';

describe('a token file', () => {
  it('maps each token to its user, UID and groups, and adds system:authenticated', () => {
    const users = parseTokenFile('secret,anna,1,"dev,ops"\n\n# note\nother, bob ,2\n');
    expect(users.get('secret')).toEqual({
      name: 'anna',
      uid: '1',
      groups: ['dev', 'ops', 'system:authenticated'],
      extra: {},
    });
    expect(users.get('other')).toMatchObject({ name: 'bob', groups: ['system:authenticated'] });
    expect(users.size).toBe(2);
  });

  it('is rejected with the number of a line that has too few columns', () => {
    expect(() => parseTokenFile('a,b,c\ntoken,user\n')).toThrow('line 2');
  });

  it.each([
    'token,user,uid',
    'token,user,uid,"group1,group2"',
    '"Bearer Token","User name","UID","Groups"',
    'TOKEN, USER_NAME, ID',
    '<token>,<user>,<uid>',
    'user,token,uid',
    'password,email,id,groups',
  ])('is rejected with the header row %s, also below a comment', (header) => {
    expect(() => parseTokenFile(`# staff\n${header}\na,anna,1\n`)).toThrow(
      'line 2: it is a header row',
    );
  });

  it.each([
    'token,admin,uid',
    'password,user,1001',
    'a1b2,user,uid,groups',
    '#token,user,uid\na,anna,1',
  ])('has one user with the text %j, which is no header row', (text) => {
    expect(parseTokenFile(text).size).toBe(1);
  });

  it.each([' \r\n', '\r\r\n', '\r'])('keeps the quoted groups before the line end %j', (end) => {
    const users = parseTokenFile(`a,anna,1,"dev,ops"${end}b,bob,2,"ops"${end}`);
    expect([...users.values()].map(({ groups }) => groups)).toEqual([
      ['dev', 'ops', 'system:authenticated'],
      ['ops', 'system:authenticated'],
    ]);
  });

  it.each([
    ['b,bob,2, "dev,ops', 'a quote is not closed'],
    ['b,bob,2,"dev"ops', 'a quote is not closed, or text follows'],
    ['Tokens,,,', 'the user name is empty'],
    ['b;bob;2', 'expected at least 3 columns (token, user name, user uid), separated by commas'],
    [Buffer.from('b,bob,2\r\n', 'utf16le').toString(), 'it is UTF-16'],
    [Buffer.from('b,zoë,2', 'latin1').toString(), 'invalid UTF-8'],
  ])('is rejected with the cause for the line %j', (line, cause) => {
    expect(() => parseTokenFile(`a,anna,1\n${line}`)).toThrow(`line 2: ${cause}`);
  });

  it('ignores a line with an empty token', () => {
    expect(parseTokenFile(',user,1\n').size).toBe(0);
  });

  it('authenticates only the tokens that it lists', () => {
    const tokens = new StaticTokenAuthenticator(parseTokenFile('secret,anna,1\n'));
    expect(tokens.authenticateToken('secret')?.name).toBe('anna');
    expect(tokens.authenticateToken('secre')).toBeUndefined();
    expect(tokens.authenticateToken('')).toBeUndefined();
  });
});

it('yields to the event loop between long unauthenticated tokens', async () => {
  const rules = {
    issuers: ['here'],
    audiences: ['here'],
    extendsExpiration: false,
    maxExpirationSeconds: 0,
  };
  const tokens = new ServiceAccountTokens(rules, systemClock);
  const signing = parseSigningKey(generatePrivateKey());
  const nothing = () => undefined;
  tokens.open(
    () => ({ signing, all: [signing] }),
    nothing,
    () => Promise.resolve(),
  );
  const claims = Buffer.from(JSON.stringify({ iss: 'elsewhere', filler: 'x'.repeat(40_000) }));
  const token = `a.${claims.toString('base64url')}.b`;
  let left = 20;
  const attempts = Array.from({ length: left }, async () => {
    expect(await tokens.authenticate(token)).toBeUndefined();
    left--;
  });
  let iterations = 0;
  for (; left > 0; iterations++) await setImmediate();
  await Promise.all(attempts);
  // The scheduler's budget admits about three of these tokens at a time.
  expect(iterations).toBeGreaterThanOrEqual(5);
});

it('a token file may have blank lines, doubled quotes and spaces between groups', () => {
  const { users } = new StaticTokenAuthenticator(
    parseTokenFile(' \r\nsecret,"a ""b""",1,"dev, ops"\r\n'),
  );
  expect(users).toEqual([userOf('a "b"', ['dev', 'ops', 'system:authenticated'], { uid: '1' })]);
});
