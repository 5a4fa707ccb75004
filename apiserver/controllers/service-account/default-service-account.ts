// The ServiceAccount `default` of each namespace: who a Pod is when it does not say so itself.
// kube-controller-manager's controller of this name does the same.
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { ControllerContext } from '../framework/types.js';
import { controllerClient } from '../framework/client.js';
import { createIfMissing, keepInEachNamespace } from '../namespace/ensure-per-namespace.js';

const name = 'default';

export const defaultAccount = (namespace: string): KubeObject => ({
  kind: 'ServiceAccount',
  apiVersion: 'v1',
  metadata: { name, namespace },
});

export async function startDefaultAccounts(context: ControllerContext): Promise<void> {
  const client = controllerClient(context.rest, 'service-account-controller');
  await keepInEachNamespace(context, {
    plural: 'serviceaccounts',
    name,
    settle: async (namespace, found) => {
      if (found === undefined) await createIfMissing(client, defaultAccount(namespace));
    },
  });
}
