// Creates the `default` ServiceAccount in each namespace. Pods use it unless they name another.
// Equivalent to kube-controller-manager's serviceaccount-controller.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { controllerIdentity } from '../framework/client.ts';
import { ensurePerNamespace } from '../namespace/ensure-per-namespace.ts';

const name = 'default';

export const defaultServiceAccount = (namespace: string): KubeObject => ({
  kind: 'ServiceAccount',
  apiVersion: 'v1',
  metadata: { name, namespace },
});

export const serviceAccountController = ensurePerNamespace({
  kind: 'ServiceAccount',
  name,
  identity: controllerIdentity('service-account-controller'),
  build: defaultServiceAccount,
});
