// The admin's kubeconfig as a file: written at every start, and again when other servers' authorities come to be trusted; for a
// cluster without a folder when somebody asks for it.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { writeKubeconfig } from '../../pki/kubeconfig.js';
import type { Config } from '../../flags/config.js';

/**
 * Where it goes. A server in memory takes no lock, so another may run on the same folder: that one's kubeconfig stays as it is,
 * and the new one has its port in its name. `ownUrl` is served already: whoever had it before is gone.
 */
export async function placeOfKubeconfig(
  {
    kubeconfigPath,
    isKubeconfigChosen,
    inMemory,
  }: Pick<Config, 'kubeconfigPath' | 'isKubeconfigChosen' | 'inMemory'>,
  ownUrl: string,
): Promise<string | undefined> {
  if (kubeconfigPath === undefined) return undefined;
  if (!inMemory || isKubeconfigChosen) return resolve(kubeconfigPath);
  const text = await readFile(kubeconfigPath, 'utf8').catch(() => '');
  const [, url = ''] = /^ +server: (\S+)$/m.exec(text) ?? [];
  const isOthers = url !== ownUrl && URL.canParse(url) && (await isListening(new URL(url)));
  return resolve(isOthers ? `${kubeconfigPath}-${new URL(ownUrl).port}` : kubeconfigPath);
}

const connectMaxMs = 1000;

function isListening({ hostname, port }: URL): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 443) });
    const answer = (isThere: boolean) => () => {
      socket.destroy();
      resolve(isThere);
    };
    socket.setTimeout(connectMaxMs, answer(false));
    socket.once('connect', answer(true));
    socket.once('error', answer(false));
  });
}

/** `path` undefined: nowhere. */
export async function keepKubeconfig(path: string | undefined, text: string): Promise<void> {
  if (path === undefined) return;
  try {
    await writeKubeconfig(path, text);
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new Error(`cannot write the kubeconfig ${path}: ${why}`, { cause });
  }
}

/** That of a cluster in a program: in a folder of its own, made with the first use. */
export class KubeconfigFile {
  readonly #text: () => string;
  /** Also for who ends without stop(), as failing tests do: it lets in an administrator. */
  readonly #remove = (): void => {
    this.remove();
  };
  #folder: string | undefined;

  constructor(text: () => string) {
    this.#text = text;
  }

  get path(): string {
    if (this.#folder === undefined) {
      this.#folder = mkdtempSync(join(tmpdir(), 'frontdesk-'));
      runAtExit(this.#remove);
      writeFileSync(join(this.#folder, 'kubeconfig'), this.#text(), { mode: 0o600 });
    }
    return join(this.#folder, 'kubeconfig');
  }

  remove(): void {
    if (this.#folder === undefined) return;
    process.off('exit', this.#remove);
    rmSync(this.#folder, { recursive: true, force: true });
    this.#folder = undefined;
  }
}

/** Node warns of more than ten; there may be as many as there are clusters. */
function runAtExit(work: () => void): void {
  const max = process.getMaxListeners();
  if (max > 0) process.setMaxListeners(Math.max(max, process.listenerCount('exit') + 1));
  process.once('exit', work);
}
