// Runs a real frontdesk process on a free port with its own data directory and waits for its ready
// line. It can be terminated (SIGTERM) or killed (SIGKILL).
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { ApiClient } from '../clients/api-client.ts';
import { ownMapsOnly } from './flags.ts';
import { program } from '../program.ts';

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export class ServerProcess {
  readonly dataDir: string;
  readonly url: string;
  readonly kubeconfigPath: string;
  readonly child: ChildProcess;
  #api: ApiClient | undefined;
  readonly #exited: Promise<Exit>;
  readonly #ownsDataDir: boolean;

  private constructor(
    dataDir: string,
    ownsDataDir: boolean,
    ready: { url: string; kubeconfigPath: string },
    running: { child: ChildProcess; exited: Promise<Exit> },
  ) {
    this.dataDir = dataDir;
    this.#ownsDataDir = ownsDataDir;
    this.url = ready.url;
    this.kubeconfigPath = ready.kubeconfigPath;
    this.child = running.child;
    this.#exited = running.exited;
  }

  /**
   * Starts a server. Without `dataDir`, it uses a temporary directory that `stop` removes.
   * @param command replaces the program, for example with an earlier build.
   */
  static async start(
    args: readonly string[] = [],
    dataDir?: string,
    command?: readonly string[],
  ): Promise<ServerProcess> {
    const dir = dataDir ?? (await mkdtemp(join(tmpdir(), 'frontdesk-')));
    const running = launch(
      ['serve', '--secure-port=0', `--data-dir=${dir}`, ownMapsOnly, ...args],
      undefined,
      command,
    );
    const errors: string[] = [];
    running.child.stderr?.on('data', (chunk: Buffer) => errors.push(chunk.toString()));
    const ready = await Promise.race([
      readyLine(running.child),
      running.exited.then(({ code }) => {
        throw new Error(`frontdesk ended with code ${String(code)}: ${errors.join('')}`);
      }),
    ]);
    return new ServerProcess(dir, dataDir === undefined, ready, running);
  }

  /** A client with the admin's credentials. It is closed when the server stops. */
  get api(): ApiClient {
    return (this.#api ??= new ApiClient(this.url, readFileSync(this.kubeconfigPath, 'utf8')));
  }

  /** Sends the signal and resolves when the process has exited. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<Exit> {
    this.child.kill(signal);
    const exit = await this.#exited;
    this.#api?.close();
    if (this.#ownsDataDir) await rm(this.dataDir, { recursive: true, force: true });
    return exit;
  }

  /** Sends SIGKILL, so that no shutdown code runs. */
  kill(): Promise<Exit> {
    return this.stop('SIGKILL');
  }
}

/** Runs a CLI command to completion. */
export async function runCommand(
  args: readonly string[],
  env?: NodeJS.ProcessEnv,
): Promise<Exit & { stdout: string; stderr: string }> {
  const { child, exited } = launch(args, env);
  const stdout: string[] = [];
  const stderr: string[] = [];
  child.stdout?.on('data', (chunk: Buffer) => stdout.push(chunk.toString()));
  child.stderr?.on('data', (chunk: Buffer) => stderr.push(chunk.toString()));
  const exit = await exited;
  return { ...exit, stdout: stdout.join(''), stderr: stderr.join('') };
}

function launch(
  args: readonly string[],
  env?: NodeJS.ProcessEnv,
  [file = '', ...leading]: readonly string[] = [process.execPath, program],
): { child: ChildProcess; exited: Promise<Exit> } {
  const stdio = ['ignore', 'pipe', 'pipe'] as const;
  const child = spawn(file, [...leading, ...args], { stdio: [...stdio], env });
  const exited = once(child, 'close').then(([code, signal]) => ({
    // Safe because the `close` event passes the exit code and the signal.
    code: code as number | null,
    signal: signal as NodeJS.Signals | null,
  }));
  return { child, exited };
}

async function readyLine(child: ChildProcess): Promise<{ url: string; kubeconfigPath: string }> {
  if (child.stdout === null) throw new Error('no stdout');
  for await (const line of createInterface({ input: child.stdout })) {
    const match = /^frontdesk is ready: (\S+) kubeconfig (.+)$/.exec(line);
    const [, url, kubeconfigPath] = match ?? [];
    if (url !== undefined && kubeconfigPath !== undefined) {
      // Drains later output so that the pipe does not fill.
      child.stdout.resume();
      return { url, kubeconfigPath };
    }
  }
  throw new Error('frontdesk ended its output before it was ready');
}
