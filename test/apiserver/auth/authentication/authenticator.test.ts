// The order of the token authenticators and their audiences, without a connection.
import { Socket } from 'node:net';
import { Authenticator } from '../../../../apiserver/auth/authentication/authenticator.ts';
import {
  parseTokenFile,
  StaticTokenAuthenticator,
} from '../../../../apiserver/auth/authentication/bearer-token.ts';
import { ServiceAccountTokens } from '../../../../apiserver/auth/authentication/service-account/token-authenticator.ts';
import { WebhookTokenAuthenticator } from '../../../../apiserver/auth/authentication/token-webhook.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { TLSSocket } from 'node:tls';
import { getClientAddress } from '../../../../apiserver/auth/authentication/client-address.ts';
import { offeredProtocols } from '../../../../apiserver/auth/authentication/websocket-token.ts';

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
        endpoint: () => ({}),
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

describe('Authenticator, for a client certificate', () => {
  const socketOf = (subject, authorized = true) =>
    Object.assign(Object.create(TLSSocket.prototype), {
      authorized,
      getPeerCertificate: () => ({ subject, fingerprint256: '' }),
    });

  it.each([
    ['POST', 'cross-site', 'anonymous'],
    ['POST', 'same-site', 'anonymous'],
    ['POST', 'same-origin', 'user'],
    ['POST', undefined, 'user'],
    ['GET', 'cross-site', 'user'],
  ])('identifies a %s from %s as %s', (method, site, expected) => {
    const identify = (socket) =>
      open().authenticator.identify(socket, { method, headers: { 'sec-fetch-site': site } }).type;
    expect(
      [socketOf({ CN: 'bob' }), socketOf({ CN: 'bob' }, false), socketOf()].map(identify),
    ).toEqual([expected, 'refused', 'anonymous']);
  });

  it.each([
    [true, 'bob'],
    [false, 'anna'],
  ])('that is verified (%s) beside a token, takes the user %s', (authorized, name) => {
    expect(
      open().authenticator.identify(socketOf({ CN: 'bob' }, authorized), {
        headers: { authorization: 'Bearer secret' },
      }).user.name,
    ).toBe(name);
  });
});

it('a webhook can accept a bearer token, but never sees a malformed WebSocket token', async () => {
  const { authenticator } = open(accepted);
  const identify = (headers) => authenticator.identify(new Socket(), { headers });
  expect(await identify({ authorization: 'Bearer other' })).toMatchObject({
    type: 'user',
    user: { name: 'jane' },
  });
  expect(await identify(webSocket(offer))).toEqual({ type: 'refused' });
  expect(await authenticator.userOfToken('other')).toMatchObject({ name: 'jane' });
});

it('a server without audiences accepts no static token', async () => {
  const authenticator = new Authenticator(
    [new StaticTokenAuthenticator(parseTokenFile('secret,anna,1'))],
    new ServiceAccountTokens({ issuers: [], audiences: [] }, new SteppedClock()),
  );
  expect(
    await authenticator.identify(new Socket(), { headers: { authorization: 'Bearer secret' } }),
  ).toEqual({ type: 'refused' });
});

it.each([
  [undefined, []],
  ['a, b', ['a', 'b']],
])('the subprotocols %j offer no token', (header, others) => {
  expect(offeredProtocols(header)).toEqual({ others });
});

it('the connections of one host share an address for fair queuing', () => {
  const [first, second] = [1, 2].map((remotePort) =>
    getClientAddress({ remoteAddress: '127.0.0.1', remotePort }),
  );
  expect([first.address, second.address]).toEqual(['127.0.0.1', '127.0.0.1']);
  expect(first.connection).not.toBe(second.connection);
});
