// Publishes the `kube-root-ca.crt` ConfigMap in each namespace, with the CA bundle that Pods use to
// verify the API server. Changes to its data are reverted. Equivalent to kube-controller-manager's
// root CA certificate publisher.
import { equalJson } from '../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { controllerIdentity } from '../framework/client.ts';
import type { ListerReconciler } from '../framework/reconcile/reconciler.ts';
import { update } from '../framework/reconcile/writes.ts';
import type { ControllerContext } from '../framework/types.ts';
import { ensurePerNamespace } from './ensure-per-namespace.ts';

const name = 'kube-root-ca.crt';
const descriptionAnnotation = 'kubernetes.io/description';
const description =
  'Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.';

export const buildRootCaConfigMap = (namespace: string, bundle: string): KubeObject => ({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  metadata: { name, namespace, annotations: { [descriptionAnnotation]: description } },
  data: { 'ca.crt': bundle },
});

export function createRootCaPublisher({ rootCa }: ControllerContext): ListerReconciler | undefined {
  if (rootCa === undefined) return undefined;
  return ensurePerNamespace({
    kind: 'ConfigMap',
    name,
    identity: controllerIdentity('root-ca-cert-publisher'),
    subscribe: (enqueueAll) => rootCa.onChange(enqueueAll),
    build: (namespace) => buildRootCaConfigMap(namespace, rootCa.bundle),
    correct: (found) => {
      const { metadata } = found;
      const data = { 'ca.crt': rootCa.bundle };
      const isDescribed = (metadata.annotations?.[descriptionAnnotation] ?? '') !== '';
      if (isDescribed && equalJson(found['data'] ?? null, data)) return undefined;
      const annotations = { ...metadata.annotations, [descriptionAnnotation]: description };
      return update({ ...found, metadata: { ...metadata, annotations }, data });
    },
  });
}
