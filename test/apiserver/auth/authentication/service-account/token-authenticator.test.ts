// Follows tokens through the life of their objects, on a fake clock. The rules are from "Managing
// Service Accounts" in the Kubernetes documentation.
import { generateKeyPairSync } from 'node:crypto';
import { decodeJwt } from 'jose';
import { createEntryGetter } from '../../../../../apiserver/admission/listers.ts';
import { sign, verify } from '../../../../../apiserver/auth/authentication/service-account/jwt.ts';
import { toServiceAccountKey } from '../../../../../apiserver/auth/authentication/service-account/keys.ts';
import { pod } from '../../../../support/objects/objects.ts';
import { RestFixture } from '../../../../support/servers/rest-fixture.ts';
import { ServiceAccountTokens } from '../../../../../apiserver/auth/authentication/service-account/token-authenticator.ts';
import { getBoundObjectState } from '../../../../../apiserver/auth/authentication/bound-object-lookup.ts';

function createKey(namedCurve) {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve });
  return { ...toServiceAccountKey(publicKey), privateKey };
}
const keys = ['P-256', 'P-384', 'P-521'].map(createKey);
const invalidated = 'service account token has been invalidated';

let fixture, tokens, account, labelWrites, keySet;
beforeEach(async () => {
  fixture = await new RestFixture().open();
  [tokens, labelWrites] = [fixture.deps.accountTokens, []];
  keySet = { signing: keys[0], all: keys };
  const lookup = createEntryGetter(fixture.deps.resources, fixture.deps.caches);
  tokens.open(
    () => keySet,
    (plural, path) => lookup({ group: '', version: 'v1', plural }, path),
    async (_secret, labels) => labelWrites.push(...Object.values(labels)),
  );
  account = await create('serviceaccounts');
});
afterEach(() => fixture.close());

/** Creates an object named `a`, which a finalizer keeps after its deletion. */
async function create(resource, fields = {}, labels = {}) {
  const metadata = { name: 'a', labels, finalizers: ['example.com/keep'] };
  const base = resource === 'pods' ? pod('a', { serviceAccountName: 'a' }) : {};
  const created = await fixture.create({ resource, body: { ...base, ...fields, metadata } });
  return { name: 'a', uid: created.metadata.uid };
}

async function terminate(resource) {
  await fixture.request('delete', { resource, name: 'a' });
  await fixture.settle();
}

const secondsFromNow = (seconds) => fixture.clock.now() / 1000 + seconds;
const issue = (claims) =>
  tokens.issue({
    id: '',
    audiences: ['api'],
    issuedAt: secondsFromNow(0),
    notBefore: secondsFromNow(0),
    expiresAt: secondsFromNow(3600),
    namespace: 'default',
    account,
    ...claims,
  });
const reissue = (token, changes, key = keys[0]) => sign({ ...decodeJwt(token), ...changes }, key);

async function verdictOf(token, audiences) {
  const result = await tokens.authenticate(token, audiences);
  if (result === undefined) return 'unknown';
  return result.type === 'user' ? 'valid' : result.message;
}

describe('a token whose signature is cached', () => {
  const withdrawFirstKey = () => (keySet = { signing: keys[1], all: keys.slice(1) });

  it('is refused as soon as its key is withdrawn, unlike that of another key', async () => {
    const withdrawn = await issue({});
    const other = await reissue(withdrawn, {}, keys[1]);
    expect([await verdictOf(withdrawn), await verdictOf(other)]).toEqual(['valid', 'valid']);
    withdrawFirstKey();
    expect(await tokens.authenticate(withdrawn)).toMatchObject({ type: 'refused' });
    expect(await verdictOf(other)).toBe('valid');
  });

  it('is refused later if its key was withdrawn during the verification', async () => {
    const token = await issue({});
    const verifying = tokens.authenticate(token);
    await Promise.resolve();
    withdrawFirstKey();
    expect(await verifying).toMatchObject({ type: 'user' });
    expect(await tokens.authenticate(token)).toMatchObject({ type: 'refused' });
  });
});

