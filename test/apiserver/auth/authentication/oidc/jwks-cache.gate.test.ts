// Discovery and key rotation, from OpenID Connect Discovery 1.0 and Core 1.0, section 10.1.1.
import { once } from 'node:events';
import { createServer } from 'node:https';
import { JwksCache } from '../../../../../apiserver/auth/authentication/oidc/jwks-cache.ts';
import { onTestFinished } from '../../../../support/cleanup.ts';
import { SteppedClock } from '../../../../support/clocks/stepped-clock.ts';
import { until } from '../../../../support/until.ts';
import { CompactSign } from 'jose';
import { root, serverOf } from '../../../../support/certificates/ca-hierarchy.ts';
import { issuerKey } from '../../../../support/mock-servers/issuer.ts';

const [first, second] = [await issuerKey('a', 'ES256'), await issuerKey('b', 'ES256')];
const credentials = serverOf(root);
const wellKnown = '/.well-known/openid-configuration';

/** The issuer serves `document` at every path, so it is both the discovery document and the JWKS. */
async function open(changes, discoveryPath = '') {
  const [paths, errors, clock, aborter] = [[], [], new SteppedClock(5000), new AbortController()];
  const server = createServer(credentials, ({ url }, response) => {
    paths.push(url);
    response.end(JSON.stringify(document));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    aborter.abort();
    server.close();
  });
  const url = `https://127.0.0.1:${server.address().port}/`;
  const document = { issuer: url, jwks_uri: `${url}keys`, keys: [null, first.jwk], ...changes };
  const cache = new JwksCache(
    { url, discoveryUrl: discoveryPath && url + discoveryPath, caBundle: root.certificate },
    { clock, signal: aborter.signal, onError: (_, { message }) => errors.push(message) },
  );
  const initialized = cache.initialize();
  const untilIdle = () => until(() => clock.timerCount > 0);
  const accepts = (token, algorithm = 'ES256') =>
    cache.verifySignature(token, [algorithm]).then(
      (payload) => Buffer.from(payload).toString() === 'claims',
      ({ message }) => message,
    );
  return { cache, paths, errors, clock, aborter, document, initialized, untilIdle, accepts };
}
const tokenOf = ({ privateKey }) =>
  new CompactSign(Buffer.from('claims')).setProtectedHeader({ alg: 'ES256' }).sign(privateKey);
const [firstToken, secondToken] = [await tokenOf(first), await tokenOf(second)];
const unverified = 'failed to verify signature: failed to verify id token signature';

describe('JwksCache', () => {
  it.each([
    ['', wellKnown],
    ['other', '/other'],
  ])('with the discovery path %j reads %s', async (discoveryPath, path) => {
    const { paths, initialized, accepts } = await open({}, discoveryPath);
    await initialized;
    expect([await accepts(firstToken), await accepts(firstToken, 'RS256'), paths]).toEqual([
      true,
      unverified,
      [path, '/keys'],
    ]);
  });

  it.each([
    [{ issuer: undefined }, 'got ""'],
    [{ issuer: 'other' }, 'got "other"'],
    [{ jwks_uri: 'keys' }, 'did not return JWKS URL'],
    [{ jwks_uri: ['https://127.0.0.1:0'] }, 'did not return JWKS URL'],
    [{ keys: {} }, 'JSON Web Key Set malformed'],
  ])('keeps waiting for keys after %j', async (changes, message) => {
    const { cache, errors, untilIdle, initialized } = await open(changes);
    await untilIdle();
    expect([cache.hasKeys, errors]).toEqual([false, [expect.stringContaining(message)]]);
    expect(await Promise.race([initialized, Promise.resolve('pending')])).toBe('pending');
  });

  it('reports no error once it is stopped', async () => {
    const { aborter, errors, initialized } = await open();
    aborter.abort();
    await initialized;
    expect(errors).toEqual([]);
  });

  it('fetches a new key once for concurrent tokens, and postpones its periodic refresh', async () => {
    const { paths, clock, document, initialized, untilIdle, accepts } = await open();
    await initialized;
    document.keys = [second.jwk];
    clock.advance(9999);
    expect(await accepts(secondToken)).toBe(unverified);
    clock.advance(1);
    expect(await Promise.all([accepts(secondToken), accepts(secondToken)])).toEqual([true, true]);
    for (const [delayMs, requestCount] of [
      [599_999, 3],
      [1, 4],
    ]) {
      clock.advance(delayMs);
      await untilIdle();
      expect(paths).toHaveLength(requestCount);
    }
  });

  it.each([
    [15, true],
    [16, unverified],
  ])('for a token without a key ID, after %i other keys: %s', async (count, expected) => {
    const { initialized, accepts } = await open({
      keys: [...Array(count).fill(second.jwk), first.jwk],
    });
    await initialized;
    expect(await accepts(firstToken)).toBe(expected);
  });
});

it('JwksCache ignores the private part of a published key, and stops refreshing when it is stopped', async () => {
  const { initialized, accepts, aborter, clock } = await open({
    keys: [{ ...first.jwk, d: 'a', key_ops: 'sign' }],
  });
  await initialized;
  expect(await accepts(firstToken)).toBe(true);
  aborter.abort();
  await clock.settle(0);
  expect(clock.timerCount).toBe(0);
});
