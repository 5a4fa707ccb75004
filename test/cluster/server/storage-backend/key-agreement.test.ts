// Each key is a letter, and `-` is the identity provider. The first key of a server writes.
import { KeyAgreement } from '../../../../cluster/server/storage-backend/key-agreement.ts';
import { StoreError } from '../../../../store/index.ts';
import { ModelStore } from '../../../contracts/model-store.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { until } from '../../../support/until.ts';

const secrets = { group: '', plural: 'secrets' };
const summaryOf = (keys) => [
  { resources: ['secrets'], keys: [...keys].map((key) => (key === '-' ? 'identity' : key)) },
];
const names = ['a', 'b', 'c'];
const idOf = (name) => BigInt(names.indexOf(name) + 1);
let store, clock, servers, isOnEtcd;

beforeEach(() => {
  store = new ModelStore();
  clock = new SteppedClock();
  servers = new Map();
  isOnEtcd = false;
});

const settingsOf = (server) =>
  server &&
  !server.isCutOff && {
    'encryption-provider-config': JSON.stringify(summaryOf(server.keys)),
  };

/** Returns a server whose `state` is `waiting`, `ready` or the message of its refusal. */
function launch(name, keys) {
  stop(name);
  const peers = names.filter((other) => other !== name);
  const node = {
    header: () => ({ memberId: idOf(name) }),
    readPeerSettings: async () =>
      peers.map((it) => ({
        id: idOf(it),
        name: it,
        settings: settingsOf(servers.get(it)) || undefined,
      })),
  };
  const logged = [];
  const log = (message) => logged.push(message);
  const deps = { store, node: isOnEtcd ? undefined : node, keyRoot: '/registry', name, clock, log };
  const agreement = new KeyAgreement(deps, summaryOf(keys));
  const stopping = new AbortController();
  const server = { agreement, keys, stopping, logged, state: 'waiting' };
  servers.set(name, server);
  onTestFinished(() => stopping.abort());
  agreement.join(stopping.signal).then(
    () => {
      server.state = 'ready';
      return agreement.run(stopping.signal);
    },
    (error) => {
      server.state = error.message;
      if (servers.get(name) === server) servers.delete(name);
    },
  );
  return server;
}

function stop(name) {
  servers.get(name)?.stopping.abort();
  servers.delete(name);
}

const pollUntil = (condition) =>
  until(async () => Boolean(await condition()) || void clock.advance(2_000));

async function start(name, keys) {
  const server = launch(name, keys);
  await until(() => server.state !== 'waiting' || server.logged.length > 0);
  return server;
}

async function startAll(keys, only = names) {
  for (const name of only)
    expect(await start(name, keys)).toMatchObject({ state: 'ready', logged: [] });
}

async function reload(name, keys) {
  const server = servers.get(name);
  await server.agreement.changeKeys(summaryOf(keys));
  server.keys = keys;
}

const procedure = ['-x', 'x-', 'x', 'xy', 'yx', 'y', 'y-', '-y', '-'];
const problems = () => [...servers.values()].flatMap(({ agreement }) => agreement.problem ?? []);

describe('members that turn encryption on, rotate the key and turn it off', () => {
  it('start at once at each restart', async () => {
    for (const keys of ['-', ...procedure]) await startAll(keys);
  });

  it('stay ready at each reload', async () => {
    await startAll('-');
    for (const keys of procedure)
      for (const name of names) {
        await reload(name, keys);
        expect(problems()).toEqual([]);
      }
  });

  it('do not wait for a stopped member, which is refused if it returns with its old keys', async () => {
    await startAll('x');
    stop('c');
    for (const keys of ['xy', 'yx', 'y']) await startAll(keys, ['a', 'b']);
    expect((await start('c', 'x')).state).toContain('this server cannot read the secrets');
    await startAll('y', ['c']);
  });

  it.each(procedure.map((keys, step) => [keys, step]))(
    'finish without a member that stops after the step %s',
    async (_, step) => {
      for (const keys of ['-', ...procedure.slice(0, step + 1)]) await startAll(keys);
      stop('c');
      for (const keys of procedure.slice(step + 1)) await startAll(keys, ['a', 'b']);
    },
  );

  it('make a member that was cut off unready, and it writes nothing that they cannot read', async () => {
    await startAll('x');
    const c = servers.get('c');
    c.isCutOff = true;
    for (const keys of ['xy', 'yx', 'y']) await startAll(keys, ['a', 'b']);
    await pollUntil(() => c.agreement.problem);
    expect(() => c.agreement.checkWrite(secrets)).toThrow('member a could not decrypt them');
  });
});

