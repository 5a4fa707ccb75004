// Creates the `default` ServiceAccount in each namespace. Pods use it unless they name another.
// Equivalent to kube-controller-manager's serviceaccount-controller.
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { ControllerContext } from '../framework/types.js';
import { controllerClient } from '../framework/client.js';
import { createIfMissing, ensurePerNamespace } from '../namespace/ensure-per-namespace.js';

const name = 'default';

export const defaultServiceAccount = (namespace: string): KubeObject => ({
  kind: 'ServiceAccount',
  apiVersion: 'v1',
  metadata: { name, namespace },
});

export async function startDefaultServiceAccounts(context: ControllerContext): Promise<void> {
  const client = controllerClient(context.deps, 'service-account-controller');
  await ensurePerNamespace(context, {
    plural: 'serviceaccounts',
    name,
    reconcile: async (namespace, found) => {
      if (found === undefined) await createIfMissing(client, defaultServiceAccount(namespace));
    },
  });
}
