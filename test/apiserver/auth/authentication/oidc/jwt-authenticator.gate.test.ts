// Tests JWT authentication during issuer outages, key rotation and configuration reloads.
import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { configurationFromOidcFlags } from '../../../../../apiserver/auth/authentication/oidc/configuration.ts';
import {
  JwtAuthenticator,
  signingAlgorithms,
} from '../../../../../apiserver/auth/authentication/oidc/jwt-authenticator.ts';
import { compileAuthenticationConfiguration } from '../../../../../apiserver/auth/authentication/oidc/config-validation.ts';
import { watchAuthenticationConfig } from '../../../../../cluster/server/auth/authentication-config-reloader.ts';
import { parseFlags } from '../../../../../cluster/flags/config.ts';
import { issuerKey, TestIssuer } from '../../../../support/mock-servers/issuer.ts';
import { SteppedClock } from '../../../../support/clocks/stepped-clock.ts';
import { systemClock } from '../../../../../runtime/time/clock.ts';
import { until } from '../../../../support/until.ts';

const api = ['api'];
const options = {
  clientId: 'cluster',
  usernameClaim: 'sub',
  usernamePrefix: '-',
  groupsClaim: '',
  groupsPrefix: '',
  requiredClaims: {},
};

// Generating an RSA key takes longer than any of these tests.
const firstKey = await issuerKey('first');

let issuer: TestIssuer;
let clock: SteppedClock;
let end: AbortController;
let errors: unknown[];

beforeEach(async () => {
  issuer = await TestIssuer.start([firstKey]);
  clock = new SteppedClock(systemClock.now());
  end = new AbortController();
  errors = [];
});
afterEach(async () => {
  end.abort();
  await issuer.stop();
});

function open(ca = issuer.authority, algorithms = ['RS256']): JwtAuthenticator {
  const configuration = configurationFromOidcFlags({ ...options, issuerUrl: issuer.url }, ca);
  return new JwtAuthenticator(compileAuthenticationConfiguration(configuration, []).jwt, {
    clock,
    signal: end.signal,
    onError: (_issuer, error) => errors.push(error),
    algorithms,
    audiences: api,
  });
}

const authenticates = async (issuers: JwtAuthenticator, token: string): Promise<boolean> =>
  (await issuers.authenticate(token, api))?.type === 'user';

