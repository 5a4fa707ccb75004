import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster } from '../../cluster/index.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { until } from '../support/until.ts';

const binding = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRoleBinding',
  name: 'frontdesk:simulated-nodes',
};

it('the simulated kubelets lose their role when simulation is turned off', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'frontdesk-rbac-'));
  onTestFinished(() => rm(dataDir, { recursive: true }));
  const simulated = await startCluster({ dataDir, simulatedNodes: 1 });
  expect((await simulated.client().get(binding)).roleRef.name).toBe('system:node');
  await simulated.stop();

  const plain = await startCluster({ dataDir });
  onTestFinished(() => plain.stop());
  await until(() =>
    plain
      .client()
      .get(binding)
      .then(
        () => false,
        ({ code }) => code === 404,
      ),
  );
});
