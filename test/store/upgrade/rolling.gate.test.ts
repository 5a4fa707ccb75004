// Upgrades three members from the last release and rolls them back, as the manual describes: one
// member at a time, while clients keep writing.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lastRelease } from '../../release/releases.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { ApiClient } from '../../support/clients/api-client.ts';
import { describeNeeding } from '../../support/needing.ts';
import { program } from '../../support/program.ts';
import { buildEarlier, hasHistory } from '../../support/programs/earlier-build.ts';
import { until } from '../../support/until.ts';
import { startServer } from './server.ts';
import { clusterFlags, freeUrls, names, ThreeMembers } from './three-members.ts';

const describeWithHistory = describeNeeding('a clone with all commits', hasHistory(lastRelease));

describeWithHistory('a rolling upgrade from the last release, and its rollback', () => {
  let directory, earlier;
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'frontdesk-upgrade-'));
    const cwd = join(directory, 'build');
    earlier = buildEarlier(lastRelease, cwd);
    execFileSync(process.execPath, ['scripts/bundle.mjs', '--assets-only'], { cwd });
  }, 120_000);
  afterAll(() => {
    rmSync(directory, { recursive: true, force: true });
  });

  it.each([
    ['this build', 'the last release'],
    ['the last release', 'this build'],
  ])(
    'does not start %s on a data directory that %s is using',
    async (second, first) => {
      const mains = { 'this build': program, 'the last release': earlier };
      const cwd = mkdtempSync(join(directory, 'shared-'));
      const running = await startServer(mains[first], cwd);
      onTestFinished(() => running.stop('SIGKILL'));
      const startSecond = async () => {
        const server = await startServer(mains[second], cwd);
        onTestFinished(() => server.stop('SIGKILL'));
        return server;
      };
      await expect(startSecond()).rejects.toThrow(/data is in use by process \d+ on /);

      await running.stop('SIGKILL');
      const { api } = await startSecond();
      expect((await api.get('/api/v1/namespaces/default')).code).toBe(200);
    },
    180_000,
  );

  it('loses and rejects no etcd write', async () => {
    const cluster = new ThreeMembers(join(directory, 'etcd'), await freeUrls(3));
    onTestFinished(() => cluster.killAll());
    await cluster.startAll(earlier);

    // Each member has one writer, which pauses while the member restarts, as it would behind a load
    // balancer.
    const paused = new Set();
    const written = [];
    async function write(name) {
      for (let i = 0; !paused.has(name); i++) {
        const key = `${name} ${written.length} ${i}`;
        // The database compresses every fifth value.
        await cluster.put(name, key, i % 5 === 0 ? key.repeat(1000) : key);
        written.push(key);
      }
    }
    const writers = new Map(names.map((name) => [name, write(name)]));
    async function restart(name, main) {
      const before = written.length;
      paused.add(name);
      await writers.get(name);
      await cluster.stop(name);
      await until(() => written.length > before + 5);
      await cluster.start(name, main);
      paused.delete(name);
      writers.set(name, write(name));
      const after = written.length;
      await until(() => written.length > after + 5);
    }
    for (const name of names) await restart(name, program);
    for (const name of names) await restart(name, earlier);
    for (const name of names) paused.add(name);
    await Promise.all(writers.values());

    for (const name of names) {
      const kvs = await cluster.readAll(name);
      const found = kvs.map(({ key }) => Buffer.from(key, 'base64').toString());
      expect(found.sort()).toEqual([...written].sort());
    }
    expect(cluster.log).not.toMatch(/hash mismatch|different history/);
  }, 180_000);

  it('admits Pods through every member, also while an old member is the leader', async () => {
    const peerUrls = await freeUrls(3);
    const members = new Map();
    onTestFinished(async () => {
      for (const member of members.values()) await member.stop('SIGKILL');
    });
    async function start(name, main) {
      const cwd = join(directory, `serve-${name}`);
      members.set(name, await startServer(main, cwd, clusterFlags(name, peerUrls)));
    }
    async function create(name, path, body) {
      const { code, text } = await members.get(name).api.post(`/api/v1/${path}`, body);
      expect({ code, text }).toMatchObject({ code: 201 });
    }
    async function isLeader(name) {
      const { header, leader } = await members.get(name).etcd('maintenance/status');
      return header.member_id === leader;
    }
    await Promise.all(names.map((name) => start(name, earlier)));
    await create('a', 'namespaces', { metadata: { name: 'before' } });
    const readCas = () =>
      names.map((name) => readFileSync(join(directory, `serve-${name}/data/pki/ca.crt`), 'utf8'));
    const earlierCas = readCas();

    const pods = [];
    async function createPods(namespace) {
      for (const name of names) {
        const metadata = { name: `pod-${pods.length}` };
        const spec = { containers: [{ name: 'web', image: 'nginx' }] };
        await create(name, `namespaces/${namespace}/pods`, { metadata, spec });
        pods.push(metadata.name);
      }
    }
    const oldMembers = new Set(names);
    while (oldMembers.size > 0) {
      // The leader is upgraded last, so that its controllers are the old ones for longest.
      let [next] = oldMembers;
      for (const name of oldMembers) if (!(await isLeader(name))) next = name;
      oldMembers.delete(next);
      await members.get(next).stop();
      await start(next, program);
      await create(next, 'namespaces', { metadata: { name: `during-${next}` } });
      for (const namespace of ['default', 'before', `during-${next}`]) await createPods(namespace);
    }

    // Each member keeps its own CA, and the others still trust it.
    expect(readCas()).toEqual(earlierCas);
    const kubeconfigOfA = join(directory, 'serve-a/data/kubeconfig');
    for (const { url } of members.values()) {
      const api = await ApiClient.fromKubeconfig(url, kubeconfigOfA);
      const { code } = await api.get('/api/v1/namespaces/before').finally(() => api.close());
      expect(code).toBe(200);
    }

    for (const name of names) {
      await members.get(name).stop();
      await start(name, earlier);
      await createPods('before');
    }

    for (const { api } of members.values()) {
      const { items } = (await api.get('/api/v1/pods')).json;
      expect(items.map(({ metadata }) => metadata.name).sort()).toEqual(pods.sort());
      const account = '/api/v1/namespaces/before/serviceaccounts/default';
      await until(async () => (await api.get(account)).code === 200, 30_000);
    }
  }, 180_000);
});
