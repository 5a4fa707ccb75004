// Tests OIDC authentication end to end against a test issuer.
import { createHmac } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exportSPKI } from 'jose';
import { frozenClock } from '../../../support/clocks/frozen-clock.ts';
import { issuerKey, TestIssuer } from '../../../support/mock-servers/issuer.ts';
import { TestServer } from '../../../support/servers/running-server.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';

interface Review {
  readonly authenticated?: boolean;
  readonly user: { readonly username?: string; readonly groups?: readonly string[] };
  readonly error?: string;
}

/**
 * Sends a TokenReview. Retries while the authenticator is not initialized, because the server can
 * start before OIDC discovery completes.
 */
async function review(server: TestServer, token: string): Promise<Review> {
  const tokenReview = {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenReview',
    spec: { token },
  };
  for (;;) {
    const { json } = await server.post('/apis/authentication.k8s.io/v1/tokenreviews', tokenReview);
    const { status } = json as { status: Review }; // Safe because the response is a TokenReview.
    if (status.error?.includes('not initialized') !== true) return status;
  }
}

const codeWith = async (server: TestServer, token: string, path = '/api'): Promise<number> => {
  const headers = { authorization: `Bearer ${token}` };
  return (await server.request(path, { asAdmin: false, headers })).code;
};

const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');

let dir: string;
let issuer: TestIssuer;
const running: TestServer[] = [];

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-issuer-'));
  issuer = await TestIssuer.start();
  await writeFile(join(dir, 'ca.pem'), issuer.authority);
});
afterEach(async () => {
  await Promise.all(running.splice(0).map((server) => server.stop()));
});
afterAll(async () => {
  await issuer.stop();
  await rm(dir, { recursive: true });
});

async function start(flags: readonly string[], overrides = {}): Promise<TestServer> {
  const server = await TestServer.start(flags, overrides);
  running.push(server);
  return server;
}

const flags = (): string[] => [
  `--oidc-issuer-url=${issuer.url}`,
  '--oidc-client-id=cluster',
  `--oidc-ca-file=${join(dir, 'ca.pem')}`,
];

async function configured(jwt: object, more: object = {}): Promise<TestServer> {
  const file = join(dir, 'authentication.json');
  await writeFile(file, configuration(jwt, more));
  return start([`--authentication-config=${file}`]);
}

const configuration = (jwt: object, more: object = {}): string =>
  JSON.stringify({
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'AuthenticationConfiguration',
    jwt: [
      {
        issuer: { url: issuer.url, audiences: ['cluster'], certificateAuthority: issuer.authority },
        claimMappings: { username: { claim: 'sub', prefix: '' } },
        ...jwt,
      },
    ],
    ...more,
  });

describe('the --oidc-* flags', () => {
  it('authenticate a token and prefix the username with the issuer URL', async () => {
    const server = await start([...flags(), '--oidc-groups-claim=groups']);
    const token = await issuer.token({ groups: ['dev', 'ops'], jti: 'abc' });
    expect(await review(server, token)).toEqual({
      authenticated: true,
      user: {
        username: `${issuer.url}#jane`,
        groups: ['dev', 'ops', 'system:authenticated'],
        extra: { 'authentication.kubernetes.io/credential-id': ['JTI=abc'] },
      },
      audiences: ['https://kubernetes.default.svc.cluster.local'],
    });
    expect(await codeWith(server, token)).toBe(200);
    expect(await codeWith(server, token, '/api/v1/nodes')).toBe(403);
  });

  it('configure the username claim, the groups prefix and required claims', async () => {
    const server = await start([
      ...flags(),
      '--oidc-username-claim=email',
      '--oidc-groups-claim=role',
      '--oidc-groups-prefix=oidc:',
      '--oidc-required-claim=tenant=one',
      '--oidc-required-claim=kind=person',
    ]);
    const claims = { email: 'jane@example.com', role: 'dev', tenant: 'one', kind: 'person' };
    const { user } = await review(server, await issuer.token(claims));
    expect(user).toMatchObject({
      username: 'jane@example.com',
      groups: ['oidc:dev', 'system:authenticated'],
    });
    const errorOf = async (more: object): Promise<string | undefined> =>
      (await review(server, await issuer.token({ ...claims, ...more }))).error;
    expect(await errorOf({ email_verified: false })).toContain('oidc: email not verified');
    expect(await errorOf({ tenant: 'two' })).toContain(
      'oidc: required claim tenant value does not match. Got = two, want = one',
    );
    expect(await errorOf({ kind: undefined })).toContain(
      'oidc: required claim kind not present in ID token',
    );
    expect(await errorOf({ role: [5] })).toContain(
      'oidc: parse groups claim "role": json: cannot unmarshal array into Go value of type string',
    );
    expect(await errorOf({ email: 7 })).toContain('oidc: parse username claims "email"');
    const elsewhere = { role: undefined, _claim_names: { role: 'a' }, _claim_sources: { a: {} } };
    expect(await errorOf(elsewhere)).toContain('could not expand distributed claims');
  });
});