describe('a bound token', () => {
  it.each([
    ['secret', invalidated],
    ['pod', invalidated],
    ['node', invalidated],
    ['serviceaccount', 'service account default/a has been deleted'],
  ])('works for exactly one minute after its %s began to terminate', async (kind, message) => {
    const token = await issue(
      kind === 'serviceaccount' ? {} : { [kind]: await create(`${kind}s`) },
    );
    expect(await verdictOf(token)).toBe('valid');
    await terminate(`${kind}s`);
    fixture.clock.advance(60_000);
    expect(await verdictOf(token)).toBe('valid');
    fixture.clock.advance(1);
    expect(await verdictOf(token)).toBe(message);
  });

  it.each(['account', 'secret', 'pod', 'node'])('needs its %s with the same UID', async (kind) => {
    if (kind !== 'account') await create(`${kind}s`);
    expect(await verdictOf(await issue({ [kind]: { name: 'a', uid: 'old' } }))).toMatch(
      / UID \(.+\) does not match .*claim \(old\)$/,
    );
    expect(await verdictOf(await issue({ [kind]: { name: 'b', uid: 'old' } }))).toBe(
      kind === 'account' ? 'serviceaccounts "b" not found' : invalidated,
    );
  });

  it.each([
    ['notBefore', 1, 'is not valid yet'],
    ['issuedAt', 1, 'is issued in the future'],
    ['expiresAt', -1, 'has expired'],
  ])('has one minute of leeway for %s', async (claim, direction, message) => {
    const at = async (seconds) =>
      verdictOf(await issue({ [claim]: secondsFromNow(direction * seconds) }));
    expect([await at(60), await at(61)]).toEqual(['valid', `service account token ${message}`]);
  });

  it("names its Pod and node in the user's extra, and outlives that node", async () => {
    const bound = await create('pods');
    const token = await issue({ id: '7', pod: bound, node: { name: 'gone', uid: 'n' } });
    expect((await tokens.authenticate(token)).user).toEqual({
      name: 'system:serviceaccount:default:a',
      uid: account.uid,
      groups: ['system:serviceaccounts', 'system:serviceaccounts:default', 'system:authenticated'],
      extra: {
        'authentication.kubernetes.io/credential-id': ['JTI=7'],
        'authentication.kubernetes.io/node-name': ['gone'],
        'authentication.kubernetes.io/node-uid': ['n'],
        'authentication.kubernetes.io/pod-name': ['a'],
        'authentication.kubernetes.io/pod-uid': [bound.uid],
      },
    });
  });

  it('is noted as stale after its nominal expiration', async () => {
    const token = await issue({ warnAfter: secondsFromNow(0) });
    expect((await tokens.authenticate(token)).notes).toBeUndefined();
    fixture.clock.advance(5000);
    const text = 'subject: system:serviceaccount:default:a, seconds after warning threshold: 5';
    expect((await tokens.authenticate(token)).notes).toEqual({
      annotations: { 'authentication.k8s.io/stale-token': text },
      warnings: [],
    });
  });

  it.each([
    [{ aud: 'api' }, 'valid'],
    [{ aud: undefined }, 'token audiences [] is invalid for the target audiences ["api"]'],
    [{ exp: undefined }, 'service account token has expired'],
    [{ exp: 'never' }, 'service account token has expired'],
    [{ iss: 'other' }, 'unknown'],
    [{ 'kubernetes.io': {} }, 'unknown'],
  ])('with the claims %o: %s', async (claims, verdict) => {
    expect(await verdictOf(await reissue(await issue(), claims))).toBe(verdict);
  });

  it('is verified with any of the keys, and with no other', async () => {
    const check = async (key, claims) => verdictOf(await reissue(await issue(), claims, key));
    for (const key of [...keys, { ...keys[1], id: '' }]) expect(await check(key)).toBe('valid');
    const foreign = createKey('P-256');
    expect(await check(foreign)).toBe('invalid signature, no keys found');
    expect(await check({ ...foreign, id: '' })).toContain('error in cryptographic primitive');
    expect(await check(foreign, { iss: 'other' })).toBe('unknown');
    expect(await check(keys[0], { padding: 'x'.repeat(65_536) })).toBe('unknown');
    for (const text of ['a', 'a.b.c', `${await issue()}.d`])
      expect(await verdictOf(text)).toBe('unknown');
  });
});

