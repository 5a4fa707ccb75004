// Prepares what one run of the controller under test needs: a new cluster with the set-up manifests
// (those of -f and -k), kubeconfigs, free ports and serving certificates for webhooks.
//
// With --as-pod, `settings.pod` is defined, and the user's command "stands in" for the container of
// a Deployment in those manifests: `StandIn` gives it that container's arguments, variables and
// volumes.
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import { cloneJson } from '../../apiserver/apimachinery/json/json.js';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.js';
import { getOrCreateObject } from '../../apiserver/apimachinery/field-accessors.js';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.js';
import { mastersGroup } from '../../apiserver/apimachinery/user-info.js';
import { systemTimeMs } from '../../runtime/clock.js';
import { UsageError } from '../../runtime/flag-parser.js';
import { isolatedEnvironment } from '../../apiserver/kubeconfig/isolated-environment.js';
import { openSelfSigned } from '../../apiserver/pki/self-signed.js';
import { inApplyOrder, isNamespace } from '../../cluster/server/initial-objects/apply-order.js';
import { applyManifests } from '../../cluster/server/initial-objects/initial-objects.js';
import type { RequestLog } from '../../cluster/test-controls/request-log.js';
import type { TestControls } from '../../cluster/test-controls/test-controls.js';
import { describeFailure } from '../../cluster/describe-failure.js';
import { startCheckedCluster, type CheckedCluster } from '../checked-cluster.js';
import { randomInitialRevision } from './recorded-versions.js';
import { OptionError } from './options.js';
import { fillPaths, reservePorts, type Ports } from './placeholders.js';
import { issueCertificates } from './pod/certificates.js';
import type { PodPlan } from './pod/plan.js';
import { StandIn, type Launch } from './pod/stand-in.js';
import { stepUser } from './scenario.js';
import type { ServiceAccountRef, Settings } from './settings.js';
import { inNamespace } from './setup.js';
import { clientConfigsOf, isWebhookConfiguration, serviceOf } from './webhooks.js';

export interface Environment {
  readonly cluster: CheckedCluster;
  readonly controls: TestControls;
  readonly requestLog: RequestLog;
  /** The client that performs the steps of the test scenario. */
  readonly client: LocalClient;
  /** The controller's user name. */
  readonly user: string;
  readonly command: readonly string[];
  /** The command of the version to upgrade from. It is empty if there is none. */
  readonly previousCommand: readonly string[];
  readonly controllerEnv: NodeJS.ProcessEnv;
  /** The path of an administrator's kubeconfig, which the commands of `run` steps get. */
  readonly kubeconfigPath: string;
  close(): Promise<void>;
}

/** controller-runtime's defaults. The directory is relative to $TMPDIR. */
const defaultWebhookPort = 9443;
const certSubdirectory = 'k8s-webhook-server/serving-certs';

