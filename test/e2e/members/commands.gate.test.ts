// `member list`, `member remove`, `snapshot save --kubeconfig`, and the joins that must be refused.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { onTestFinished } from '../../support/cleanup.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { program } from '../../support/program.ts';
import { runCommand, ServerProcess } from '../../support/servers/server-process.ts';
import { until, untilEqual } from '../../support/until.ts';
import { JoinedCluster } from './joined-cluster.ts';

const failure = (text) => ({ code: 1, stdout: '', stderr: expect.stringContaining(text) });
const idsOf = async (member) => (await member.listMembers()).members.map(({ id }) => id);

describe('a cluster of three', () => {
  const cluster = new JoinedCluster();
  let a, b, c, d, ids, unusedPort;
  beforeAll(async () => {
    a = await cluster.start('a');
    b = await cluster.start('b');
    c = await cluster.start('c');
    d = await cluster.define('d');
    [unusedPort] = await freePorts(1);
    ids = await idsOf(a);
  });
  afterAll(() => cluster.close());

  it('member list shows each member, and how many may fail', async () => {
    // A member that answers the status request late is shown as unreachable.
    let stdout;
    await until(async () => {
      ({ stdout } = await b.run('member', 'list'));
      return stdout.includes('1 more member may fail');
    });
    const rowOf = ({ name, peerUrl }) =>
      expect.stringMatching(
        `^${name} +(leader|follower) +healthy +${peerUrl} +[\\d.]+ +\\d+ +[\\d.]+ [kM]B +<none>$`,
      );
    expect(stdout.trimEnd().split('\n')).toEqual([
      expect.stringMatching(/^NAME +ROLE +STATE +PEER URL +VERSION +REVISION +DB SIZE +ALARMS$/),
      ...[a, b, c].map(rowOf),
      'No recovery key: create one with frontdesk snapshot key.',
      '1 more member may fail.',
    ]);
  });

  it('snapshot save takes a valid snapshot, and rejects the flags of the etcd API', async () => {
    const file = join(cluster.root, 'backup.db');
    const saved = { code: 0, stdout: `Snapshot saved at ${file}\n`, stderr: '' };
    expect(await c.run('snapshot', 'save', file)).toMatchObject(saved);
    expect(
      await runCommand(['snapshot', 'save', file, `--endpoints=${c.clientUrl}`]),
    ).toMatchObject(saved);
    const { stdout } = await runCommand(['snapshot', 'status', file, '-w', 'json']);
    expect(JSON.parse(stdout).totalKey).toBeGreaterThan(50);
    const { stderr } = await c.run('snapshot', 'save', file, `--endpoints=${c.clientUrl}`);
    expect(stderr).toContain('--kubeconfig cannot be used with --endpoints');
  });

  const advertise = (url) => `--initial-advertise-peer-urls=${url}`;
  it.each([
    ["the first member's name", () => '--name=a', 'member a is running at'],
    ["another live member's name", () => '--name=b', 'member b is running at'],
    ['an unreachable URL', () => advertise(`http://127.0.0.1:${unusedPort}`), 'ECONNREFUSED'],
    ["another member's URL", () => advertise(b.peerUrl), 'another server listens there'],
    ['an API port as its URL', () => advertise(`http://127.0.0.1:${b.apiPort}`), 'cannot reach'],
    ['a wildcard URL', () => advertise(`http://0.0.0.0:${unusedPort}`), 'peers cannot dial'],
    ['a missing kubeconfig', () => '--join=missing-file', 'cannot join through missing-file'],
  ])('a join with %s fails and changes nothing', async (_, flag, message) => {
    await expect(d.start(flag())).rejects.toThrow(message);
    expect(await idsOf(a)).toEqual(ids);
  });

  it('a join does not replace a database that has lost its WAL', async () => {
    fs.cpSync(join(b.dataDir, 'member/snap/db'), join(d.dataDir, 'member/snap/db'));
    await expect(d.start()).rejects.toThrow('has a database but no write-ahead log');
    await d.loseDisk();
  });

  it('a member with peers starts without the kubeconfig of --join, and warns', async () => {
    await c.stop('SIGTERM');
    await c.start('--join=missing-file');
    expect(c.output).toContain('could not return through --join');
    expect(await idsOf(c)).toEqual(ids);
  });

  it('a learner that never started blocks no join, and a member can remove itself', async () => {
    const learner = { peerURLs: [`http://127.0.0.1:${unusedPort}`], isLearner: true };
    let added;
    // etcd's API refuses this for five seconds after a member has connected.
    await until(
      async () => (added = await a.etcd('cluster/member/add', learner).catch(() => false)),
    );
    await d.start();
    expect((await d.run('member', 'remove', 'd')).stdout).toBe('Member d removed\n');
    await a.run('member', 'remove', BigInt(added.member.ID).toString(16));
    expect(await idsOf(a)).toEqual(ids);
    await d.loseDisk();
  });

  it('member remove refuses an unknown name, and a removal that would end the quorum', async () => {
    await c.stop('SIGTERM');
    expect(await a.run('member', 'remove', 'x')).toMatchObject(failure('The members are a, b, c'));
    expect(await a.run('member', 'remove', 'b')).toMatchObject(
      failure('that would end the quorum. First restart or remove c'),
    );
    expect((await a.run('member', 'list')).stdout).toMatch(
      /c +follower +unreachable [^]*\nNo more/,
    );
  });

  it('after two lost disks, the members are listed, but none is replaced or removed', async () => {
    await b.loseDisk();
    await c.loseDisk();
    await expect(b.start()).rejects.toThrow('cannot join: the cluster has no quorum without b, c');
    expect(await a.run('member', 'remove', 'c')).toMatchObject(failure('no quorum'));
    expect(await a.listMembers()).toMatchObject({ hasQuorum: false, failureTolerance: 0 });
    expect(await idsOf(a)).toEqual(ids);
  });

  it.each([
    ['the API port', () => `--kubeconfig=${a.kubeconfig}`],
    ['the etcd API', () => `--endpoints=${a.clientUrl}`],
  ])(
    'without a quorum, snapshot save through %s fails, and writes only a new file',
    async (port, flag) => {
      await Promise.all([b.stop(), c.stop()]);
      const file = join(cluster.root, `${port}.db`);
      expect(await runCommand(['snapshot', 'save', file, flag()])).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(
          /was saved, but no quorum has .* may lack acknowledged writes/,
        ),
      });
      const { stdout } = await runCommand(['snapshot', 'status', file, '-w', 'json']);
      expect(JSON.parse(stdout).totalKey).toBeGreaterThan(50);
      const { ino } = fs.statSync(file);
      expect(await runCommand(['snapshot', 'save', file, flag()])).toMatchObject(
        failure('was not replaced, because no quorum'),
      );
      expect(fs.statSync(file).ino).toBe(ino);
    },
  );
});