describe('a member whose keys conflict', () => {
  it.each([
    ['x', 'w', 'this server cannot read the secrets that it writes'],
    ['yx', 'x', 'this server cannot read the secrets that it writes'],
    ['x-', '-', 'this server cannot read the secrets that it writes'],
    ['-', 'x-', 'it cannot read the secrets that this server would write'],
    ['x', 'yx', 'it cannot read the secrets that this server would write'],
  ])('is refused beside %s with %s, and changes nothing', async (theirs, ours, reason) => {
    await startAll(theirs);
    const { revision } = await store.status();
    expect((await start('c', ours)).state).toContain(
      `member a has other encryption keys: ${reason}`,
    );
    expect(await store.status()).toMatchObject({ revision });
  });

  it('does not prevail by being the first to start after a power cut', async () => {
    await startAll('y');
    names.forEach(stop);
    const c = await start('c', 'x');
    expect(c.state).toBe('waiting');
    await startAll('y', ['a', 'b']);
    await pollUntil(() => c.state !== 'waiting');
    expect(c.state).toContain('member a has other encryption keys');
  });

  it('waits until all members have been restarted with its keys', async () => {
    await startAll('x');
    names.forEach(stop);
    const started = [await start('a', 'y'), await start('b', 'y')];
    expect(started.map(({ state }) => state)).toEqual(['waiting', 'waiting']);
    await startAll('y', ['c']);
    await pollUntil(() => started.every(({ state }) => state === 'ready'));
  });

  it('refuses only the affected writes after a reload, until the others have reloaded too', async () => {
    await startAll('x');
    await reload('a', 'yx');
    const { agreement } = servers.get('a');
    expect(problems()).toEqual([expect.stringContaining('member b has other encryption keys')]);
    expect(() => agreement.checkWrite(secrets)).toThrow('does not write secrets');
    agreement.checkWrite({ group: '', plural: 'configmaps' });
    servers.get('b').agreement.checkWrite(secrets);
    for (const name of ['b', 'c']) await reload(name, 'yx');
    await pollUntil(() => problems().length === 0);
    agreement.checkWrite(secrets);
  });
});

it('of two servers that start at once with conflicting keys, only one becomes ready', async () => {
  const started = [launch('a', 'x'), launch('b', 'y')];
  await pollUntil(() => started.every(({ state }) => state !== 'waiting'));
  expect(started.filter(({ state }) => state === 'ready')).toHaveLength(1);
});

it('a server starts on a full store, and stores its record once there is space', async () => {
  const { txn } = store;
  store.txn = () => Promise.reject(new StoreError('no-space'));
  await startAll('x', ['a']);
  store.txn = txn;
  await pollUntil(async () => (await store.status()).revision > 1);
  expect((await start('b', 'y')).state).toContain('member a has other encryption keys');
});

describe('a server on an external etcd', () => {
  beforeEach(() => void (isOnEtcd = true));

  it('is refused once the conflicting record has outlasted its lease', async () => {
    await startAll('x', ['a']);
    const b = await start('b', 'y');
    expect(b.state).toBe('waiting');
    await pollUntil(() => b.state !== 'waiting');
    expect(b.state).toContain('a has other encryption keys');
  });

  it('starts with other keys when the other server has stopped', async () => {
    await startAll('x', ['a']);
    await servers.get('a').agreement.withdraw();
    stop('a');
    await startAll('y', ['b']);
  });
});