describe('a token', () => {
  it('that is forged, expired, not yet valid or for another audience is rejected', async () => {
    const server = await start(flags());
    const good = await issuer.token();
    expect((await review(server, good)).authenticated).toBe(true);
    const [head = '', payload = '', signature = ''] = good.split('.');
    const now = Math.floor(systemClock.now() / 1000);
    const unknownKey = await issuerKey('first');
    const [own] = issuer.keys;
    const secret = await exportSPKI(own!.publicKey); // Safe because the issuer has one key.
    const shared = `${encode({ alg: 'HS256', kid: 'first' })}.${payload}`;
    const hmac = createHmac('sha256', secret).update(shared).digest('base64url');
    const bad: Readonly<Record<string, [token: string, why: string]>> = {
      'another key': [await issuer.token({}, { key: unknownKey }), 'failed to verify signature'],
      'other claims': [
        `${head}.${encode({ iss: issuer.url, aud: 'cluster', sub: 'root', exp: now + 60 })}.${signature}`,
        'failed to verify signature',
      ],
      'no signature': [`${encode({ alg: 'none' })}.${payload}.`, 'unsupported algorithm'],
      'the public key as a secret': [`${shared}.${hmac}`, 'unsupported algorithm'],
      'no head': [`e30.${payload}.${signature}`, 'unsupported algorithm'],
      expired: [await issuer.token({ exp: now - 5 }), 'oidc: token is expired (Token Expiry: '],
      'without an end': [await issuer.token({ exp: undefined }), 'oidc: token is expired'],
      'not yet valid': [await issuer.token({ nbf: now + 300 }), 'before the nbf (not before) time'],
      'for others': [
        await issuer.token({ aud: ['a', 'b'] }),
        'oidc: expected audience "cluster" got ["a" "b"]',
      ],
      'for nobody': [await issuer.token({ aud: undefined }), 'oidc: expected audience'],
      'an end that is no time': [await issuer.token({ exp: 'never' }), ''],
      'another issuer': [
        await issuer.token({ iss: 'https://example.com' }),
        'invalid bearer token',
      ],
      huge: [await issuer.token({ pad: 'x'.repeat(70_000) }), 'invalid bearer token'],
    };
    for (const [what, [token, why]] of Object.entries(bad)) {
      const { authenticated, error } = await review(server, token);
      expect([what, authenticated, error]).toEqual([what, undefined, expect.stringContaining(why)]);
      if (what !== 'huge') expect([what, await codeWith(server, token)]).toEqual([what, 401]);
    }
  });

  it('signed with an unknown key does not trigger a JWKS fetch on every request', async () => {
    const clock = { ...frozenClock(), monotonic: () => 0 };
    const server = await start(flags(), { clock });
    const unknownKey = await issuerKey('stranger');
    const token = await issuer.token({}, { key: unknownKey });
    await review(server, token);
    const before = issuer.requestedPaths.length;
    await Promise.all(Array.from({ length: 20 }, () => codeWith(server, token)));
    expect(issuer.requestedPaths.length).toBe(before);
  });

  it('without a kid is verified against all published keys', async () => {
    const before = issuer.keys;
    issuer.keys = [await issuerKey('a'), await issuerKey('b')];
    const server = await start(flags());
    // Safe because there are two keys.
    const token = await issuer.token({}, { key: issuer.keys[1]!, kid: undefined });
    expect((await review(server, token)).authenticated).toBe(true);
    issuer.keys = before;
  });
});

describe('--authentication-config', () => {
  it('maps claims with CEL expressions and enforces validation rules', async () => {
    const server = await configured({
      claimMappings: {
        username: { expression: '"ext:" + claims.sub' },
        groups: { expression: 'claims.roles.split(",")' },
        uid: { claim: 'oid' },
        extra: [
          { key: 'example.com/tenant', valueExpression: 'claims.example__dot__org__slash__tenant' },
          { key: 'example.com/none', valueExpression: '""' },
        ],
      },
      claimValidationRules: [
        { expression: 'claims.exp - claims.iat <= 3600', message: 'an hour is enough' },
        { claim: 'hd', requiredValue: 'example.com' },
      ],
      userValidationRules: [
        { expression: "!user.username.startsWith('ext:system')", message: 'reserved' },
      ],
    });
    const claims = { roles: 'a,b', oid: '7', 'example.org/tenant': ['t'], hd: 'example.com' };
    const { user } = await review(server, await issuer.token(claims));
    expect(user).toEqual({
      username: 'ext:jane',
      uid: '7',
      groups: ['a', 'b', 'system:authenticated'],
      extra: { 'example.com/tenant': ['t'] },
    });
    const errorOf = async (more: object): Promise<string | undefined> =>
      (await review(server, await issuer.token({ ...claims, ...more }))).error;
    expect(await errorOf({ iat: 0 })).toContain(
      "validation expression 'claims.exp - claims.iat <= 3600' failed: an hour is enough",
    );
    expect(await errorOf({ sub: 'system:admin' })).toContain('failed: reserved');
    expect(await errorOf({ roles: undefined })).toContain(
      'error evaluating group claim expression: expression \'claims.roles.split(",")\' resulted in error: no such key: roles',
    );
  });

  it('limits anonymous access to the listed paths', async () => {
    const more = { anonymous: { enabled: true, conditions: [{ path: '/livez' }] } };
    const server = await configured({}, more);
    const codes = ['/livez', '/readyz', '/version'].map(
      async (path) => (await server.request(path, { asAdmin: false })).code,
    );
    expect(await Promise.all(codes)).toEqual([200, 401, 401]);
  });
});
