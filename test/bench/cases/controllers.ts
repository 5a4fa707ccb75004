// The real kube-controller-manager and kube-scheduler create and bind the Pods of Deployments. This
// load is protobuf, watches and bursts of concurrent requests, on a server that has not warmed up.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Case } from '../case.ts';
import { buildDeployment, paths, post } from '../objects.ts';
import { sum, type Server } from '../server.ts';

const nodeCount = 20;
const replicas = 100;

async function createNodes({ client }: Server): Promise<void> {
  const capacity = { cpu: '10000', memory: '10000Gi', pods: '100000' };
  const status = {
    capacity,
    allocatable: capacity,
    conditions: [{ type: 'Ready', status: 'True' }],
  };
  await client.sendAll(nodeCount, (i) =>
    post('/api/v1/nodes', { metadata: { name: `node-${i}` }, status }),
  );
  // Admission taints every new Node as not ready.
  await client.sendAll(nodeCount, (i) => ({
    method: 'PATCH',
    path: `/api/v1/nodes/node-${i}`,
    contentType: 'application/merge-patch+json',
    body: { spec: { taints: null } },
  }));
}

function startControllers(server: Server): void {
  const flags = [
    `--kubeconfig=${server.writeKubeconfig()}`,
    '--kube-api-qps=5000',
    '--kube-api-burst=5000',
    '--leader-elect=false',
    '--secure-port=0',
  ];
  server.spawnClient('kube-scheduler', flags);
  // The Nodes have no kubelet, so the node lifecycle controller would taint them. The CA publisher
  // and frontdesk's own would keep overwriting each other's bundle.
  const selection = '--controllers=*,-nodelifecycle,-root-ca-cert-publisher';
  server.spawnClient('kube-controller-manager', [...flags, selection]);
}

/** Creates Deployments and resolves when all their Pods are bound. */
async function rollOut({ client }: Server, prefix: string, podCount: number): Promise<void> {
  const { metadata } = JSON.parse(await client.getText(`${paths.pods}?limit=1`));
  // A Pod enters this watch when it is bound, and nothing changes it afterwards.
  const query = `watch=1&fieldSelector=spec.nodeName!%3D&resourceVersion=${metadata.resourceVersion}`;
  const { received } = await client.watch(`${paths.pods}?${query}`, podCount);
  await client.sendAll(Math.ceil(podCount / replicas), (i) => {
    const size = Math.min(replicas, podCount - i * replicas);
    return post(paths.deployments, buildDeployment(`${prefix}-${i}`, size));
  });
  await received;
}

async function countStatusUpdates({ client }: Server) {
  const lines = (await client.getText('/metrics'))
    .split('\n')
    .filter((line) => line.startsWith('apiserver_request_total{'))
    .filter((line) => line.includes('subresource="status"') && line.includes('verb="PUT"'));
  const total = (selected: string[]) => sum(selected.map((line) => Number(line.split(' ').at(-1))));
  return { all: total(lines), conflicts: total(lines.filter((l) => l.includes('code="409"'))) };
}

export const controllers: Case = {
  name: 'controllers',
  programs: ['kube-controller-manager', 'kube-scheduler'],
  needsNewServer: true,
  defaultRounds: 2,
  async prepare(server, scale) {
    await createNodes(server);
    startControllers(server);
    // One bound Pod shows that both programs have started and filled their caches.
    await rollOut(server, 'probe', 1);
    await sleep(500);
    return async () => {
      const podCount = scale(2000);
      const before = await countStatusUpdates(server);
      const { elapsedMs, cpuMs } = await server.measure(() => rollOut(server, 'app', podCount));
      const after = await countStatusUpdates(server);
      const conflictShare = (after.conflicts - before.conflicts) / (after.all - before.all);
      const label = `Real controllers, ${podCount.toLocaleString('en-US')} Pods`;
      return [
        { label: `${label}: elapsed`, value: elapsedMs / 1000, unit: 's' },
        { label: `${label}: server CPU`, value: cpuMs / 1000, unit: 's' },
        { label: `${label}: status conflicts`, value: conflictShare * 100, unit: '%' },
      ];
    };
  },
};
