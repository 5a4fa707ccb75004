// Finds the kubeconfig that the client commands use, and resolves its context.
import { existsSync, lstatSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import {
  mergeKubeconfigs,
  readKubeconfig,
  resolveCurrentContext,
  type ClientConfig,
  type Kubeconfig,
} from '../../apiserver/kubeconfig/kubeconfig.ts';

export type { ClientConfig, Cluster, User } from '../../apiserver/kubeconfig/kubeconfig.ts';

export const localKubeconfig = join('frontdesk-data', 'kubeconfig');
const serviceAccountDirectory = '/var/run/secrets/kubernetes.io/serviceaccount';

/** The values of --context and --as. */
export interface ConfigOverrides {
  readonly context?: string | undefined;
  readonly as?: string | undefined;
}

/**
 * Without a `path`, it reads $KUBECONFIG or ./frontdesk-data/kubeconfig, or uses the Pod's
 * ServiceAccount. Only a `context` selects ~/.kube/config.
 */
export async function readClientConfig(
  path: string | undefined,
  { context, as }: ConfigOverrides = {},
): Promise<ClientConfig> {
  const paths = await findKubeconfigs(path, context);
  // A job in a Pod that has ~/.kube/config may mean either cluster.
  if (paths.length === 0 && context === undefined && !existsSync(homeKubeconfig())) {
    const inCluster = await readInClusterConfig();
    if (inCluster !== undefined) return impersonate(inCluster, as);
  }
  const config = await readMerged(paths);
  try {
    const currentContext = context ?? config.currentContext;
    return impersonate(resolveCurrentContext({ ...config, currentContext }), as);
  } catch (cause) {
    if (!(cause instanceof Error)) throw cause;
    throw new Error(`${paths.join(delimiter)}: ${cause.message}`, { cause });
  }
}

/** Reads the same files as `readClientConfig`. As in kubectl, the context need not be defined. */
export async function readCurrentContext(path: string | undefined): Promise<string> {
  const paths = await findKubeconfigs(path, undefined);
  const { currentContext } = await readMerged(paths);
  if (currentContext === undefined)
    throw new Error(`${paths.join(delimiter)}: current-context is not set`);
  return currentContext;
}

const homeKubeconfig = (): string => join(homedir(), '.kube', 'config');

async function findKubeconfigs(
  path: string | undefined,
  context: string | undefined,
): Promise<readonly string[]> {
  const named = path === undefined ? listedKubeconfigs() : [path];
  if (named.length > 0) return named;
  if (context !== undefined && existsSync(homeKubeconfig()) && !(await hasLocalContext(context)))
    return [homeKubeconfig()];
  if (!existsSync(localKubeconfig)) return [];
  await checkLocalKubeconfig();
  return [localKubeconfig];
}

const hasLocalContext = async (name: string): Promise<boolean> =>
  existsSync(localKubeconfig) &&
  lstatSync(localKubeconfig).isFile() &&
  (await readKubeconfig(localKubeconfig)).contexts.has(name);

/** These fields read a file or run a program. A server writes none of them. */
const externalFields = [
  'certificate-authority',
  'client-certificate',
  'client-key',
  'tokenFile',
  'exec',
];

/**
 * The working directory may be an untrusted checkout, so its kubeconfig is used unnamed only in the
 * form in which a server writes it. Under the usual umask, git cannot create a file with mode 0600.
 */
export async function checkLocalKubeconfig(): Promise<void> {
  const refuse = (problem: string): Error =>
    new Error(
      `${localKubeconfig} ${problem}, so it may not be a local server's; if you trust it, name this file with --kubeconfig or KUBECONFIG`,
    );
  const stats = lstatSync(localKubeconfig);
  if (!stats.isFile()) throw refuse('is not a regular file');
  const { clusters, users } = await readKubeconfig(localKubeconfig);
  const fields = [...clusters.values(), ...users.values()].flatMap((entry) => Object.keys(entry));
  const external = fields.find((field) => externalFields.includes(field));
  if (external !== undefined) throw refuse(`has the field ${external}`);
  // Windows has no modes.
  if (process.platform !== 'win32' && (stats.mode & 0o077) !== 0)
    throw refuse('does not have mode 0600');
}

async function readMerged(paths: readonly string[]): Promise<Kubeconfig> {
  if (paths.length === 0)
    throw new Error(
      `no kubeconfig at ${localKubeconfig}; name one with KUBECONFIG=FILE or --kubeconfig, or a context of ~/.kube/config with --context`,
    );
  const directory = paths.find((it) => statSync(it, { throwIfNoEntry: false })?.isDirectory());
  if (directory !== undefined)
    throw new Error(`${directory} is a directory, not a kubeconfig file`);
  return mergeKubeconfigs(await Promise.all(paths.map(readKubeconfig)));
}

const impersonate = (config: ClientConfig, as: string | undefined): ClientConfig =>
  as === undefined ? config : { ...config, user: { ...config.user, as } };

/** Returns the files of $KUBECONFIG. */
export function listedKubeconfigs(): readonly string[] {
  const listed = (process.env['KUBECONFIG'] ?? '').split(delimiter).filter((path) => path !== '');
  // As in kubectl, missing files are skipped. If all are missing, reading the first reports it.
  const existing = listed.filter((path) => existsSync(path));
  return existing.length > 0 ? existing : listed.slice(0, 1);
}

/**
 * Resolves to undefined outside a Pod, and in one without a token. See "Accessing the Kubernetes API
 * from a Pod" in the Kubernetes documentation.
 */
export async function readInClusterConfig(): Promise<ClientConfig | undefined> {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
  const tokenFile = `${serviceAccountDirectory}/token`;
  if (!host || !port || !existsSync(tokenFile)) return undefined;
  const server = `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
  const namespace = await readFile(`${serviceAccountDirectory}/namespace`, 'utf8');
  return {
    cluster: { server, 'certificate-authority': `${serviceAccountDirectory}/ca.crt` },
    user: { tokenFile },
    namespace: namespace.trim(),
  };
}
