import { RawClient } from './raw-client.ts';
import { runApi, type RunningApi } from './running-api.ts';

let running: RunningApi;
let client: RawClient;
const root = { user: 'root', authRevision: 0 };
const key = Buffer.from('k');

beforeAll(async () => {
  running = await runApi();
  client = new RawClient(running.url);
  const { auth } = running.member;
  await auth.addUser('root', 'toor', undefined);
  await auth.grantRole('root', 'root');
  await auth.addUser('alice', 'password', undefined);
  await auth.addRole('r');
  await auth.grantPermission('r', { type: 'readwrite', key });
  await auth.grantRole('alice', 'r');
});
afterAll(async () => {
  client.close();
  await running.close();
});

describe('calls during auth changes', () => {
  it('are rejected without credentials once auth is enabled', async () => {
    const { auth } = running.member;
    const enabled = auth.enable();
    const puts = Array.from({ length: 20 }, () => client.call('etcdserverpb.KV/Put', { key }));
    const outcomes = await Promise.all(puts);
    await enabled;
    const late = await client.call('etcdserverpb.KV/Put', { key });
    expect(late.failure).toEqual({ code: 3, details: 'etcdserver: user name is empty' });
    for (const outcome of outcomes) expect([undefined, 3]).toContain(outcome.failure?.code);
  });

  it('are retried if the token is still valid', async () => {
    const { auth } = running.member;
    const login = { name: 'alice', password: 'password' };
    const { token } = await client.request('etcdserverpb.Auth/Authenticate', login);
    for (let round = 0; round < 20; round++) {
      const [, put, range] = await Promise.all([
        auth.addRole(`more ${round}`, root),
        client.call('etcdserverpb.KV/Put', { key }, { token }),
        client.call('etcdserverpb.KV/Range', { key }, { token }),
      ]);
      expect([put.failure, range.failure]).toEqual([undefined, undefined]);
    }
  });

  it('are rejected if the token is invalid', async () => {
    const { failure } = await client.call('etcdserverpb.KV/Put', { key }, { token: 'x.1' });
    expect(failure).toEqual({ code: 16, details: 'etcdserver: invalid auth token' });
  });
});