describe('a legacy token', () => {
  async function store(claims, labels) {
    const token = await reissue(await tokens.issueForSecret('default', account, 'a'), claims);
    await create('secrets', { stringData: { token } }, labels);
    return token;
  }

  it('stops working as soon as its Secret begins to terminate', async () => {
    const token = await store();
    expect(await verdictOf(token)).toBe('valid');
    await terminate('secrets');
    expect(await verdictOf(token)).toBe('Token has been invalidated');
  });

  it("must be the one in its Secret, and is valid only for the server's audiences", async () => {
    const token = await store();
    expect(await verdictOf(await reissue(token, { jti: 'other' }))).toBe(
      "Token does not match server's copy",
    );
    expect(await verdictOf(token, ['vault'])).toContain('invalid for the target audiences');
  });

  it.each([
    { sub: 'system:serviceaccount:default:b' },
    { iss: 'issuer' },
    { 'kubernetes.io/serviceaccount/service-account.uid': '' },
  ])('is not recognized with %j', async (claims) => {
    expect(await verdictOf(await store(claims))).toBe('unknown');
  });

  it.each([
    ['2025-12-31', ['2026-01-01']],
    ['2026-01-01', []],
    ['2026-01-02', []],
  ])('that was last used on %s gets the labels %j', async (date, expected) => {
    const token = await store({}, { 'kubernetes.io/legacy-token-last-used': date });
    const { user, notes } = await tokens.authenticate(token);
    expect([labelWrites, user.extra, notes.warnings]).toEqual([expected, {}, []]);
    expect(notes.annotations['authentication.k8s.io/legacy-token-manual-secret']).toBe('a');
  });
});

it('no token is issued or recognized before the keys are loaded', async () => {
  const unopened = new ServiceAccountTokens(tokens.rules, fixture.clock);
  expect(await unopened.authenticate(await issue())).toBeUndefined();
  await expect(unopened.issueForSecret('default', account, 'a')).rejects.toThrow(
    'keys are not loaded yet',
  );
});

it('a signature is verified again after ten seconds', async () => {
  const token = await issue();
  await verdictOf(token);
  // A change in place keeps the cache, and so shows when the signature is checked.
  keySet.all = [];
  expect(await verdictOf(token)).toBe('valid');
  fixture.clock.advance(10_001);
  expect(await verdictOf(token)).toBe('invalid signature, no keys found');
});

it('a token without a signature part is unknown, and one with a wrong header or audience is refused', async () => {
  const token = await issue();
  expect(await verdictOf(token.replace(/\.[^.]+$/, ''))).toBe('unknown');
  expect(await verdictOf(token.replace(/^[^.]+/, '!'))).toContain(
    'error in cryptographic primitive',
  );
  expect(await tokens.authenticate(token, ['vault'])).toMatchObject({ type: 'refused' });
});

it("an object's metadata is read once for all requests", () => {
  const entry = { metadata: {} };
  expect(getBoundObjectState(entry)).toEqual({ uid: '' });
  expect(getBoundObjectState(entry)).toBe(getBoundObjectState(entry));
});

it("a key is used only with its own algorithm, whatever the token's header says", async () => {
  expect(await verify(await issue(), [{ ...keys[0], algorithm: 'ES384' }])).toMatchObject({
    type: 'refused',
  });
  expect(await verify(await reissue(await issue(), {}, { ...keys[0], id: 1 }), keys)).toMatchObject(
    { type: 'signed' },
  );
});
