// Deletes expired bootstrap token Secrets. Equivalent to kube-controller-manager's token cleaner.
import {
  bootstrapData,
  bootstrapTokenType,
  bootstrapTokenExpiryMs,
} from '../apiserver/auth/authentication/bootstrap-token.ts';
import { controllerIdentity } from './framework/client.ts';
import { startReconciler } from './framework/reconcile/start-reconciler.ts';
import { remove } from './framework/reconcile/writes.ts';
import type { ControllerContext } from './framework/types.ts';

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
