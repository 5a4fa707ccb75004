import { AppsV1Api, PatchStrategy, setHeaderOptions } from '@kubernetes/client-node';

/** Changes the Pod template so that the Pods are replaced, like `kubectl rollout restart`. */
export async function restart(config, namespace, name, now = new Date()) {
  const annotations = { 'kubectl.kubernetes.io/restartedAt': now.toISOString() };
  return config
    .makeApiClient(AppsV1Api)
    .patchNamespacedDeployment(
      { namespace, name, body: { spec: { template: { metadata: { annotations } } } } },
      setHeaderOptions('Content-Type', PatchStrategy.StrategicMergePatch),
    );
}
