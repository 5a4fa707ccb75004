// Finds the kubeconfig that the client commands use, and resolves its context.
import { existsSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import {
  mergeKubeconfigs,
  readKubeconfig,
  resolveCurrentContext,
  type ClientConfig,
  type Kubeconfig,
} from '../../apiserver/kubeconfig/kubeconfig.js';

export type { ClientConfig, Cluster, User } from '../../apiserver/kubeconfig/kubeconfig.js';

const localKubeconfig = join('frontdesk-data', 'kubeconfig');
const serviceAccountDirectory = '/var/run/secrets/kubernetes.io/serviceaccount';

/** The values of --context and --as. */
export interface ConfigOverrides {
  readonly context?: string | undefined;
  readonly as?: string | undefined;
}

/**
 * Without a `path`, it reads $KUBECONFIG, ./frontdesk-data/kubeconfig or ~/.kube/config. Without any
 * of those, it uses the Pod's ServiceAccount.
 */
export async function readClientConfig(
  path: string | undefined,
  { context, as }: ConfigOverrides = {},
): Promise<ClientConfig> {
  const { paths, isNamed } = findKubeconfigs(path);
  if (paths.length === 0) {
    const inCluster = context === undefined ? await readInClusterConfig() : undefined;
    if (inCluster !== undefined) return impersonate(inCluster, as);
  }
  const config = await readMerged(paths);
  try {
    const resolved = resolveCurrentContext({
      ...config,
      currentContext: context ?? config.currentContext,
    });
    // The working directory may be an untrusted checkout, and the server never writes `exec`.
    if (!isNamed && paths[0] === localKubeconfig && resolved.user.exec !== undefined)
      throw new Error('to run its exec plugin, name this file with --kubeconfig or KUBECONFIG');
    return impersonate(resolved, as);
  } catch (cause) {
    if (!(cause instanceof Error)) throw cause;
    throw new Error(`${paths.join(delimiter)}: ${cause.message}`, { cause });
  }
}

/** Reads the same files as `readClientConfig`. As in kubectl, the context need not be defined. */
export async function readCurrentContext(path: string | undefined): Promise<string> {
  const { paths } = findKubeconfigs(path);
  const { currentContext } = await readMerged(paths);
  if (currentContext === undefined)
    throw new Error(`${paths.join(delimiter)}: current-context is not set`);
  return currentContext;
}

const defaultKubeconfigs = (): string[] => [localKubeconfig, join(homedir(), '.kube', 'config')];

function findKubeconfigs(path: string | undefined): { paths: readonly string[]; isNamed: boolean } {
  const named = path === undefined ? listedKubeconfigs() : [path];
  if (named.length > 0) return { paths: named, isNamed: true };
  const existing = defaultKubeconfigs().filter((it) => existsSync(it));
  return { paths: existing.slice(0, 1), isNamed: false };
}

async function readMerged(paths: readonly string[]): Promise<Kubeconfig> {
  if (paths.length === 0) {
    const defaults = defaultKubeconfigs().join(' or ');
    throw new Error(`no kubeconfig at ${defaults}; name one with KUBECONFIG=FILE`);
  }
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
