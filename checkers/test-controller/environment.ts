// The environment of one run: a new cluster with the set-up manifests, credentials, ports and
// serving certificates.
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import { cloneJson } from '../../apiserver/apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.js';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.js';
import { mastersGroup } from '../../apiserver/apimachinery/user-info.js';
import { UsageError } from '../../runtime/flag-parser.js';
import { isolatedEnvironment } from '../../apiserver/kubeconfig/isolated-environment.js';
import { openSelfSigned } from '../../apiserver/pki/self-signed.js';
import { createInitialObjects } from '../../cluster/server/initial-objects/initial-objects.js';
import type { RequestLog } from '../../cluster/test-controls/request-log.js';
import type { TestControls } from '../../cluster/test-controls/test-controls.js';
import { isString } from '../../runtime/fields.js';
import { describeFailure } from '../../cluster/describe-failure.js';
import { startCheckedCluster, type CheckedCluster } from '../checked-cluster.js';
import { fillPaths, reservePorts } from './placeholders.js';
import type { Settings } from './settings.js';

export interface Environment {
  readonly cluster: CheckedCluster;
  readonly controls: TestControls;
  readonly requestLog: RequestLog;
  /** The client that performs the steps. */
  readonly client: LocalClient;
  /** The controller's user name. */
  readonly user: string;
  readonly command: readonly string[];
  /** The command of the version to upgrade from. It is empty if there is none. */
  readonly previousCommand: readonly string[];
  readonly controllerEnv: NodeJS.ProcessEnv;
  /** For the commands of `run` steps. */
  readonly stepEnv: NodeJS.ProcessEnv;
  /** The path of an administrator's kubeconfig. */
  readonly kubeconfigPath: string;
  close(): Promise<void>;
}

export const stepUser = 'frontdesk-scenario';
/** controller-runtime's defaults. The directory is relative to $TMPDIR. */
const defaultWebhookPort = 9443;
const certSubdirectory = 'k8s-webhook-server/serving-certs';

