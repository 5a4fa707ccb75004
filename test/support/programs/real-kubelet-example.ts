// A script for `runIsolated`. It runs one Pod on a real kubelet and prints its final status.
import { startCluster } from '../../../cluster/index.ts';
import { busyboxImage, realPodFields, startRealKubelet } from './real-kubelet.ts';
import { until } from '../until.ts';

const cluster = await startCluster();
await startRealKubelet(cluster.kubeconfigPath);
const client = cluster.client();
const script = 'cat /var/run/secrets/*/serviceaccount/namespace > /dev/termination-log; exit 3';
const pod = await client.create({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'example' },
  spec: {
    ...realPodFields,
    restartPolicy: 'Never',
    containers: [{ name: 'app', image: busyboxImage, command: ['sh', '-c', script] }],
  },
});
await until(async () => (await client.get(pod)).status.phase === 'Failed', 60_000);
process.stdout.write(JSON.stringify((await client.get(pod)).status));
await cluster.stop();