describe('an issuer', () => {
  it("has its tokens accepted only for the server's audiences and algorithms", async () => {
    const key = await issuerKey('second', 'ES256');
    issuer.keys = [...issuer.keys, key];
    const issuers = open();
    await issuers.initialize();
    const token = await issuer.token();
    for (const _ of ['verified', 'cached'])
      expect(await issuers.authenticate(token, ['vault', 'api'])).toMatchObject({
        type: 'user',
        audiences: api,
      });
    expect(await issuers.authenticate(token, ['vault'])).toBeUndefined();
    for (const other of [
      'a.b.c',
      `${token}.d`,
      await issuer.token({ iss: 'other' }),
      await issuer.token({ padding: 'x'.repeat(65_536) }),
    ])
      expect(await issuers.authenticate(other, api)).toBeUndefined();
    expect((await issuers.authenticate(await issuer.token({}, { key }), api)).message).toMatch(
      /^oidc: verify token: .*unsupported algorithm/,
    );
  });

  it.each(['ES256', 'ES384', 'ES512'])('may sign with %s', async (algorithm) => {
    issuer.keys = [await issuerKey('curve', algorithm)];
    const issuers = open(issuer.authority, [algorithm]);
    await issuers.initialize();
    expect(await authenticates(issuers, await issuer.token())).toBe(true);
  });

  it('whose discovery document names another issuer is not trusted', async () => {
    const issuers = open();
    issuer.url += '/other';
    void issuers.initialize();
    await until(() => errors.length > 0);
    expect(errors[0].message).toContain('issuer did not match the issuer returned by provider');
    expect(issuers.isInitialized).toBe(false);
  });

  it('that is unavailable is retried every ten seconds and reported once', async () => {
    issuer.isUnavailable = true;
    const issuers = open();
    void issuers.initialize();
    await until(() => errors.length > 0);
    expect(await issuers.authenticate(await issuer.token(), api)).toEqual({
      type: 'refused',
      message: 'oidc: authenticator not initialized',
    });
    clock.advance(10_000);
    await until(() => issuer.requestedPaths.length === 2);
    issuer.isUnavailable = false;
    await until(() => {
      clock.advance(10_000);
      return issuers.isInitialized;
    });
    expect(await authenticates(issuers, await issuer.token())).toBe(true);
    expect(errors).toHaveLength(1);
  });

  it('that responds with a protocol upgrade is retried', async () => {
    issuer.switchesProtocol = true;
    const issuers = open();
    void issuers.initialize();
    await until(() => errors.length > 0);
    issuer.switchesProtocol = false;
    await until(() => {
      clock.advance(10_000);
      return issuers.isInitialized;
    });
    expect(await authenticates(issuers, await issuer.token())).toBe(true);
  });

  it('can rotate its keys, and the old key is rejected after the JWKS is fetched again', async () => {
    const issuers = open();
    await issuers.initialize();
    const [before] = issuer.keys;
    issuer.keys = [await issuerKey('second')];
    expect(await authenticates(issuers, await issuer.token())).toBe(false);
    // Safe because the issuer starts with one key.
    expect(await authenticates(issuers, await issuer.token({}, { key: before! }))).toBe(true);
    clock.advance(10_000);
    expect(await authenticates(issuers, await issuer.token())).toBe(true);
    // Safe because the issuer starts with one key.
    expect(await authenticates(issuers, await issuer.token({ jti: '2' }, { key: before! }))).toBe(
      false,
    );
  });

  it('that becomes unavailable still has its tokens verified with the cached keys', async () => {
    const issuers = open();
    await issuers.initialize();
    issuer.isUnavailable = true;
    clock.advance(30 * 60_000);
    const exp = clock.now() / 1000 + 60;
    expect(await authenticates(issuers, await issuer.token({ exp }))).toBe(true);
    await until(() => errors.length > 0);
    expect(await authenticates(issuers, await issuer.token({ exp, jti: '2' }))).toBe(true);
  });

  it('has its JWKS refreshed while idle, so a withdrawn key is rejected', async () => {
    const issuers = open();
    await issuers.initialize();
    const [before] = issuer.keys;
    issuer.keys = [await issuerKey('second')];
    clock.advance(10 * 60_000);
    await until(() => issuer.requestedPaths.length === 3);
    const exp = clock.now() / 1000 + 60;
    expect(await authenticates(issuers, await issuer.token({ exp }))).toBe(true);
    // Safe because the issuer starts with one key.
    expect(await authenticates(issuers, await issuer.token({ exp }, { key: before! }))).toBe(false);
  });

  it.each([
    [{ key_ops: ['sign', 'verify'] }, true],
    [{ key_ops: [] }, true],
    [{ alg: '', use: '' }, true],
    [{ alg: null, use: null, key_ops: null }, true],
    [{ alg: 'RS512' }, true],
    [{ use: 'enc' }, false],
    [{ kid: 'another' }, false],
  ])('whose key has %j: a token is accepted: %s', async (fields, isAccepted) => {
    issuer.keys = issuer.keys.map((key) => ({ ...key, jwk: { ...key.jwk, ...fields } }));
    const issuers = open();
    await issuers.initialize();
    expect(await authenticates(issuers, await issuer.token())).toBe(isAccepted);
  });

  it('may put an empty kid in its tokens', async () => {
    const issuers = open();
    await issuers.initialize();
    expect(await authenticates(issuers, await issuer.token({}, { kid: '' }))).toBe(true);
    const key = await issuerKey('unpublished');
    expect(await authenticates(issuers, await issuer.token({}, { kid: '', key }))).toBe(false);
  });

  it('may be trusted by its own serving certificate', async () => {
    const issuers = open(issuer.certificate);
    await issuers.initialize();
    expect(await authenticates(issuers, await issuer.token())).toBe(true);
  });

  it('may encode time claims as strings', async () => {
    const issuers = open();
    await issuers.initialize();
    const authenticatesWithExp = async (exp: string) =>
      authenticates(issuers, await issuer.token({ exp }));
    expect(await authenticatesWithExp(String(clock.now() / 1000 + 60))).toBe(true);
    expect(await authenticatesWithExp(String(clock.now() / 1000 - 60))).toBe(false);
    expect(await authenticatesWithExp('tomorrow')).toBe(false);
  });

  it('does not have a token cached beyond its expiry', async () => {
    const issuers = open();
    await issuers.initialize();
    const token = await issuer.token({ exp: clock.now() / 1000 + 5 });
    expect(await authenticates(issuers, token)).toBe(true);
    clock.advance(6_000);
    expect(await authenticates(issuers, token)).toBe(false);
  });
});

