// Kills the leader of three members during a rollout. The next leader must continue from the stored
// objects, and create only the Pods that are missing.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { onTestFinished } from '../support/cleanup.js';
import { freePorts } from '../support/free-ports.js';
import { ServerProcess } from '../support/server-process.js';
import { deployment, job, statefulSet } from '../support/workloads.js';

const apps = '/apis/apps/v1/namespaces/default';
const jobs = '/apis/batch/v1/namespaces/default/jobs';
const pods = '/api/v1/namespaces/default/pods';
const counts = { web: 300, db: 30, batch: 40 };

/** Polls until `read` returns a truthy value. Requests fail while there is no leader. */
async function poll(read) {
  for (;;) {
    const value = await read().catch(() => undefined);
    if (value) return value;
    await sleep(20);
  }
}

async function startMembers() {
  const dir = await mkdtemp(join(tmpdir(), 'frontdesk-failover-'));
  const urls = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`);
  const flags = [
    `--initial-cluster=${urls.map((url, at) => `m${at}=${url}`).join(',')}`,
    '--simulated-nodes=3',
  ];
  const members = await Promise.all(
    urls.map((url, at) =>
      ServerProcess.start(
        [...flags, `--name=m${at}`, `--listen-peer-urls=${url}`],
        join(dir, `m${at}`),
      ),
    ),
  );
  onTestFinished(async () => {
    await Promise.all(members.map((member) => member.kill()));
    await rm(dir, { recursive: true, force: true });
  });
  return members;
}

async function findLeader(members) {
  for (const member of members)
    if (/^etcd_server_is_leader 1$/m.test((await member.api.get('/metrics')).text)) return member;
  return undefined;
}

test('a new leader finishes the rollouts without duplicate Pods', async () => {
  const members = await startMembers();
  const leader = await poll(() => findLeader(members));
  const { api } = members.find((member) => member !== leader);
  const read = async (path) => (await api.get(path)).json;
  const { resourceVersion } = (await read(pods)).metadata;

  await api.post(jobs, job('batch', { completions: counts.batch, parallelism: 4 }));
  await api.post(`${apps}/statefulsets`, statefulSet('db', { replicas: counts.db }));
  await api.post(`${apps}/deployments`, deployment('web', { replicas: counts.web }));
  const webPods = async () => (await read(`${pods}?labelSelector=app=web`)).items.length;
  await poll(async () => (await webPods()) >= 10);
  await leader.kill();
  const killedAt = await read(`${apps}/deployments/web?resourceVersion=0`);
  expect(killedAt.status.readyReplicas ?? 0).toBeLessThan(counts.web);

  const statusOf = async (path) => (await read(path)).status;
  await poll(async () => (await statusOf(`${apps}/deployments/web`)).readyReplicas === counts.web);
  await poll(async () => (await statusOf(`${apps}/statefulsets/db`)).readyReplicas === counts.db);
  await poll(async () => (await statusOf(jobs + '/batch')).completionTime);
  expect((await statusOf(jobs + '/batch')).succeeded).toBe(counts.batch);

  // The history also shows a surplus Pod that was deleted again.
  const history = await api.get(
    `${pods}?watch=1&timeoutSeconds=2&resourceVersion=${resourceVersion}`,
  );
  const events = history.text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const created = { web: 0, db: 0, batch: 0 };
  for (const { type, object } of events)
    if (type === 'ADDED') created[object.metadata.labels.app] += 1;
  expect(created).toEqual(counts);
  const running = (await read(`${pods}?fieldSelector=status.phase=Running`)).items;
  expect(new Set(running.map(({ status }) => status.podIP)).size).toBe(counts.web + counts.db);
}, 120_000);
