// Recreates the `kubernetes` Service, its endpoints and the system namespaces if they are deleted,
// at the same intervals as kube-apiserver.
import { systemNamespaces } from '../apiserver/bootstrap/bootstrap.ts';
import type { ControllerContext } from './framework/types.ts';
import { runPeriodically } from './framework/periodic.ts';

const serviceIntervalMs = 10_000;
const namespacesIntervalMs = 60_000;

/** Resolves when the addresses are published. */
export async function startKubernetesService(context: ControllerContext): Promise<void> {
  const { api, address, liveServers } = context;
  if (address === undefined) return;
  const publish = async (): Promise<void> =>
    api.storage.publishAddress(address, (await liveServers?.()) ?? [address]);
  await publish();
  runPeriodically(context, serviceIntervalMs, publish);
}

/** Starts with a delay, because bootstrap has just created the namespaces. */
export function startSystemNamespaces(context: ControllerContext): void {
  runPeriodically(context, namespacesIntervalMs, () =>
    context.api.storage.seedMissing(systemNamespaces),
  );
}
