// Prepares what one run of the controller under test needs: a new cluster with the set-up manifests
// (those of -f and -k), kubeconfigs, free ports and serving certificates for webhooks.
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { cloneJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import { mastersGroup } from '../../../apiserver/apimachinery/user-info.ts';
import { isolatedEnvironment } from '../../../apiserver/kubeconfig/isolated-environment.ts';
import { openSelfSigned } from '../../../apiserver/pki/self-signed.ts';
import { describeFailure } from '../../../client/describe-failure.ts';
import type { RequestLog } from '../../../cluster/test-controls/request-log.ts';
import type { TestControls } from '../../../cluster/test-controls/test-controls.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { startCheckedCluster, type CheckedCluster } from '../../live/checked-cluster.ts';
import { inNamespace, stepUser } from '../model/scenario.ts';
import type { ServiceAccountRef, Settings } from './settings.ts';
import { clientConfigsOf, serviceOf } from '../model/webhooks.ts';
import { randomInitialRevision } from '../normalize/recorded-versions.ts';
import { ControllerSandbox } from '../pod/controller-sandbox.ts';
import { hideNodeVariables } from '../pod/node-variables.ts';
import { PodLauncher, type Launch } from '../pod/pod-launcher.ts';
import type { PodPrograms } from '../programs/pod-programs.ts';
import { hideHomeKubeconfig } from './controller-home.ts';
import { installSetup } from './install-setup.ts';
import { fillPaths, reservePorts, type Ports } from './placeholders.ts';
import { removeRunDirectory } from './remove-directory.ts';

export interface Environment {
  readonly cluster: CheckedCluster;
  /** Injects faults into the cluster's API server. */
  readonly controls: TestControls;
  readonly requestLog: RequestLog;
  /** The client that performs the steps of the test scenario. */
  readonly client: LocalClient;
  /** The controller's user name. */
  readonly user: string;
  /** The controller's command, with its placeholders filled in. */
  readonly command: readonly string[];
  /** The command of the version to upgrade from. It is empty if there is none. */
  readonly previousCommand: readonly string[];
  readonly controllerEnv: NodeJS.ProcessEnv;
  /** The path of an administrator's kubeconfig, which the commands of `run` steps get. */
  readonly kubeconfigPath: string;
  /** Defined with --pod-program. */
  readonly programs: PodPrograms | undefined;
  close(): Promise<void>;
}

/** controller-runtime's defaults. The directory is relative to $TMPDIR. */
const defaultWebhookPort = 9443;
const certSubdirectory = 'k8s-webhook-server/serving-certs';

/** @throws UsageError if the cluster rejects a setting or a set-up manifest. */
export async function openEnvironment(settings: Settings): Promise<Environment> {
  const { scenario } = settings;
  const directory = await mkdtemp(join(settings.directory, 'run-'));
  // The controller's command and that of --upgrade-from are joined while their placeholders are
  // filled in, so that one such as `{port:metrics}` gets the same port in both.
  const joinedCommands = [...settings.command, ...(settings.upgradeFrom ?? [])];
  const ports = await reservePorts(joinedCommands);
  let programs: PodPrograms | undefined;
  let sandbox: ControllerSandbox | undefined;
  let launcher: PodLauncher | undefined;
  let cluster: CheckedCluster | undefined;
  const close = async (): Promise<void> => {
    await programs?.close();
    sandbox?.close();
    await launcher?.close();
    await cluster?.stop();
    ports.release();
    // The end of the sweep tries again, and warns if it fails.
    await removeRunDirectory(directory);
  };
  try {
    programs = await openPrograms(settings, directory);
    if (programs !== undefined || settings.pod?.sandbox.isAvailable === true)
      sandbox = new ControllerSandbox(directory, programs?.controllerNetwork);
    launcher = settings.pod && new PodLauncher(settings.pod, directory, sandbox);
    const objects = settings.setup.map(({ object }) =>
      inNamespace(cloneJson(object), settings.namespace),
    );
    const webhookUrls = await routeWebhooks(settings, objects, ports, sandbox);
    cluster = await startCluster(settings, webhookUrls);
    await sandbox?.relayApi(cluster.url);
    programs?.attach(cluster);
    const controls = cluster.testControls;
    assert(controls);
    for (const rule of scenario.exec) controls.scriptExec(rule);
    // With --as-pod, the manifests create the controller's Pod. `launch` adds that Pod's arguments
    // and variables to a command.
    const launch =
      (await installSetup(cluster, settings, objects, launcher)) ?? launchWithoutPod(sandbox);
    const { user, kubeconfig, stepKubeconfig, certDir } = await saveCredentials(
      cluster,
      settings,
      directory,
    );
    const paths = { kubeconfig, 'cert-dir': certDir };
    const { command, previousCommand } = completeCommands(settings, ports, paths);
    const env = { ...(await baseEnv(settings, kubeconfig, directory, sandbox)), ...launch.env };
    return {
      cluster,
      controls,
      requestLog: await cluster.startRequestLog(),
      client: cluster.adminClient(stepUser),
      user,
      command: launch.wrap(command),
      previousCommand: settings.upgradeFrom ? launch.wrap(previousCommand) : [],
      controllerEnv: sandbox === undefined ? env : hideNodeVariables(env),
      kubeconfigPath: stepKubeconfig,
      programs,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/** The code for --pod-program is loaded only if the scenario has a rule. */
async function openPrograms(
  { scenario, pod, namespace, clock }: Settings,
  directory: string,
): Promise<PodPrograms | undefined> {
  if (scenario.podPrograms.length === 0) return undefined;
  const { PodPrograms } = await import('../programs/pod-programs.ts');
  return PodPrograms.open({
    rules: scenario.podPrograms,
    asPod: pod,
    namespace,
    directory,
    clock,
  });
}

/** Without --as-pod, the command gets no further variables or arguments. */
const launchWithoutPod = (sandbox: ControllerSandbox | undefined): Launch => ({
  env: {},
  wrap: (command) => sandbox?.wrap(command) ?? [...command],
});

/**
 * `ports.command` holds the two joined commands, with their ports filled in. This fills in the paths,
 * such as `{kubeconfig}`, and separates the commands again.
 */
function completeCommands(settings: Settings, ports: Ports, paths: Record<string, string>) {
  const words = fillPaths(ports.command, paths);
  return {
    command: words.slice(0, settings.command.length),
    previousCommand: words.slice(settings.command.length),
  };
}

const baseEnv = async (
  { scenario }: Settings,
  kubeconfig: string,
  directory: string,
  sandbox: ControllerSandbox | undefined,
): Promise<NodeJS.ProcessEnv> => ({
  ...isolatedEnvironment(kubeconfig),
  ...(sandbox === undefined && (await hideHomeKubeconfig(directory))),
  // The network of --pod-program has no route to a proxy, so Pods must be dialed directly.
  ...(scenario.podPrograms.length > 0 && { NO_PROXY: '*', no_proxy: '*' }),
  // A killed controller cannot remove its temporary files, such as the binary of `go run`.
  TMPDIR: directory,
  // Python would buffer its output, which a kill then loses.
  PYTHONUNBUFFERED: '1',
});

/**
 * Writes a kubeconfig for the controller, one for the scenario's steps and, if needed, a certificate
 * for webhooks. Returns the controller's user name and the paths.
 */
async function saveCredentials(cluster: CheckedCluster, settings: Settings, directory: string) {
  const { user, groups } = identityOf(settings.serviceAccount);
  const kubeconfig = join(directory, 'kubeconfig');
  await saveKubeconfig(kubeconfig, await cluster.kubeconfigs.forUser(user, groups), settings);

  const stepKubeconfig = join(directory, 'scenario.kubeconfig');
  const stepCredential = await cluster.kubeconfigs.forUser(stepUser, [mastersGroup]);
  await saveKubeconfig(stepKubeconfig, stepCredential, settings);

  const certDir = join(directory, certSubdirectory);
  if (settings.scenario.webhooks) await saveServingCertificate(certDir);
  return { user, kubeconfig, stepKubeconfig, certDir };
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

/** Writes the kubeconfig `text` to `path`, with the default namespace added to its context. */
async function saveKubeconfig(path: string, text: string, { namespace }: Settings): Promise<void> {
  const context = `  context:\n    namespace: ${JSON.stringify(namespace)}\n`;
  const withNamespace = text.replace('  context:\n', () => context);
  await writeFile(path, withNamespace, { mode: 0o600 });
}

/**
 * Returns the values of --webhook-service-url that lead the webhooks to the controller, such as
 * `system/webhook=https://127.0.0.1:9443`. Without --as-pod, it removes their CA bundles in `objects`.
 */
async function routeWebhooks(
  { pod, scenario: { webhooks } }: Settings,
  objects: readonly KubeObject[],
  ports: Ports,
  sandbox: ControllerSandbox | undefined,
): Promise<string[]> {
  // The user can choose the port with `{port:webhook}` in the command, or in the scenario.
  const chosenPort = ports.webhook ?? webhooks?.port;
  // A sandbox has its own network, into which `expose` forwards a port.
  const expose = async (port: number): Promise<number> => (await sandbox?.expose(port)) ?? port;
  if (pod !== undefined)
    return Promise.all(
      Object.entries(pod.webhookPorts).map(async ([service, containerPort]) =>
        formatServiceUrl(service, await expose(chosenPort ?? containerPort)),
      ),
    );
  if (webhooks === undefined) return [];
  return routeWebhooksToHost(objects, await expose(chosenPort ?? defaultWebhookPort));
}

/** Without --as-pod, the Services of all webhooks lead to one port of this machine. */
function routeWebhooksToHost(objects: readonly KubeObject[], port: number): string[] {
  const configs = objects.flatMap(clientConfigsOf);
  if (configs.length === 0)
    throw new UsageError('webhooks: no manifest of -f has a webhook that refers to a Service');
  // The controller gets a self-signed certificate, which no CA bundle of the manifests would verify.
  // Without a bundle, the server accepts any certificate from a Service that is routed this way.
  for (const config of configs) delete config['caBundle'];
  const services = [...new Set(configs.map(serviceOf))];
  return services.map((service) => formatServiceUrl(service, port));
}

const formatServiceUrl = (service: string, hostPort: number): string =>
  `${service}=https://127.0.0.1:${hostPort}`;

async function saveServingCertificate(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  await openSelfSigned({
    commonName: 'webhook',
    hosts: ['127.0.0.1', 'localhost'],
    nowMs: systemTimeMs(),
    paths: { certificate: join(directory, 'tls.crt'), key: join(directory, 'tls.key') },
  });
}
