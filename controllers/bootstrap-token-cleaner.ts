// Deletes expired bootstrap token Secrets. Equivalent to kube-controller-manager's token cleaner.
import {
  bootstrapData,
  bootstrapTokenType,
  bootstrapTokenExpiryMs,
} from '../apiserver/auth/authentication/bootstrap-token.ts';
import { controllerIdentity } from './framework/client.ts';
import type { ListerReconciler } from './framework/reconcile/reconciler.ts';
import { remove } from './framework/reconcile/writes.ts';

export const bootstrapTokenCleaner: ListerReconciler = {
  kind: 'Secret',
  identity: controllerIdentity('token-cleaner'),
  filter: (entry) =>
    entry.namespace === 'kube-system' && entry.field('type') === bootstrapTokenType,
  reconcile: (secret, { nowMs }) => {
    const expiryMs = bootstrapTokenExpiryMs(bootstrapData(secret));
    return expiryMs <= nowMs ? { writes: [remove(secret)] } : { requeueAtMs: expiryMs };
  },
};
