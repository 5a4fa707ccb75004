// Tests authentication with bootstrap tokens, and their expiry.
import { BootstrapTokenAuthenticator } from '../../../../apiserver/auth/authentication/bootstrap-token.ts';
import { createEntryGetter } from '../../../../apiserver/admission/listers.ts';
import { startControllers } from '../../../../controllers/registry.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';
import { createControllerApi } from '../../../../cluster/server/create-controller-api.ts';

let fixture: RestFixture;
let tokens: BootstrapTokenAuthenticator;
beforeEach(async () => {
  fixture = await new RestFixture().open();
  await fixture.create({ resource: 'namespaces', body: { metadata: { name: 'kube-system' } } });
  tokens = new BootstrapTokenAuthenticator(fixture.clock);
  const lookup = createEntryGetter(fixture.deps.resources, fixture.deps.caches);
  tokens.open((plural, path) => lookup({ group: '', version: 'v1', plural }, path));
});
afterEach(() => fixture.close());

const secrets = { resource: 'secrets', namespace: 'kube-system' };
const createToken = (id: string, data: object = {}) =>
  fixture.create({
    ...secrets,
    body: {
      metadata: { name: `bootstrap-token-${id}` },
      type: 'bootstrap.kubernetes.io/token',
      stringData: {
        'token-id': id,
        'token-secret': '0123456789abcdef',
        'usage-bootstrap-authentication': 'true',
        ...data,
      },
    },
  });
const userOf = (id: string, secret = '0123456789abcdef') =>
  tokens.authenticateToken(`${id}.${secret}`);

it('authenticates a bootstrap token with its extra groups', async () => {
  await createToken('aaaaaa', { 'auth-extra-groups': 'system:bootstrappers:workers' });
  expect(await userOf('aaaaaa')).toEqual({
    name: 'system:bootstrap:aaaaaa',
    uid: '',
    groups: ['system:bootstrappers', 'system:bootstrappers:workers', 'system:authenticated'],
    extra: {},
  });
});

it('rejects a wrong secret, a disabled usage, invalid groups and an unknown token ID', async () => {
  await createToken('aaaaaa');
  await createToken('bbbbbb', { 'usage-bootstrap-authentication': 'false' });
  await createToken('cccccc', { 'auth-extra-groups': 'system:masters' });
  const tries = [
    userOf('aaaaaa', '0123456789abcdee'),
    ...['bbbbbb', 'cccccc', 'dddddd', 'a'].map((id) => userOf(id)),
  ];
  expect(await Promise.all(tries)).toEqual([undefined, undefined, undefined, undefined, undefined]);
});

it('rejects an expired token and deletes its Secret', async () => {
  await startControllers({ api: createControllerApi(fixture.deps), signal: fixture.signal });
  const expiration = new Date(fixture.clock.now() + 60_000).toISOString().replace(/\.\d+/, '');
  await createToken('aaaaaa', { expiration });
  await createToken('bbbbbb');
  expect(await userOf('aaaaaa')).toBeDefined();
  for (let turn = 0; turn < 50; turn++) await new Promise((resolve) => setImmediate(resolve));
  fixture.clock.advance(60_000);
  expect(await userOf('aaaaaa')).toBeUndefined();
  while ((await fixture.list(secrets)).names.length > 1)
    await new Promise((resolve) => setImmediate(resolve));
  expect((await fixture.list(secrets)).names).toEqual(['bootstrap-token-bbbbbb']);
});

it('rejects a token as soon as its Secret begins to terminate', async () => {
  const body = await createToken('aaaaaa');
  const secret = { ...secrets, name: body.metadata.name };
  body.metadata.finalizers = ['example.com/keep'];
  await fixture.request('update', { ...secret, body });
  expect(await userOf('aaaaaa')).toMatchObject({ name: 'system:bootstrap:aaaaaa' });
  await fixture.request('delete', secret);
  await fixture.settle();
  expect(await userOf('aaaaaa')).toBeUndefined();
});

it.each([
  { 'token-id': 'bbbbbb' },
  { 'token-secret': 'short' },
  { expiration: 'tomorrow' },
  { 'auth-extra-groups': 'system:bootstrappers:a,system:masters' },
  { 'auth-extra-groups': 'x-system:bootstrappers:a' },
  { 'auth-extra-groups': 'system:bootstrappers:a!' },
])('rejects a token whose Secret has %j', async (data) => {
  await createToken('aaaaaa', data);
  expect(await userOf('aaaaaa')).toBeUndefined();
});

it('rejects a token with other text around it, or in a Secret of another type', async () => {
  const { data } = await createToken('aaaaaa');
  const metadata = { name: 'bootstrap-token-bbbbbb' };
  await fixture.create({
    ...secrets,
    body: { metadata, data, stringData: { 'token-id': 'bbbbbb' } },
  });
  const tries = [userOf('xaaaaaa'), userOf('aaaaaa', '0123456789abcdefx'), userOf('bbbbbb')];
  expect(await Promise.all(tries)).toEqual([undefined, undefined, undefined]);
});

it('sorts the groups of a token and lists each once', async () => {
  const [a, b] = ['system:bootstrappers:a', 'system:bootstrappers:b'];
  await createToken('aaaaaa', { 'auth-extra-groups': `${b},${a},${b}` });
  expect((await userOf('aaaaaa')).groups).toEqual([
    'system:bootstrappers',
    a,
    b,
    'system:authenticated',
  ]);
});

it('reads no Secret for a token of another format', async () => {
  const find = jest.fn();
  tokens.open(find);
  expect([await userOf('a'), find.mock.calls]).toEqual([undefined, []]);
});
