// Finds the kubeconfig that the client commands use, and resolves its current context.
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import {
  mergeKubeconfigs,
  readKubeconfig,
  resolveCurrentContext,
  type ClientConfig,
} from '../../apiserver/kubeconfig/kubeconfig.js';

export type { ClientConfig, Cluster, User } from '../../apiserver/kubeconfig/kubeconfig.js';

/** Without a `path`, it reads $KUBECONFIG, ./frontdesk-data/kubeconfig or ~/.kube/config. */
export async function readClientConfig(path: string | undefined): Promise<ClientConfig> {
  const paths = path === undefined ? findKubeconfigs() : [path];
  const config = mergeKubeconfigs(await Promise.all(paths.map(readKubeconfig)));
  try {
    return resolveCurrentContext(config);
  } catch (cause) {
    if (!(cause instanceof Error)) throw cause;
    throw new Error(`${paths.join(delimiter)}: ${cause.message}`, { cause });
  }
}

function findKubeconfigs(): readonly string[] {
  const listed = (process.env['KUBECONFIG'] ?? '').split(delimiter).filter((path) => path !== '');
  if (listed.length > 0) {
    // As in kubectl, missing files are skipped. If all are missing, reading the first reports it.
    const existing = listed.filter((path) => existsSync(path));
    return existing.length > 0 ? existing : listed.slice(0, 1);
  }
  const defaults = [join('frontdesk-data', 'kubeconfig'), join(homedir(), '.kube', 'config')];
  const found = defaults.find((path) => existsSync(path));
  if (found !== undefined) return [found];
  throw new Error(`no kubeconfig at ${defaults.join(' or ')}; name one with KUBECONFIG=FILE`);
}
