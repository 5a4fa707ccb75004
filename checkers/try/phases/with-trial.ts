// Starts the temporary cluster for a run of `frontdesk try`, passes it to a callback as a `Trial`,
// and stops it again.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { KubeconfigFile } from '../../../cluster/server/certs/kubeconfig-file.ts';
import { startCheckedCluster } from '../../live/checked-cluster.ts';
import { skipsWebhooks, type TrySettings } from '../input/options.ts';
import { listOf } from '../input/values-files.ts';
import { provideStubs } from '../prerequisites/stubs.ts';
import { serviceRange } from '../prerequisites/provide-addresses.ts';
import { provideVolumes } from '../prerequisites/provide-volumes.ts';
import { Trial } from '../trial/trial.ts';
import { reportedRelease } from '../versions/version-check.ts';

/** The cluster runs until `use` has finished. `onStart` runs before the first request. */
export async function withTrial<T>(
  settings: TrySettings,
  onStart: ((trial: Trial) => Promise<void>) | undefined,
  use: (trial: Trial) => Promise<T>,
): Promise<T> {
  const { simulatedNodes, simulationStrict, podBehaviorFile, namespace } = settings;
  const cluster = await startCheckedCluster(
    {
      simulatedNodes,
      simulationStrict,
      podBehaviorFile,
      // A gate of an older release may be locked in the default one, so only `reportedRelease` has those.
      featureGates:
        settings.kubernetesVersion === undefined ? listOf(settings.featureGates) : undefined,
      // Pods that start at once would hide outages.
      simulationTiming: settings.runsInRealTime ? 'instant' : 'realistic',
      serviceClusterIpRange: [serviceRange],
      // `provideAddresses` reports a port outside the default range, but cannot see a command's objects.
      ...(settings.command.length === 0 &&
        simulationStrict !== true && { serviceNodePortRange: '1-65535' }),
      // On an overloaded machine, the default of a minute would fail a correct chart's installation.
      requestTimeout: '10m',
    },
    {
      // This is the version of Kubernetes that clients such as Helm see.
      reportedRelease: reportedRelease(settings),
      skipsWebhooks: skipsWebhooks(settings),
    },
  );
  const kubeconfig = new KubeconfigFile(() => cluster.kubeconfigs.forAdmin(namespace));
  try {
    const trial = new Trial(cluster, settings, kubeconfig.path);
    await onStart?.(trial);
    // With --simulation-strict, a Pod waits for its Secrets and ConfigMaps. Those whose absence
    // --ignore accepts get an empty stub, so that the Pod can start.
    if (simulationStrict === true) provideStubs(trial);
    if (settings.base !== undefined && settings.upgradeFrom !== undefined) provideVolumes(trial);
    if (namespace !== undefined) await ensureNamespace(trial, namespace);
    return await use(trial);
  } finally {
    await cluster.stop();
    kubeconfig.remove();
  }
}

async function ensureNamespace({ cluster }: Trial, name: string): Promise<void> {
  try {
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
    await cluster.adminClient('frontdesk').create(namespace);
  } catch (error) {
    const alreadyExists = error instanceof ApiError && error.code === 409;
    if (!alreadyExists) throw error;
  }
}
