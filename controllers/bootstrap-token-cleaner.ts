// Deletes expired bootstrap token Secrets. Equivalent to kube-controller-manager's token cleaner.
import {
  bootstrapData,
  bootstrapTokenType,
  bootstrapTokenExpiryMs,
} from '../apiserver/auth/authentication/bootstrap-token.js';
import { controllerIdentity } from './framework/client.js';
import { startReconciler } from './framework/reconcile/start-reconciler.js';
import { remove } from './framework/reconcile/writes.js';
import type { ControllerContext } from './framework/types.js';

export const startBootstrapTokenCleaner = (context: ControllerContext): Promise<void> =>
  startReconciler(context, {
    kind: 'Secret',
    identity: controllerIdentity('token-cleaner'),
    filter: (entry) =>
      entry.namespace === 'kube-system' && entry.field('type') === bootstrapTokenType,
    reconcile: (secret, { nowMs }) => {
      const expiryMs = bootstrapTokenExpiryMs(bootstrapData(secret));
      return expiryMs <= nowMs ? { writes: [remove(secret)] } : { requeueAtMs: expiryMs };
    },
  });
