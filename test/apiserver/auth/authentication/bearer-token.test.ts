import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from '@jest/globals';
import { AccountTokens } from '../../../../apiserver/auth/authentication/service-account/token-authenticator.js';
import { signingKey } from '../../../../apiserver/auth/authentication/service-account/keys.js';
import { newKey } from '../../../../apiserver/pki/certificates.js';
import { systemClock } from '../../../../runtime/clock.js';
import {
  parseTokenFile,
  StaticTokens,
} from '../../../../apiserver/auth/authentication/bearer-token.js';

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

  it('ignores a line with an empty token', () => {
    expect(parseTokenFile(',user,1\n').size).toBe(0);
  });

  it('authenticates only the tokens that it lists', () => {
    const tokens = new StaticTokens(parseTokenFile('secret,anna,1\n'));
    expect(tokens.authenticateToken('secret')?.name).toBe('anna');
    expect(tokens.authenticateToken('secre')).toBeUndefined();
    expect(tokens.authenticateToken('')).toBeUndefined();
  });
});

it('yields to the event loop between long unauthenticated tokens', async () => {
  const rules = { issuers: ['here'], audiences: ['here'], extendsExpiration: false, secondsMax: 0 };
  const accounts = new AccountTokens(rules, systemClock);
  const signing = signingKey(newKey());
  const nothing = () => undefined;
  accounts.open(
    () => ({ signing, all: [signing] }),
    nothing,
    () => Promise.resolve(),
  );
  const claims = Buffer.from(JSON.stringify({ iss: 'elsewhere', filler: 'x'.repeat(40_000) }));
  const token = `a.${claims.toString('base64url')}.b`;
  let left = 20;
  const answers = Array.from({ length: left }, async () => {
    expect(await accounts.authenticate(token)).toBeUndefined();
    left--;
  });
  let turns = 0;
  for (; left > 0; turns++) await setImmediate();
  await Promise.all(answers);
  expect(turns).toBeGreaterThanOrEqual(answers.length - 1);
});
