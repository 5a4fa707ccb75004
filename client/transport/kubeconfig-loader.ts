// Finds the kubeconfig that the client commands use, and resolves its context.
import { existsSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import {
  mergeKubeconfigs,
  readKubeconfig,
  resolveCurrentContext,
  type ClientConfig,
} from '../../apiserver/kubeconfig/kubeconfig.js';

export type { ClientConfig, Cluster, User } from '../../apiserver/kubeconfig/kubeconfig.js';

const localKubeconfig = join('frontdesk-data', 'kubeconfig');

/** The values of --context and --as. */
export interface ConfigOverrides {
  readonly context?: string | undefined;
  readonly as?: string | undefined;
}

/** Without a `path`, it reads $KUBECONFIG, ./frontdesk-data/kubeconfig or ~/.kube/config. */
export async function readClientConfig(
  path: string | undefined,
  { context, as }: ConfigOverrides = {},
): Promise<ClientConfig> {
  const named = path === undefined ? listedKubeconfigs() : [path];
  const paths = named.length > 0 ? named : [defaultKubeconfig()];
  const directory = paths.find((it) => statSync(it, { throwIfNoEntry: false })?.isDirectory());
  if (directory !== undefined)
    throw new Error(`${directory} is a directory, not a kubeconfig file`);
  const config = mergeKubeconfigs(await Promise.all(paths.map(readKubeconfig)));
  try {
    const resolved = resolveCurrentContext({
      ...config,
      currentContext: context ?? config.currentContext,
    });
    // The working directory may be an untrusted checkout, and the server never writes `exec`.
    if (named.length === 0 && paths[0] === localKubeconfig && resolved.user.exec !== undefined)
      throw new Error('to run its exec plugin, name this file with --kubeconfig or KUBECONFIG');
    return as === undefined ? resolved : { ...resolved, user: { ...resolved.user, as } };
  } catch (cause) {
    if (!(cause instanceof Error)) throw cause;
    throw new Error(`${paths.join(delimiter)}: ${cause.message}`, { cause });
  }
}

/** Returns the files of $KUBECONFIG. */
export function listedKubeconfigs(): readonly string[] {
  const listed = (process.env['KUBECONFIG'] ?? '').split(delimiter).filter((path) => path !== '');
  // As in kubectl, missing files are skipped. If all are missing, reading the first reports it.
  const existing = listed.filter((path) => existsSync(path));
  return existing.length > 0 ? existing : listed.slice(0, 1);
}

function defaultKubeconfig(): string {
  const defaults = [localKubeconfig, join(homedir(), '.kube', 'config')];
  const found = defaults.find((path) => existsSync(path));
  if (found !== undefined) return found;
  throw new Error(`no kubeconfig at ${defaults.join(' or ')}; name one with KUBECONFIG=FILE`);
}
