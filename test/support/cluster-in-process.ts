// Starts in-process clusters that stop after each test, and provides sample objects for them.
import { startCluster, type Cluster, type ClusterOptions } from '../../apiserver/index.js';
import { onTestFinished } from './cleanup.js';

export async function start(options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.stop());
  return cluster;
}

export const group = 'example.com';
export const version = (name: string) => ({
  name,
  served: true,
  storage: true,
  subresources: { status: {} },
  schema: {
    openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  },
});
export const testCrd = (plural: string, kind: string) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${plural}.${group}` },
  spec: { group, scope: 'Namespaced', names: { plural, kind }, versions: [version('v1')] },
});
export const widgets = testCrd('widgets', 'Widget');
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

export const configMap = (name: string) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
});
export const namespaces = { apiVersion: 'v1', kind: 'Namespace' };

export function credentialsOf(kubeconfig: string): { cert: Buffer; key: Buffer } {
  const part = (name: string): Buffer =>
    Buffer.from(new RegExp(`${name}: (\\S+)`).exec(kubeconfig)?.[1] ?? '', 'base64');
  return { cert: part('client-certificate-data'), key: part('client-key-data') };
}