function createCluster() {
  const cluster = new JoinedCluster();
  onTestFinished(() => cluster.close());
  return cluster;
}

it('a second member that fails to start leaves the quorum as it was, and joins later', async () => {
  const cluster = createCluster();
  const a = await cluster.start('a');
  const b = await cluster.define('b');
  for (const flag of [`--secure-port=${a.apiPort}`, '--audit-policy-file=missing-file']) {
    await expect(b.start(flag)).rejects.toThrow(flag.split('=')[0]);
    const members = [{ role: 'leader' }, { role: 'learner' }];
    expect(await a.listMembers()).toMatchObject({ hasQuorum: true, members });
    await a.etcd('kv/put', { key: btoa(flag) });
  }
  await b.start();
  // Either member may lead by now.
  const describeMembers = async () =>
    (await a.listMembers()).members.map(({ role, state }) => `${role} ${state}`).sort();
  await untilEqual(describeMembers, ['follower healthy', 'leader healthy']);
});

it('--join warns if the data directory is a cluster of its own', async () => {
  const a = await createCluster().start('a');
  await a.stop('SIGTERM');
  await a.start('--join=unused');
  expect(a.output).toContain('--join has no effect');
});

it('an interrupted snapshot save leaves no partial file', async () => {
  const { root } = createCluster();
  const silent = createServer((socket) => socket.on('error', () => undefined).resume());
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => silent.close());
  const args = ['snapshot', 'save', 'backup.db', `--endpoints=127.0.0.1:${silent.address().port}`];
  const child = spawn(process.execPath, [program, ...args], { cwd: root });
  await until(() => fs.readdirSync(root).length > 0);
  child.kill('SIGINT');
  expect(await once(child, 'exit')).toEqual([null, 'SIGINT']);
  expect(fs.readdirSync(root)).toEqual([]);
});

it('with --etcd-servers, the commands say to use etcdctl', async () => {
  const cluster = createCluster();
  const { clientUrl } = await cluster.start('etcd');
  const server = await ServerProcess.start([`--etcd-servers=${clientUrl}`]);
  onTestFinished(() => server.kill());
  for (const args of [
    ['member', 'list'],
    ['snapshot', 'save', join(cluster.root, 'backup.db')],
  ]) {
    const result = await runCommand([...args, `--kubeconfig=${server.kubeconfigPath}`]);
    expect(result).toMatchObject(failure('use etcdctl'));
  }
});