/** @throws UsageError if the cluster rejects a setting or a set-up manifest. */
export async function openEnvironment(settings: Settings): Promise<Environment> {
  const { scenario, serviceAccount: account } = settings;
  const directory = await mkdtemp(join(settings.directory, 'run-'));
  const ports = await reservePorts([...settings.command, ...(settings.upgradeFrom ?? [])]);
  let cluster: CheckedCluster | undefined;
  const close = async (): Promise<void> => {
    await cluster?.stop();
    ports.release();
    await rm(directory, { recursive: true, force: true });
  };
  try {
    const objects = settings.setup.map(({ object }) => cloneJson(object));
    const services = scenario.webhooks ? redirectWebhooks(objects) : [];
    const webhookPort = ports.webhook ?? scenario.webhooks?.port ?? defaultWebhookPort;
    cluster = await startCluster(settings, services, webhookPort);
    const controls = cluster.testControls;
    assert(controls);
    for (const rule of scenario.exec) controls.scriptExec(rule);
    const user = account
      ? `system:serviceaccount:${account.namespace}:${account.name}`
      : 'controller';
    await installSetup(cluster.adminClient('frontdesk-setup'), settings, objects);
    const groups = account
      ? ['system:serviceaccounts', `system:serviceaccounts:${account.namespace}`]
      : [mastersGroup];
    const kubeconfig = join(directory, 'kubeconfig');
    const stepKubeconfig = join(directory, 'scenario.kubeconfig');
    await saveKubeconfig(kubeconfig, await cluster.kubeconfigs.forUser(user, groups), settings);
    const stepCredential = await cluster.kubeconfigs.forUser(stepUser, [mastersGroup]);
    await saveKubeconfig(stepKubeconfig, stepCredential, settings);
    const certDir = join(directory, certSubdirectory);
    if (scenario.webhooks) await saveServingCertificate(certDir);
    const words = fillPaths(ports.command, { kubeconfig, 'cert-dir': certDir });
    return {
      cluster,
      controls,
      requestLog: await cluster.startRequestLog(),
      client: cluster.adminClient(stepUser),
      user,
      command: words.slice(0, settings.command.length),
      previousCommand: words.slice(settings.command.length),
      controllerEnv: {
        ...isolatedEnvironment(kubeconfig),
        // A killed controller cannot remove its temporary files, such as the binary of `go run`.
        TMPDIR: directory,
        // Python would buffer its output, which a kill then loses.
        PYTHONUNBUFFERED: '1',
      },
      stepEnv: isolatedEnvironment(stepKubeconfig),
      kubeconfigPath: stepKubeconfig,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

async function startCluster(settings: Settings, services: readonly string[], webhookPort: number) {
  const { simulatedNodes, podBehaviorFile, scenario } = settings;
  const options = {
    simulatedNodes,
    podBehaviorFile,
    controllers: ['*', ...scenario.disableControllers.map((name) => `-${name}`)],
    ...(services.length > 0 && {
      webhookServiceUrl: services.map((service) => `${service}=https://127.0.0.1:${webhookPort}`),
    }),
  };
  return startCheckedCluster(options, { alwaysHasTestControls: true }).catch((error: unknown) => {
    const { line } = describeFailure(error);
    throw new UsageError(line.replace(/^--controllers:/, 'disableControllers:'));
  });
}

async function installSetup(
  client: LocalClient,
  { setup, namespace, serviceAccount }: Settings,
  objects: readonly KubeObject[],
): Promise<void> {
  const defaultNamespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } };
  const all = [...objects.map((object) => inNamespace(object, namespace)), defaultNamespace];
  const isDefined = objects.some(
    ({ kind, metadata }) => kind === 'Namespace' && metadata.name === namespace,
  );
  await createInitialObjects(client, {
    crds: [],
    objects: isDefined ? all.slice(0, -1) : all,
  }).catch((error: unknown) => {
    const sourceOf = (_: string, number: string): string =>
      setup[Number(number) - 1]?.source ?? '--namespace';
    throw new UsageError(describeFailure(error).line.replace(/^objects: object (\d+)/, sourceOf));
  });
  if (serviceAccount === undefined) return;
  await client
    .get({ apiVersion: 'v1', kind: 'ServiceAccount', ...serviceAccount })
    .catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
      const name = `${serviceAccount.namespace}/${serviceAccount.name}`;
      throw new UsageError(`--service-account: the manifests of -f have no ServiceAccount ${name}`);
    });
}

/** The server ignores the namespace of a cluster-scoped object. */
export const inNamespace = (object: KubeObject, namespace: string): KubeObject =>
  object.metadata.namespace ? object : { ...object, metadata: { ...object.metadata, namespace } };

async function saveKubeconfig(path: string, text: string, { namespace }: Settings): Promise<void> {
  const context = `  context:\n    namespace: ${JSON.stringify(namespace)}\n`;
  await writeFile(
    path,
    text.replace('  context:\n', () => context),
    { mode: 0o600 },
  );
}

/**
 * Returns the Services of all admission and conversion webhooks, as `NAMESPACE/NAME`. It removes
 * their CA bundles, without which the server accepts any certificate from a mapped Service.
 */
function redirectWebhooks(objects: readonly KubeObject[]): string[] {
  const fieldAt = (value: Json | undefined, ...path: string[]): Json | undefined =>
    path.reduce((parent, name) => (isJsonObject(parent) ? parent[name] : undefined), value);
  const configs = objects
    .flatMap(
      (object) => object['webhooks'] ?? fieldAt(object, 'spec', 'conversion', 'webhook') ?? [],
    )
    .map((webhook) => fieldAt(webhook, 'clientConfig'))
    .filter((config): config is JsonObject => isJsonObject(fieldAt(config, 'service')));
  if (configs.length === 0)
    throw new UsageError('webhooks: no manifest of -f has a webhook that refers to a Service');
  for (const config of configs) delete config['caBundle'];
  const names = configs.map((config) =>
    ['namespace', 'name']
      .map((name) => fieldAt(config, 'service', name))
      .filter(isString)
      .join('/'),
  );
  return [...new Set(names)];
}

async function saveServingCertificate(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  await openSelfSigned({
    commonName: 'webhook',
    hosts: ['127.0.0.1', 'localhost'],
    nowMs: Date.now(),
    paths: { certificate: join(directory, 'tls.crt'), key: join(directory, 'tls.key') },
  });
}
