// Deletes expired bootstrap token Secrets. Equivalent to kube-controller-manager's token cleaner.
import {
  bootstrapData,
  bootstrapTokenType,
  bootstrapTokenExpiryMs,
} from '../auth/authentication/bootstrap-token.js';
import { cacheOf } from '../rest/rest-deps.js';
import { startInformer } from '../storage/informer.js';
import type { ControllerContext } from './framework/types.js';
import { controllerClient, objectRef, ignoreNotFoundOrConflict } from './framework/client.js';
import { stopOnAbort } from './framework/leader-election.js';
import { WorkQueue } from './framework/work-queue.js';

const pathPrefix = 'kube-system/';

export async function startBootstrapTokenCleaner(context: ControllerContext): Promise<void> {
  const { deps, clock, signal } = context;
  const secrets = deps.resources.find('', 'v1', 'secrets');
  if (secrets === undefined) return;
  const client = controllerClient(deps, 'token-cleaner');
  const timers = new Map<string, () => void>();
  const reconcile = async (path: string): Promise<void> => {
    timers.get(path)?.();
    timers.delete(path);
    const entry = await cacheOf(deps, secrets).get(path, { type: 'any' });
    if (entry?.fields['type'] !== bootstrapTokenType) return;
    const secret = entry.read();
    const { name = '', namespace, uid = '' } = secret.metadata;
    const remainingMs = bootstrapTokenExpiryMs(bootstrapData(secret)) - clock.now();
    if (remainingMs <= 0) {
      await ignoreNotFoundOrConflict(
        client.delete(objectRef(secrets, namespace, name), { preconditions: { uid } }),
      );
    } else if (remainingMs < Infinity) {
      timers.set(
        path,
        clock.after(remainingMs, () => {
          queue.add(path, path);
        }),
      );
    }
  };
  const queue = new WorkQueue(reconcile, context, 1);
  stopOnAbort(signal, () => {
    for (const cancel of timers.values()) cancel();
  });
  await startInformer({
    ...context,
    cache: () => cacheOf(deps, secrets),
    onChange: ({ path }) => {
      if (path.startsWith(pathPrefix)) queue.add(path, path);
    },
  }).synced;
}
