// The order of the token authenticators and their audiences, without a connection.
import { Socket } from 'node:net';
import { describe, expect, it } from '@jest/globals';
import { Authenticator } from '../../../../apiserver/auth/authentication/authenticator.js';
import {
  parseTokenFile,
  StaticTokenAuthenticator,
} from '../../../../apiserver/auth/authentication/bearer-token.js';
import { ServiceAccountTokens } from '../../../../apiserver/auth/authentication/service-account/token-authenticator.js';
import { WebhookTokenAuthenticator } from '../../../../apiserver/auth/authentication/token-webhook.js';
import { SteppedClock } from '../../../support/clocks/stepped-clock.js';

/** `status` is the webhook's answer to each token that is not static. */
function open(status = {}) {
  const [clock, audiences] = [new SteppedClock(), ['api']];
  const client = { call: () => Promise.resolve({ status }) };
  const { signal } = new AbortController();
  const authenticator = new Authenticator(
    ['first,otto,1', 'secret,anna,2'].map(
      (line) => new StaticTokenAuthenticator(parseTokenFile(line)),
    ),
    new ServiceAccountTokens({ issuers: [], audiences }, clock),
    undefined,
    [
      new WebhookTokenAuthenticator({
        client,
        version: 'v1',
        audiences,
        cacheTtlMs: 1000,
        clock,
        signal,
      }),
    ],
  );
  return { authenticator, clock };
}

const offer = `base64url.bearer.authorization.k8s.io.${Buffer.from('secret').toString('base64url')}`;
const webSocket = (protocols, upgrade = 'WebSocket') => ({
  upgrade,
  'sec-websocket-protocol': protocols,
});
const accepted = { authenticated: true, user: { username: 'jane' } };

describe('Authenticator', () => {
  it.each([
    [{}, 'anonymous'],
    [{ authorization: ' BEARER secret more' }, 'anna'],
    [{ authorization: 'Bearer wrong' }, 'refused'],
    [{ authorization: 'Bearer' }, 'anonymous'],
    [{ authorization: 'Basic secret' }, 'anonymous'],
    [webSocket(`chat, ${offer}`), 'anna'],
    [webSocket(`chat, ${offer}`, 'SPDY/3.1'), 'anonymous'],
    [webSocket('chat'), 'anonymous'],
    [webSocket(`${offer},`), 'refused'],
    [webSocket(`chat, ${offer}, ${offer}`), 'refused'],
    [webSocket(`chat, ${offer}=`), 'refused'],
    [webSocket(`chat, ${offer.replace('.io.', '.io.!')}`), 'refused'],
  ])('identifies the headers %j as %s', async (headers, expected) => {
    const { type, user } = await open().authenticator.identify(new Socket(), { headers });
    expect(type === 'user' ? user.name : type).toBe(expected);
  });

  it.each([
    ['secret', ['vault', 'api'], {}, ['anna', ['api'], []]],
    ['secret', ['vault'], {}, [undefined, [], []]],
    ['other', ['vault'], accepted, [undefined, [], []]],
    ['other', ['vault', 'api'], { ...accepted, audiences: ['vault'] }, ['jane', ['vault'], []]],
    ['other', ['api'], { ...accepted, authenticated: false }, [undefined, [], []]],
    ['other', ['api'], { error: 'revoked' }, [undefined, [], ['revoked']]],
  ])(
    'reviews the token %s for %j, if the webhook answers %j',
    async (token, wanted, status, expected) => {
      const { user, audiences, errors } = await open(status).authenticator.review(token, wanted);
      expect([user?.name, audiences, errors]).toEqual(expected);
    },
  );

  it.each([{ username: 1 }, { uid: 1 }, { groups: [1] }, { extra: { a: [1] } }])(
    "rejects the webhook's user %j",
    async (user) => {
      const result = await open({ ...accepted, user }).authenticator.review('other');
      expect(result).toEqual({
        audiences: [],
        errors: [expect.stringContaining('cannot unmarshal number')],
      });
    },
  );

  it("reuses the webhook's answer only for the same token and audiences, and until its TTL", async () => {
    const status = { ...accepted };
    const { authenticator, clock } = open(status);
    const isValid = async (...args) => (await authenticator.review(...args)).user !== undefined;
    expect([await isValid('a'), await isValid('a'.repeat(65_537))]).toEqual([true, false]);
    status.authenticated = false;
    expect([await isValid('a'), await isValid('b'), await isValid('a', ['vault'])]).toEqual([
      true,
      false,
      false,
    ]);
    clock.advance(1001);
    expect(await isValid('a')).toBe(false);
  });
});
