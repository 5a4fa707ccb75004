// Kills or pauses the leader during a rollout. The next leader must continue from the stored
// objects, and only the Pods that are missing may be created.
import {
  completions,
  countPodsAfterPause,
  findLeader,
  poll,
  startSimulatedMembers,
} from '../chaos/paused-controllers.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { deployment, job, statefulSet } from '../support/objects/workloads.ts';

const apps = '/apis/apps/v1/namespaces/default';
const jobs = '/apis/batch/v1/namespaces/default/jobs';
const pods = '/api/v1/namespaces/default/pods';
const counts = { web: 300, db: 30, batch: 40 };

test('a new leader finishes the rollouts without duplicate Pods', async () => {
  const { servers: members, close } = await startSimulatedMembers();
  onTestFinished(close);
  const leader = await findLeader(members);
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

test('a paused leader creates no duplicate Pods when it resumes', async () => {
  const { servers, close } = await startSimulatedMembers();
  onTestFinished(close);
  expect(await countPodsAfterPause(servers, 'batch', 15)).toBe(completions);
}, 120_000);
