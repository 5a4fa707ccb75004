// Creates the objects and the users of a large cluster on a new server.
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { repeat, tokens } from '../client.ts';
import type { Server } from '../server.ts';
import { ComponentClient, type ResponseError } from './component-client.ts';
import * as objects from './objects.ts';

export const proxyToken = 'proxy';

/** The users can authenticate after a restart. A kubelet's token is the name of its node. */
export async function fill(server: Server, layout: objects.Layout): Promise<void> {
  const { nodeCount, podCount } = layout;
  const admin = new ComponentClient(server.port, tokens.admin);
  await repeat(Math.ceil(podCount / objects.podsPerNamespace), 4, async (index) => {
    await admin.post('/api/v1/namespaces', { metadata: { name: `team${index}` } });
    // frontdesk creates this ServiceAccount itself.
    await admin
      .post(`/api/v1/namespaces/team${index}/serviceaccounts`, { metadata: { name: 'default' } })
      .catch((error: ResponseError) => {
        if (error.status !== 409) throw error;
      });
  });
  await repeat(nodeCount, 16, async (index) => {
    await admin.post('/api/v1/nodes', objects.buildNode(index));
    await admin.post(objects.leasesPath, objects.buildLease(index));
    const namespace = layout.namespacePath(index * objects.podsPerNode);
    await admin.post(`${namespace}/configmaps`, objects.buildConfigMap(index));
  });
  await repeat(objects.sliceCount, 4, (index) =>
    admin.post(objects.slicesPath, objects.buildSlice(layout, index)),
  );
  await repeat(podCount, 32, async (index) => {
    await admin.post(`${layout.namespacePath(index)}/pods`, objects.buildPod(layout, index));
    const statusPath = `${layout.podPath(index)}/status?fieldManager=kubelet`;
    await admin.patch(statusPath, objects.buildRunningStatus(index));
  });
  admin.close();
  const users = objects.range(nodeCount, (n) => `n${n},system:node:n${n},n${n},system:nodes\n`);
  users.push(`${proxyToken},system:kube-proxy,proxy\n`);
  appendFileSync(join(server.directory, 'tokens.csv'), users.join(''));
}
