// Writes the admin kubeconfig at startup and whenever the CA bundle changes. A cluster without a
// data directory gets a temporary file on demand.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { readKubeconfig } from '../../../apiserver/kubeconfig/kubeconfig.ts';
import { clusterName, writeKubeconfig } from '../../../apiserver/pki/kubeconfig.ts';
import type { Config } from '../../flags/config.ts';
import { ignoreInGit, literalName } from '../../../runtime/files/git-ignore.ts';
import { writeOutput } from '../../../runtime/files/write-output.ts';
import { ensureDirectory } from '../../../store/index.ts';
import { isInDataDir, withWriter, type WriterConfig } from './kubeconfig-owner.ts';
import type { Kubeconfigs } from './kubeconfigs.ts';
import { checkReplaceable, withUserEntries } from './replaceable-kubeconfig.ts';

/**
 * Returns the path to write to. An in-memory server does not lock the data directory, so the
 * existing file may belong to another running server. In that case the port is appended to the new
 * file's name. A file that points to `ownUrl` is stale, because this server already listens there.
 */
export async function resolveKubeconfigPath(
  {
    kubeconfigPath,
    isKubeconfigExplicit,
    inMemory,
  }: Pick<Config, 'kubeconfigPath' | 'isKubeconfigExplicit' | 'inMemory'>,
  ownUrl: string,
): Promise<string | undefined> {
  if (kubeconfigPath === undefined) return undefined;
  if (!inMemory || isKubeconfigExplicit) return resolve(kubeconfigPath);
  const existing = await readKubeconfig(kubeconfigPath).catch(() => undefined);
  const url = existing?.clusters.get(clusterName)?.server ?? '';
  const belongsToOtherServer =
    url !== ownUrl && URL.canParse(url) && (await isListening(new URL(url)));
  return resolve(
    belongsToOtherServer ? `${kubeconfigPath}-${new URL(ownUrl).port}` : kubeconfigPath,
  );
}

const connectTimeoutMs = 1000;

function isListening({ hostname, port }: URL): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 443) });
    const settle = (isConnected: boolean) => () => {
      socket.destroy();
      resolve(isConnected);
    };
    socket.setTimeout(connectTimeoutMs, settle(false));
    socket.once('connect', settle(true));
    socket.once('error', settle(false));
  });
}

/** Does nothing if `path` is undefined. */
export async function saveKubeconfig(
  path: string | undefined,
  kubeconfigs: Kubeconfigs,
  config: WriterConfig,
): Promise<void> {
  if (path === undefined) return;
  // Other programs add entries to the file that $KUBECONFIG names, also while the server runs.
  const edits = await checkReplaceable(path, config.dataDir);
  const text = withUserEntries(kubeconfigs.forAdmin(edits.namespace), edits);
  const directory = dirname(path);
  const name = literalName(basename(path));
  const hideDirectory = (): void => {
    ignoreInGit(directory, [name, `${name}.*.new`]);
  };
  try {
    if (isInDataDir(path, config.dataDir)) {
      await writeKubeconfig(path, text);
      hideDirectory();
      return;
    }
    if (!existsSync(directory)) {
      ensureDirectory(directory);
      hideDirectory();
    }
    await writeOutput(path, withWriter(text, path, config), { holdsSecrets: true });
  } catch (cause) {
    throw new Error(`cannot write the kubeconfig ${path}: ${errorMessage(cause)}`, { cause });
  }
}

/** The kubeconfig of a library cluster. It is written to a temporary directory on first use. */
export class KubeconfigFile {
  readonly #text: () => string;
  /**
   * Also runs at process exit, because failing tests may skip stop() and the file holds admin
   * credentials.
   */
  readonly #remove = (): void => {
    this.remove();
  };
  #directory: string | undefined;

  constructor(text: () => string) {
    this.#text = text;
  }

  get path(): string {
    if (this.#directory === undefined) {
      this.#directory = mkdtempSync(join(tmpdir(), 'frontdesk-'));
      runAtExit(this.#remove);
      writeFileSync(join(this.#directory, 'kubeconfig'), this.#text(), { mode: 0o600 });
    }
    return join(this.#directory, 'kubeconfig');
  }

  remove(): void {
    if (this.#directory === undefined) return;
    process.off('exit', this.#remove);
    rmSync(this.#directory, { recursive: true, force: true });
    this.#directory = undefined;
  }
}

/** Raises the listener limit, because Node.js warns above ten and each cluster may add one. */
function runAtExit(work: () => void): void {
  const max = process.getMaxListeners();
  if (max > 0) process.setMaxListeners(Math.max(max, process.listenerCount('exit') + 1));
  process.once('exit', work);
}
