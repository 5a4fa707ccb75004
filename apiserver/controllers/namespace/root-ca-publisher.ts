// Publishes the `kube-root-ca.crt` ConfigMap in each namespace, with the CA bundle that Pods use to
// verify the API server. Changes to its data are reverted. Equivalent to kube-controller-manager's
// root CA certificate publisher.
import { equalJson } from '../../apimachinery/json/json.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { ControllerContext } from '../framework/types.js';
import { controllerClient, ignoreNotFoundOrConflict } from '../framework/client.js';
import { stopOnAbort } from '../framework/leader-election.js';
import { createIfMissing, ensurePerNamespace } from './ensure-per-namespace.js';

const name = 'kube-root-ca.crt';
const description = 'kubernetes.io/description';
const purpose =
  'Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.';

export const buildRootCaConfigMap = (namespace: string, bundle: string): KubeObject => ({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  metadata: { name, namespace, annotations: { [description]: purpose } },
  data: { 'ca.crt': bundle },
});

export async function startRootCaPublisher(context: ControllerContext): Promise<void> {
  const { deps, signal, rootCa } = context;
  if (rootCa === undefined) return;
  const client = controllerClient(deps, 'root-ca-cert-publisher');
  const requeueAll = await ensurePerNamespace(context, {
    plural: 'configmaps',
    name,
    reconcile: async (namespace, found) => {
      const desired = buildRootCaConfigMap(namespace, rootCa.bundle);
      if (found === undefined) return createIfMissing(client, desired);
      const map = found.read();
      const isDescribed = (map.metadata.annotations?.[description] ?? '') !== '';
      if (isDescribed && equalJson(map['data'] ?? null, desired['data'] ?? null)) return;
      const annotations = { ...map.metadata.annotations, ...desired.metadata.annotations };
      const updated = { ...map, metadata: { ...map.metadata, annotations }, data: desired['data'] };
      // After a conflict, the other writer's change triggers another reconcile.
      await ignoreNotFoundOrConflict(client.update(updated));
    },
  });
  stopOnAbort(signal, rootCa.onChange(requeueAll));
}
