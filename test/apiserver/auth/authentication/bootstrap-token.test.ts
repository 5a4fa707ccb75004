// Tests authentication with bootstrap tokens, and their expiry.
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { BootstrapTokens } from '../../../../apiserver/auth/authentication/bootstrap-token.js';
import { lookupIn } from '../../../../apiserver/admission/listers.js';
import { startControllers } from '../../../../apiserver/controllers/registry.js';
import { Desk } from '../../../support/rest-fixture.js';

let desk: Desk;
let tokens: BootstrapTokens;
beforeEach(async () => {
  desk = await new Desk().open();
  await desk.create({ resource: 'namespaces', body: { metadata: { name: 'kube-system' } } });
  tokens = new BootstrapTokens(desk.clock);
  const look = lookupIn(desk.deps.catalog, desk.deps.caches);
  tokens.open((plural, path) => look({ group: '', version: 'v1', plural }, path));
});
afterEach(() => desk.close());

const secrets = { resource: 'secrets', namespace: 'kube-system' };
const give = (id: string, data: object = {}) =>
  desk.create({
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
  await give('aaaaaa', { 'auth-extra-groups': 'system:bootstrappers:workers' });
  expect(await userOf('aaaaaa')).toEqual({
    name: 'system:bootstrap:aaaaaa',
    uid: '',
    groups: ['system:bootstrappers', 'system:bootstrappers:workers', 'system:authenticated'],
    extra: {},
  });
});

it('rejects a wrong secret, a disabled usage, invalid groups and an unknown token ID', async () => {
  await give('aaaaaa');
  await give('bbbbbb', { 'usage-bootstrap-authentication': 'false' });
  await give('cccccc', { 'auth-extra-groups': 'system:masters' });
  const tries = [
    userOf('aaaaaa', '0123456789abcdee'),
    ...['bbbbbb', 'cccccc', 'dddddd', 'a'].map((id) => userOf(id)),
  ];
  expect(await Promise.all(tries)).toEqual([undefined, undefined, undefined, undefined, undefined]);
});

it('rejects an expired token and deletes its Secret', async () => {
  await startControllers({ rest: desk.deps, signal: desk.signal });
  const expiration = new Date(desk.clock.now() + 60_000).toISOString().replace(/\.\d+/, '');
  await give('aaaaaa', { expiration });
  await give('bbbbbb');
  expect(await userOf('aaaaaa')).toBeDefined();
  for (let turn = 0; turn < 50; turn++) await new Promise((resolve) => setImmediate(resolve));
  desk.clock.advance(60_000);
  expect(await userOf('aaaaaa')).toBeUndefined();
  while ((await desk.list(secrets)).names.length > 1)
    await new Promise((resolve) => setImmediate(resolve));
  expect((await desk.list(secrets)).names).toEqual(['bootstrap-token-bbbbbb']);
});
