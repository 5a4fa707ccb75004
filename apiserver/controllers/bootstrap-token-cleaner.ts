// Deletes expired bootstrap token Secrets. Equivalent to kube-controller-manager's token cleaner.
import {
  bootstrapData,
  bootstrapTokenType,
  expiryOf,
} from '../auth/authentication/bootstrap-token.js';
import { cacheOf } from '../rest/rest-deps.js';
import { inform } from '../storage/informer.js';
import type { ControllerContext } from './framework/types.js';
import { controllerClient, refOf, unlessGone } from './framework/client.js';
import { endWith } from './framework/leader-election.js';
import { WorkQueue } from './framework/work-queue.js';

const folder = 'kube-system/';

export async function startTokenCleaner(context: ControllerContext): Promise<void> {
  const { rest, clock, signal } = context;
  const secrets = rest.catalog.find('', 'v1', 'secrets');
  if (secrets === undefined) return;
  const client = controllerClient(rest, 'token-cleaner');
  const timers = new Map<string, () => void>();
  const look = async (path: string): Promise<void> => {
    timers.get(path)?.();
    timers.delete(path);
    const entry = await cacheOf(rest, secrets).get(path, { type: 'any' });
    if (entry?.fields['type'] !== bootstrapTokenType) return;
    const secret = entry.read();
    const { name = '', namespace, uid = '' } = secret.metadata;
    const leftMs = expiryOf(bootstrapData(secret)) - clock.now();
    if (leftMs <= 0) {
      await unlessGone(client.delete(refOf(secrets, namespace, name), { preconditions: { uid } }));
    } else if (leftMs < Infinity) {
      timers.set(
        path,
        clock.after(leftMs, () => {
          queue.add(path, path);
        }),
      );
    }
  };
  const queue = new WorkQueue(look, context, 1);
  endWith(signal, () => {
    for (const cancel of timers.values()) cancel();
  });
  await inform({
    ...context,
    cache: () => cacheOf(rest, secrets),
    tell: ({ path }) => {
      if (path.startsWith(folder)) queue.add(path, path);
    },
  }).synced;
}
