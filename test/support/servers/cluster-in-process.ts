// Starts in-process clusters that stop after each test, and provides sample objects for them.
import { startCluster, type Cluster, type ClusterOptions } from '../../../cluster/index.ts';
import { onTestFinished } from '../cleanup.ts';
import { crd } from '../objects/objects.ts';

export async function start(options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.stop());
  return cluster;
}

export const group = 'example.com';
export const widgets = crd('widgets', 'Widget');
export const objects = `
apiVersion: example.com/v1
kind: Widget
metadata: { name: small, namespace: team }
status: { phase: Done }
---
apiVersion: v1
kind: Namespace
metadata: { name: team }
`;

export const namespaces = { apiVersion: 'v1', kind: 'Namespace' };

export function credentialsOf(kubeconfig: string): { cert: Buffer; key: Buffer } {
  const part = (name: string): Buffer =>
    Buffer.from(new RegExp(`${name}: (\\S+)`).exec(kubeconfig)?.[1] ?? '', 'base64');
  return { cert: part('client-certificate-data'), key: part('client-key-data') };
}