/** @throws UsageError if the cluster rejects a setting or a set-up manifest. */
export async function openEnvironment(settings: Settings): Promise<Environment> {
  const { scenario } = settings;
  const directory = await mkdtemp(join(settings.directory, 'run-'));
  const ports = await reservePorts([...settings.command, ...(settings.upgradeFrom ?? [])]);
  const standIn = settings.pod && new StandIn(settings.pod, directory);
  let cluster: CheckedCluster | undefined;
  const close = async (): Promise<void> => {
    await standIn?.close();
    await cluster?.stop();
    ports.release();
    await rm(directory, { recursive: true, force: true });
  };
  try {
    const objects = settings.setup.map(({ object }) =>
      inNamespace(cloneJson(object), settings.namespace),
    );
    cluster = await startCluster(settings, await routeWebhooks(settings, objects, ports, standIn));
    const controls = cluster.testControls;
    assert(controls);
    for (const rule of scenario.exec) controls.scriptExec(rule);
    const launch = await installSetup(cluster, settings, objects, standIn);
    const { user, groups } = identityOf(settings.serviceAccount);
    const kubeconfig = join(directory, 'kubeconfig');
    await saveKubeconfig(kubeconfig, await cluster.kubeconfigs.forUser(user, groups), settings);
    const stepKubeconfig = join(directory, 'scenario.kubeconfig');
    const stepCredential = await cluster.kubeconfigs.forUser(stepUser, [mastersGroup]);
    await saveKubeconfig(stepKubeconfig, stepCredential, settings);
    const certDir = join(directory, certSubdirectory);
    if (scenario.webhooks) await saveServingCertificate(certDir);
    // `ports.command` is the command followed by that of --upgrade-from. They were joined so that a
    // placeholder such as `{port:metrics}` gets the same port in both.
    const words = fillPaths(ports.command, { kubeconfig, 'cert-dir': certDir });
    return {
      cluster,
      controls,
      requestLog: await cluster.startRequestLog(),
      client: cluster.adminClient(stepUser),
      user,
      command: launch.wrap(words.slice(0, settings.command.length)),
      previousCommand: settings.upgradeFrom
        ? launch.wrap(words.slice(settings.command.length))
        : [],
      controllerEnv: {
        ...isolatedEnvironment(kubeconfig),
        // A killed controller cannot remove its temporary files, such as the binary of `go run`.
        TMPDIR: directory,
        // Python would buffer its output, which a kill then loses.
        PYTHONUNBUFFERED: '1',
        ...launch.env,
      },
      kubeconfigPath: stepKubeconfig,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Without a ServiceAccount, the controller is an administrator. */
function identityOf(account: ServiceAccountRef | undefined): { user: string; groups: string[] } {
  if (account === undefined) return { user: 'controller', groups: [mastersGroup] };
  const { namespace, name } = account;
  return {
    user: `system:serviceaccount:${namespace}:${name}`,
    groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`],
  };
}

async function startCluster(
  settings: Settings,
  webhookServiceUrl: string[],
): Promise<CheckedCluster> {
  const { simulatedNodes, podBehaviorFile, scenario } = settings;
  const options = {
    kubernetesVersion: settings.kubernetesVersion,
    simulatedNodes,
    podBehaviorFile,
    controllers: ['*', ...scenario.disableControllers.map((name) => `-${name}`)],
    ...(webhookServiceUrl.length > 0 && { webhookServiceUrl }),
  };
  const deps = { alwaysHasTestControls: true, initialRevision: randomInitialRevision() };
  return startCheckedCluster(options, deps).catch((error: unknown) => {
    // The server names its own flag, and the user knows only the field of the scenario.
    const { line } = describeFailure(error);
    throw new UsageError(line.replace(/^--controllers:/, 'disableControllers:'));
  });
}

/** Installs the set-up manifests, and returns how to start the command in that cluster. */
async function installSetup(
  cluster: CheckedCluster,
  settings: Settings,
  objects: readonly KubeObject[],
  standIn: StandIn | undefined,
): Promise<Launch> {
  const { setup, namespace, serviceAccount, pod } = settings;
  const client = cluster.adminClient('frontdesk-setup');
  const manifests = objects.map((object, index) => ({
    object,
    source: setup[index]?.source ?? '',
  }));
  // `helm template` does not print the release's namespace.
  const used = pod ? objects.map(({ metadata }) => metadata.namespace ?? namespace) : [];
  for (const name of new Set([namespace, ...used]))
    if (!objects.some((it) => isNamespace(it) && it.metadata.name === name))
      manifests.push({
        object: { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
        source: '--namespace',
      });
  if (pod === undefined || standIn === undefined) {
    await install(client, manifests);
    if (serviceAccount !== undefined) await checkServiceAccount(client, serviceAccount);
    return { env: {}, wrap: (command) => [...command] };
  }
  manifests.push(
    ...issueCertificates(objects).map((object) => ({
      object,
      source: 'cert-manager',
    })),
  );
  // Each replica would need a process of its own.
  for (const object of objects)
    if (isDeploymentOf(pod, object)) getOrCreateObject(object, 'spec')['replicas'] = 1;
  // The webhooks come last, because nothing serves them until the Pod exists.
  const webhooks = manifests.filter(({ object }) => isWebhookConfiguration(object));
  const others = manifests.filter((manifest) => !webhooks.includes(manifest));
  await install(client, others);
  const launch = await standIn.prepare(cluster, client);
  await install(client, webhooks);
  return launch;
}

const isDeploymentOf = (pod: PodPlan, { kind, metadata }: KubeObject): boolean =>
  kind === 'Deployment' && metadata.namespace === pod.namespace && metadata.name === pod.deployment;

async function install(client: LocalClient, manifests: readonly SourceManifest[]): Promise<void> {
  await applyManifests(client, inApplyOrder(manifests)).catch((error: unknown) => {
    throw new UsageError(describeFailure(error).line);
  });
}

async function checkServiceAccount(client: LocalClient, account: ServiceAccountRef): Promise<void> {
  await client
    .get({ apiVersion: 'v1', kind: 'ServiceAccount', ...account })
    .catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
      const name = `${account.namespace}/${account.name}`;
      throw new OptionError('serviceAccount', `the manifests of -f have no ServiceAccount ${name}`);
    });
}

/** Adds the default namespace to the context. */
async function saveKubeconfig(path: string, text: string, { namespace }: Settings): Promise<void> {
  const context = `  context:\n    namespace: ${JSON.stringify(namespace)}\n`;
  const withNamespace = text.replace('  context:\n', () => context);
  await writeFile(path, withNamespace, { mode: 0o600 });
}

/** Returns the values of --webhook-service-url that lead the webhooks to the controller. */
async function routeWebhooks(
  { pod, scenario: { webhooks } }: Settings,
  objects: readonly KubeObject[],
  ports: Ports,
  standIn: StandIn | undefined,
): Promise<string[]> {
  const chosenPort = ports.webhook ?? webhooks?.port;
  const urlFor = async (service: string, port: number): Promise<string> =>
    `${service}=https://127.0.0.1:${(await standIn?.expose(port)) ?? port}`;
  if (pod !== undefined)
    return Promise.all(
      Object.entries(pod.webhookPorts).map(([service, port]) =>
        urlFor(service, chosenPort ?? port),
      ),
    );
  if (webhooks === undefined) return [];
  const configs = objects.flatMap(clientConfigsOf);
  if (configs.length === 0)
    throw new UsageError('webhooks: no manifest of -f has a webhook that refers to a Service');
  // Without a CA bundle, the server accepts any certificate from a mapped Service.
  for (const config of configs) delete config['caBundle'];
  const services = [...new Set(configs.map(serviceOf))];
  return Promise.all(services.map((service) => urlFor(service, chosenPort ?? defaultWebhookPort)));
}

async function saveServingCertificate(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  await openSelfSigned({
    commonName: 'webhook',
    hosts: ['127.0.0.1', 'localhost'],
    nowMs: systemTimeMs(),
    paths: { certificate: join(directory, 'tls.crt'), key: join(directory, 'tls.key') },
  });
}
