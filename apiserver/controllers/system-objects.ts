// Recreates the `kubernetes` Service, its endpoints and the system namespaces if they are deleted,
// at the same intervals as kube-apiserver.
import { systemNamespaces } from '../bootstrap/bootstrap.js';
import { publishAddress } from '../bootstrap/kubernetes-service.js';
import { seedMissing } from '../bootstrap/seed.js';
import { pause } from '../../store/index.js';
import type { ControllerContext } from './framework/types.js';

const addressEveryMs = 10_000;
const namespacesEveryMs = 60_000;

/** Resolves when the address is published. */
export async function startKubernetesService(context: ControllerContext): Promise<void> {
  const { rest, address } = context;
  if (address === undefined) return;
  await publishAddress(rest, address);
  void repeat(context, addressEveryMs, () => publishAddress(rest, address));
}

/** Starts with a delay, because bootstrap has just created the namespaces. */
export function startSystemNamespaces(context: ControllerContext): void {
  void repeat(context, namespacesEveryMs, () => seedMissing(context.rest, systemNamespaces));
}

async function repeat(
  { clock, signal }: ControllerContext,
  everyMs: number,
  work: () => Promise<void>,
): Promise<void> {
  for (;;) {
    await pause(clock, everyMs, signal);
    if (signal.aborted) return;
    try {
      await work();
    } catch {
      // The store is unavailable. The next interval retries.
    }
  }
}