it('reloads a changed configuration only if it is valid', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'frontdesk-issuers-'));
  const file = join(dir, 'authentication.yaml');
  const write = async (prefix: string, more = ''): Promise<void> => {
    await writeFile(
      `${file}.new`,
      `apiVersion: apiserver.config.k8s.io/v1beta1
kind: AuthenticationConfiguration
jwt:
- issuer:
    url: ${issuer.url}
    audiences: [cluster]
    certificateAuthority: ${JSON.stringify(issuer.authority)}
  claimMappings: { username: { claim: sub, prefix: ${prefix} } }
${more}`,
    );
    await rename(`${file}.new`, file);
  };
  await write("''");
  const authenticator = await watchAuthenticationConfig(parseFlags(['--api-audiences=api']), file, {
    clock,
    lifetime: end,
    log: (message, fields) => message === 'failed to reload file' && errors.push(fields.error),
  });
  const nameNow = async (): Promise<string | undefined> => {
    const result = await authenticator.authenticate(
      await issuer.token({ exp: clock.now() / 1000 + 60 }),
      api,
    );
    return result?.type === 'user' ? result.user.name : undefined;
  };
  const after = (result: 'success' | 'failure', times: number): Promise<void> =>
    until(() => {
      clock.advance(1_000);
      const lines = authenticator.reloads.families().flatMap((family) => family.lines);
      return lines.some(({ labels, value }) => labels['status'] === result && value === times);
    });
  await until(async () => (await nameNow()) === 'jane');
  await write('new-', 'jwts: []');
  await after('failure', 1);
  expect(String(errors[0])).toContain('strict decoding error: unknown field "jwts"');
  expect(await nameNow()).toBe('jane');
  await write('new-', 'anonymous: { enabled: true }');
  await after('failure', 2);
  expect(String(errors[1])).toContain('anonymous: Forbidden: changed from initial configuration');
  await write('new-');
  await after('success', 1);
  expect(await nameNow()).toBe('new-jane');
  await rm(dir, { recursive: true });
});

it('a token is cached for ten seconds, and one with a bad header is refused', async () => {
  const issuers = open();
  await issuers.initialize();
  const token = await issuer.token();
  const { user } = await issuers.authenticate(token, api);
  expect((await issuers.authenticate(token, api)).user).toBe(user);
  clock.advance(10_001);
  expect((await issuers.authenticate(token, api)).user).not.toBe(user);
  for (const [header, message] of [
    ['!', 'oidc: malformed jwt'],
    ['e30', 'expected ["RS256"] got ""'],
  ])
    expect((await issuers.authenticate(token.replace(/^[^.]+/, header), api)).message).toContain(
      message,
    );
});

it('the signing algorithms are the asymmetric ones of RFC 7518', () => {
  expect(signingAlgorithms.join(' ')).toBe('ES256 ES384 ES512 PS256 PS384 PS512 RS256 RS384 RS512');
});

it('the authenticator is not initialized while one of its issuers has no keys', async () => {
  const jwt = [issuer.url, `${issuer.url}/missing`].flatMap(
    (issuerUrl) => configurationFromOidcFlags({ ...options, issuerUrl }, issuer.authority).jwt,
  );
  const issuers = new JwtAuthenticator(compileAuthenticationConfiguration({ jwt }, []).jwt, {
    clock,
    signal: end.signal,
    onError: (url) => errors.push(url),
  });
  void issuers.initialize();
  await until(() => clock.timerCount === 2);
  expect([issuers.isInitialized, errors]).toEqual([false, [`${issuer.url}/missing`]]);
});
