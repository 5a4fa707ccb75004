// Publishes the `kube-root-ca.crt` ConfigMap in each namespace, with the CA bundle that Pods use to
// verify the API server. Changes to its data are reverted. Equivalent to kube-controller-manager's
// root CA certificate publisher.
import { equalJson } from '../../apimachinery/json/json.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { ControllerContext } from '../framework/types.js';
import { controllerClient, unlessGone } from '../framework/client.js';
import { endWith } from '../framework/leader-election.js';
import { createIfMissing, keepInEachNamespace } from './ensure-per-namespace.js';

const name = 'kube-root-ca.crt';
const description = 'kubernetes.io/description';
const purpose =
  'Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.';

export const rootCaMap = (namespace: string, bundle: string): KubeObject => ({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  metadata: { name, namespace, annotations: { [description]: purpose } },
  data: { 'ca.crt': bundle },
});

export async function startRootCaPublisher(context: ControllerContext): Promise<void> {
  const { rest, signal, rootCa } = context;
  if (rootCa === undefined) return;
  const client = controllerClient(rest, 'root-ca-cert-publisher');
  const lookAtAll = await keepInEachNamespace(context, {
    plural: 'configmaps',
    name,
    settle: async (namespace, found) => {
      const wanted = rootCaMap(namespace, rootCa.bundle);
      if (found === undefined) return createIfMissing(client, wanted);
      const map = found.read();
      const isDescribed = (map.metadata.annotations?.[description] ?? '') !== '';
      if (isDescribed && equalJson(map['data'] ?? null, wanted['data'] ?? null)) return;
      const annotations = { ...map.metadata.annotations, ...wanted.metadata.annotations };
      const mended = { ...map, metadata: { ...map.metadata, annotations }, data: wanted['data'] };
      // After a conflict, the other writer's change triggers another reconcile.
      await unlessGone(client.update(mended));
    },
  });
  endWith(signal, rootCa.onChange(lookAtAll));
}
