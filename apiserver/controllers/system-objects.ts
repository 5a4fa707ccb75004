// Recreates the `kubernetes` Service, its endpoints and the system namespaces if they are deleted,
// at the same intervals as kube-apiserver.
import { systemNamespaces } from '../bootstrap/bootstrap.js';
import { publishAddress } from '../bootstrap/kubernetes-service.js';
import { seedMissing } from '../bootstrap/seed.js';
import { sleep } from '../../runtime/clock.js';
import type { ControllerContext } from './framework/types.js';

const serviceIntervalMs = 10_000;
const namespacesIntervalMs = 60_000;

/** Resolves when the address is published. */
export async function startKubernetesService(context: ControllerContext): Promise<void> {
  const { deps, address } = context;
  if (address === undefined) return;
  await publishAddress(deps, address);
  void repeat(context, serviceIntervalMs, () => publishAddress(deps, address));
}

/** Starts with a delay, because bootstrap has just created the namespaces. */
export function startSystemNamespaces(context: ControllerContext): void {
  void repeat(context, namespacesIntervalMs, () => seedMissing(context.deps, systemNamespaces));
}

async function repeat(
  { clock, signal }: ControllerContext,
  intervalMs: number,
  work: () => Promise<void>,
): Promise<void> {
  for (;;) {
    await sleep(clock, intervalMs, signal);
    if (signal.aborted) return;
    try {
      await work();
    } catch {
      // The store is unavailable. The next interval retries.
    }
  }
}
