import { dirname } from 'node:path';
import { Kubectl } from '../support/programs/kubectl.ts';
import { simulatedCluster } from '../support/servers/reconcile.ts';
import { daemonSet, deployment, podTemplate, statefulSet } from '../support/objects/workloads.ts';

const cluster = simulatedCluster();

async function kubectl(command) {
  const { kubeconfigPath } = cluster;
  // Before 1.34, kubectl serializes templates differently, and never skips a rollback.
  const program = await Kubectl.newest(kubeconfigPath, dirname(kubeconfigPath));
  const { stdout, stderr } = await program.run(command.split(' '));
  return stdout + stderr;
}

async function images() {
  await cluster.advanceTime(0);
  const { items } = await cluster.client().list({ apiVersion: 'v1', kind: 'Pod' });
  return items.map(({ spec }) => spec.containers[0].image);
}

test.each([
  ['deployment', deployment('web', { replicas: 3 })],
  ['statefulset', statefulSet('web', { replicas: 3 })],
  ['daemonset', daemonSet('web')],
])(
  'kubectl rollout shows, undoes and restarts the rollouts of a %s',
  async (kind, workload) => {
    await cluster.client().create(workload);
    await kubectl(`set image ${kind}/web app=nginx:2`);
    expect(await kubectl(`rollout status ${kind}/web`)).toMatch(/successfully rolled out|complete/);
    expect(await kubectl(`rollout history ${kind}/web --revision=1`)).toMatch(/Image:\s+nginx:1/);
    expect(await kubectl(`rollout undo ${kind}/web --to-revision=2`)).toContain('skipped rollback');
    expect(await kubectl(`rollout undo ${kind}/web`)).toContain('rolled back');
    expect(await images()).toEqual(['nginx:1', 'nginx:1', 'nginx:1']);
    await kubectl(`rollout restart ${kind}/web`);
    await cluster.advanceTime(0);
    expect((await kubectl(`rollout history ${kind}/web`)).match(/^\d/gm)).toEqual(['2', '3', '4']);
  },
  120_000,
);

test('kubectl scale and wait follow a Deployment, and rollout status reports a timeout', async () => {
  const web = await cluster.client().create(deployment('web'));
  await kubectl('scale deployment/web --replicas=2');
  expect(await kubectl('wait deployment/web --for=jsonpath={.status.readyReplicas}=2')).toContain(
    'condition met',
  );
  await cluster
    .client()
    .patch(web, { spec: { template: podTemplate('web', { behavior: 'crash-loop' }) } });
  await cluster.advanceTime(601_000);
  expect(await kubectl('rollout status deployment/web')).toContain(
    'exceeded its progress deadline',
  );
}, 120_000);
