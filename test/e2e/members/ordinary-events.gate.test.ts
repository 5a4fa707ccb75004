// Events after which every member must start and serve, although its flags or its --join target
// could look wrong.
import { once } from 'node:events';
import fs from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { onTestFinished } from '../../support/cleanup.ts';
import { until } from '../../support/until.ts';
import { JoinedCluster } from './joined-cluster.ts';

const secrets = '/api/v1/namespaces/default/secrets';

describe('a cluster of three, each of which has --join', () => {
  const cluster = new JoinedCluster();
  let members, a, b, c;
  let writes = 0;
  beforeAll(async () => {
    members = [await cluster.start('a'), await cluster.start('b'), await cluster.start('c')];
    [a, b, c] = members;
    a.flags.push(`--join=${b.kubeconfig}`);
  });
  afterAll(() => cluster.close());

  async function expectAllSecretsOn(...running) {
    await running[0].api('POST', secrets, { metadata: { name: `secret-${writes++}` } });
    for (const member of running)
      expect((await member.api('GET', secrets)).items).toHaveLength(writes);
  }

  it('starts after a power cut, with the first member last', async () => {
    await Promise.all(members.map((member) => member.stop()));
    c.launch();
    await until(() => c.output.includes('waiting for a majority'), 30_000);
    await b.start();
    await a.start();
    expect(await c.becomesReady()).toBe(true);
    await expectAllSecretsOn(a, b, c);
    expect(members.map(({ output }) => output).join()).not.toContain('--join');
  });

  it('turns on encryption and rotates the key, one member at a time', async () => {
    for (const keys of [
      ['identity', 'x'],
      ['x', 'identity', 'y'],
      ['y', 'identity', 'x'],
    ]) {
      const isLastStep = keys[0] === 'y';
      for (const member of members) {
        member.flags = [...member.flags.slice(0, 1), cluster.encryptionFlag(...keys)];
        await member.stop('SIGTERM');
        await member.start();
        await expectAllSecretsOn(member, ...members.filter((other) => other !== member));
        if (isLastStep && member === a) await expectDifferenceOfKeys();
      }
    }
    expect((await a.run('member', 'list')).stdout).not.toContain('encryption');
  }, 120_000);

  async function expectDifferenceOfKeys() {
    await until(() => a.output.includes('another member has different settings'));
    const { stdout } = await a.run('member', 'list');
    expect(stdout).toMatch(/\nb: it has other keys for secrets.*--encryption-provider-config/);
    const json = (await a.run('member', 'list', '-o', 'json')).stdout;
    // A fingerprint looks like an ID.
    const { clusterId, server, members: listed } = JSON.parse(json);
    const ids = [clusterId, server.instanceId, server.historyId, ...listed.map(({ id }) => id)];
    for (const [hex] of (json + stdout + a.output).matchAll(/[0-9a-f]{16}/g))
      expect(ids.join()).toContain(hex);
  }

  it('shrinks to one member, whose --join target is gone for good', async () => {
    for (const name of ['b', 'a'])
      expect(await c.run('member', 'remove', name)).toMatchObject({ code: 0, stderr: '' });
    await Promise.all([a.exits(), b.exits()]);
    await expectAllSecretsOn(c);
    await a.loseDisk();
    await c.stop('SIGTERM');
    await c.start();
    await expectAllSecretsOn(c);
  });
});

describe('a server that is alone', () => {
  /** Returns the flag --join of a TCP load balancer, which forwards to `balancer.backend`. */
  async function startBalancer(cluster, member) {
    const balancer = { backend: member, responses: 0 };
    const server = createServer((client) => {
      const backend = connect(balancer.backend.apiPort, '127.0.0.1');
      backend.once('data', () => balancer.responses++);
      for (const [from, to] of [
        [client, backend],
        [backend, client],
      ])
        from.on('error', () => to.destroy()).pipe(to);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => server.close());
    const path = join(cluster.root, 'balancer.kubeconfig');
    const text = fs.readFileSync(member.kubeconfig, 'utf8');
    fs.writeFileSync(path, text.replace(`:${member.apiPort}`, `:${server.address().port}`));
    return Object.assign(balancer, { flag: `--join=${path}` });
  }

  it('serves while its load balancer leads to itself, and exits when that leads to a clone', async () => {
    const cluster = new JoinedCluster();
    onTestFinished(() => cluster.close());
    const a = await cluster.start('a');
    const balancer = await startBalancer(cluster, a);
    await a.stop('SIGTERM');
    const clone = await cluster.define('clone');
    fs.cpSync(a.dataDir, clone.dataDir, { recursive: true });
    await Promise.all([a.start(balancer.flag), clone.start('-join', '--name=a')]);
    await until(() => balancer.responses >= 2, 30_000);
    await a.api('GET', secrets);

    balancer.backend = clone;
    expect(await a.exits()).toBe(1);
    expect(a.output).toContain('a cluster of its own, but --join names another server');
  });

  it('waits without data for a --join target that starts later', async () => {
    const cluster = new JoinedCluster();
    onTestFinished(() => cluster.close());
    const a = await cluster.start('a');
    await a.stop('SIGTERM');
    const b = await cluster.define('b');
    b.launch();
    await until(
      () =>
        /waiting for the server of --join.*connection refused.*any running member/.test(b.output),
      30_000,
    );
    await a.start();
    expect(await b.becomesReady()).toBe(true);
    expect((await a.listMembers()).members).toHaveLength(2);
  });
});
