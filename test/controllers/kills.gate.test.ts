// Kills real server processes in the middle of orphaning and cascading deletions. DELETION_KILLS
// sets the number of kills for each kind of store.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inParallel } from '../../runtime/concurrency/in-parallel.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { EtcdProcess } from '../support/programs/etcd-process.ts';
import { freePorts } from '../support/network/free-ports.ts';
import { configMap, pod } from '../support/objects/objects.ts';
import { dependentOf, secret } from '../support/objects/owners.ts';
import { ServerProcess } from '../support/servers/server-process.ts';
import { until } from '../support/until.ts';

const killCount = Number(process.env['DELETION_KILLS'] ?? 1);
const timeoutMs = killCount * 120_000;
const dependentCount = 100;
const policies = ['Orphan', 'Foreground', 'Background'];
const root = '/api/v1/namespaces/default';

async function create(api, object) {
  const response = await api.post(`${root}/${object.kind.toLowerCase()}s`, object);
  expect(response).toMatchObject({ code: 201 });
  return response.json;
}

async function createOwner(api, policy, round) {
  const name = `${policy.toLowerCase()}-${round}`;
  const labels = { policy };
  const metadata = { labels, ...dependentOf(await create(api, configMap(name, {}, { labels }))) };
  const dependents = Array.from({ length: dependentCount }, (_, index) =>
    index % 2 === 0 ? secret(`${name}-${index}`, metadata) : pod(`${name}-${index}`, {}, metadata),
  );
  await inParallel(dependents, (object) => create(api, object), 8);
  return `${root}/configmaps/${name}?propagationPolicy=${policy}`;
}

/** Returns NaN while the server has no leader. */
async function count(api, resources, selector) {
  let total = 0;
  for (const resource of resources)
    total += (await api.get(`${root}/${resource}?labelSelector=${selector}`)).json.items?.length;
  return total;
}

async function findLeader(servers) {
  if (servers.length === 1) return 0;
  const metrics = await Promise.all(servers.map(({ api }) => api.get('/metrics')));
  return metrics.findIndex(({ text }) => /^etcd_server_is_leader 1$/m.test(text));
}

async function killDuringDeletions(flagsOfEachServer) {
  const directory = await mkdtemp(join(tmpdir(), 'frontdesk-kills-'));
  const start = (index) =>
    ServerProcess.start(flagsOfEachServer[index], join(directory, String(index)));
  const servers = await Promise.all(flagsOfEachServer.map((_, index) => start(index)));
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.kill()));
    await rm(directory, { recursive: true });
  });
  for (let round = 1; round <= killCount; round++) {
    let leader;
    await until(async () => (leader = await findLeader(servers)) >= 0);
    let { api } = servers[leader];
    const paths = await Promise.all(policies.map((policy) => createOwner(api, policy, round)));
    const responses = await Promise.all(paths.map((path) => api.delete(path)));
    expect(responses.map(({ code }) => code)).toEqual([200, 200, 200]);
    // Each write lets the collector make some progress, so that the rounds end at different points.
    for (let write = 0; write < round % 5; write++)
      await create(api, configMap(`step-${round}-${write}`));
    await servers[leader].kill();
    ({ api } = servers[leader] = await start(leader));

    const countDependents = (selector) => count(api, ['secrets', 'pods'], selector);
    await until(async () => (await count(api, ['configmaps'], 'policy')) === 0, 90_000);
    expect(await countDependents('policy=Foreground')).toBe(0);
    await until(async () => (await countDependents('policy=Background')) === 0);
    expect(await countDependents('policy=Orphan')).toBe(round * dependentCount);
  }
}

it('one member keeps the orphans and deletes the rest', () => killDuringDeletions([[]]), timeoutMs);

it(
  'three members keep the orphans and delete the rest',
  async () => {
    const urls = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`);
    const cluster = urls.map((url, index) => `m${index}=${url}`).join(',');
    await killDuringDeletions(
      urls.map((url, index) => [
        `--name=m${index}`,
        `--listen-peer-urls=${url}`,
        `--initial-cluster=${cluster}`,
      ]),
    );
  },
  timeoutMs,
);

describeWithEtcd('with --etcd-servers', () => {
  it(
    'the server keeps the orphans and deletes the rest',
    async () => {
      const etcd = await EtcdProcess.start();
      onTestFinished(() => etcd.stop());
      await killDuringDeletions([[`--etcd-servers=${etcd.endpoint}`]]);
    },
    timeoutMs,
  );
});
