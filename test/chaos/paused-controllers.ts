// Pauses the server that runs the controllers while it creates the Pods of a Job, and resumes it
// after its successor has created the rest. None of its queued writes may be applied.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../support/network/free-ports.ts';
import { ServerProcess } from '../support/servers/server-process.ts';
import { job } from '../support/objects/workloads.ts';

export const completions = 60;
const jobs = '/apis/batch/v1/namespaces/default/jobs';
const pods = '/api/v1/namespaces/default/pods';
/** A paused server keeps its lease on an external etcd for 15 s. */
const timeoutMs = 60_000;

/** Polls until `read` returns a truthy value. Requests fail while there is no leader. */
export async function poll(read) {
  const deadlineMs = performance.now() + timeoutMs;
  while (performance.now() < deadlineMs) {
    const value = await read().catch(() => undefined);
    if (value) return value;
    await sleep(20);
  }
  throw new Error(`timed out waiting for ${String(read)}`);
}

/** Starts a Raft cluster with simulated nodes. Each command starts one member. */
export async function startSimulatedMembers(commands = [undefined, undefined, undefined]) {
  const dir = await mkdtemp(join(tmpdir(), 'frontdesk-failover-'));
  const urls = (await freePorts(commands.length)).map((port) => `http://127.0.0.1:${port}`);
  const flags = [
    `--initial-cluster=${urls.map((url, at) => `m${at}=${url}`).join(',')}`,
    '--simulated-nodes=3',
  ];
  const servers = await Promise.all(
    urls.map((url, at) =>
      ServerProcess.start(
        [...flags, `--name=m${at}`, `--listen-peer-urls=${url}`],
        join(dir, `m${at}`),
        commands[at],
      ),
    ),
  );
  const close = async () => {
    await Promise.all(servers.map((server) => server.kill()));
    await rm(dir, { recursive: true, force: true });
  };
  return { servers, close };
}

/** The Raft leader runs the controllers. */
export const findLeader = (servers) =>
  poll(async () => {
    const metrics = await Promise.all(servers.map(({ api }) => api.get('/metrics')));
    return servers[metrics.findIndex(({ text }) => /^etcd_server_is_leader 1$/m.test(text))];
  });

/** Pauses the leader once `pauseAfter` Pods exist, and returns how many the Job ends with. */
export async function countPodsAfterPause(servers, name, pauseAfter) {
  const leader = await findLeader(servers);
  const others = servers.filter((server) => server !== leader);
  const selected = `${pods}?labelSelector=app=${name}`;
  const count = async ({ api }) => (await api.get(selected)).json.items.length;

  const watch = await leader.api.watch(`${selected}&watch=1`);
  const created = others[0].api.post(jobs, job(name, { completions, parallelism: completions }));
  for (let added = 0; added < pauseAfter;) if ((await watch.next()).type === 'ADDED') added++;
  leader.child.kill('SIGSTOP');
  try {
    watch.close();
    await created;
    await findLeader(others);
    await poll(async () => (await count(others[0])) >= completions);
  } finally {
    leader.child.kill('SIGCONT');
  }
  // This write is queued behind those of the former leader's controllers.
  const marker = { metadata: { generateName: 'resumed-' } };
  const configMaps = '/api/v1/namespaces/default/configmaps';
  await poll(async () => (await leader.api.post(configMaps, marker)).code === 201);
  await poll(async () => (await leader.api.get(`${jobs}/${name}`)).json.status.completionTime);

  // The history also shows a surplus Pod that was deleted again.
  const { resourceVersion } = (await created).json.metadata;
  const history = await others[0].api.get(
    `${selected}&watch=1&timeoutSeconds=1&resourceVersion=${resourceVersion}`,
  );
  return history.text.match(/^\{"type":"ADDED"/gm)?.length ?? 0;
}
