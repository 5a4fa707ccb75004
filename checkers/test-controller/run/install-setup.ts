// Installs the set-up manifests (those of -f and -k), such as CRDs and RBAC, in a new test cluster.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { getOrCreateObject } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { describeFailure } from '../../../client/describe-failure.ts';
import { inApplyOrder, isNamespace } from '../../../client/apply/apply-order.ts';
import { applyManifests } from '../../../cluster/server/initial-objects/initial-objects.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import type { CheckedCluster } from '../../live/checked-cluster.ts';
import { OptionError } from '../model/errors.ts';
import { isWebhookConfiguration } from '../model/webhooks.ts';
import { issueCertificates } from '../pod/certificates.ts';
import type { PodPlan } from '../pod/plan.ts';
import type { Launch, PodLauncher } from '../pod/pod-launcher.ts';
import type { ServiceAccountRef, Settings } from './settings.ts';

/**
 * Installs the manifests. With --as-pod, it returns how to start the command in its Pod's place.
 * @param objects This run's own copies of the objects of `settings.setup`, in the same order. With
 *   --as-pod, this function changes the Deployment among them.
 * @throws UsageError if the cluster rejects a manifest.
 */
export async function installSetup(
  cluster: CheckedCluster,
  settings: Settings,
  objects: readonly KubeObject[],
  launcher: PodLauncher | undefined,
): Promise<Launch | undefined> {
  const { setup, serviceAccount, pod } = settings;
  const client = cluster.adminClient('frontdesk-setup');
  const manifests = [
    ...objects.map((object, index) => ({ object, source: setup[index]?.source ?? '' })),
    ...missingNamespaces(objects, settings),
  ];
  if (pod === undefined || launcher === undefined) {
    await install(client, manifests);
    if (serviceAccount !== undefined) await requireServiceAccount(client, serviceAccount);
    return undefined;
  }

  // cert-manager does not run in the test cluster, so the Secrets of Certificates are created here.
  const secrets = issueCertificates(objects).map((object) => ({ object, source: 'cert-manager' }));
  // The command runs as one process, so it can stand in for only one replica.
  for (const object of objects)
    if (isDeploymentOf(pod, object)) getOrCreateObject(object, 'spec')['replicas'] = 1;
  // The webhooks come last, because nothing serves them until the Pod exists.
  const webhooks = manifests.filter(({ object }) => isWebhookConfiguration(object));
  const others = manifests.filter(({ object }) => !isWebhookConfiguration(object));
  await install(client, [...others, ...secrets]);
  const launch = await launcher.prepare(cluster, client);
  await install(client, webhooks);
  return launch;
}

/**
 * Returns a manifest for --namespace, and for each namespace that the objects share with a sample,
 * unless they have one. With --as-pod, it does the same for each object's namespace, because
 * `helm template` does not print the release's Namespace.
 */
function missingNamespaces(
  objects: readonly KubeObject[],
  { namespace, pod, scenario }: Settings,
): SourceManifest[] {
  const ofSamples = scenario.steps
    .flatMap(({ action }) => (action.type === 'apply' ? action.manifests : []))
    .map(({ object }) => object.metadata.namespace);
  const used = objects
    .map(({ metadata }) => metadata.namespace ?? namespace)
    .filter((name) => pod !== undefined || ofSamples.includes(name));
  const defined = objects.filter(isNamespace).map(({ metadata }) => metadata.name);
  const missing = [...new Set([namespace, ...used])].filter((name) => !defined.includes(name));
  return missing.map((name) => ({
    object: { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
    source: '--namespace',
  }));
}

const isDeploymentOf = (pod: PodPlan, { kind, metadata }: KubeObject): boolean =>
  kind === 'Deployment' && metadata.namespace === pod.namespace && metadata.name === pod.deployment;

async function install(client: LocalClient, manifests: readonly SourceManifest[]): Promise<void> {
  await applyManifests(client, inApplyOrder(manifests)).catch((error: unknown) => {
    throw new UsageError(describeFailure(error).line);
  });
}

async function requireServiceAccount(
  client: LocalClient,
  account: ServiceAccountRef,
): Promise<void> {
  await client
    .get({ apiVersion: 'v1', kind: 'ServiceAccount', ...account })
    .catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
      const name = `${account.namespace}/${account.name}`;
      throw new OptionError('serviceAccount', `the manifests of -f have no ServiceAccount ${name}`);
    });
}
