// Runs `frontdesk etcd` through a wrapper script named etcd, as a test harness would.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { onTestFinished } from '../support/cleanup.ts';
import { freePorts } from '../support/network/free-ports.ts';
import { program as main } from '../support/program.ts';

export const fastElectionFlags = ['--heartbeat-interval=20', '--election-timeout=200'];

/** The working directory of the etcd processes. */
export let etcdWorkDir = '';
let wrapper = '';

/** Creates the wrapper script for the tests of a file. */
export function useEtcdWrapper(): void {
  beforeAll(async () => {
    etcdWorkDir = await mkdtemp(join(tmpdir(), 'frontdesk-cli-etcd-'));
    wrapper = join(etcdWorkDir, 'etcd');
    await writeFile(wrapper, `#!/bin/sh\nexec '${process.execPath}' '${main}' etcd "$@"\n`);
    await chmod(wrapper, 0o755);
  });
  afterAll(() => rm(etcdWorkDir, { recursive: true, force: true }));
}

export interface EtcdLogLine {
  readonly level: string;
  readonly ts: string;
  readonly msg: string;
  readonly error?: string;
  readonly [field: string]: unknown;
}

const running = new Set<ChildProcess>();

/** A running `frontdesk etcd` process and its log. */
export class EtcdChildProcess {
  readonly child: ChildProcess;
  readonly lines: EtcdLogLine[] = [];
  readonly exited: Promise<number | null>;
  #readTo = 0;
  #wake: () => void = () => undefined;

  constructor(args: readonly string[], env: Record<string, string> = {}) {
    const child = spawn(wrapper, [...args], {
      cwd: etcdWorkDir,
      env: { PATH: process.env['PATH'], ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.child = child;
    running.add(child);
    createInterface({ input: child.stderr }).on('line', (text) => {
      this.lines.push(JSON.parse(text) as EtcdLogLine); // Safe because every log line has this format.
      this.#wake();
    });
    this.exited = once(child, 'close').then(([code]) => {
      running.delete(child);
      this.#wake();
      return code as number | null; // Safe because Node's `close` event carries the exit code.
    });
    onTestFinished(() => {
      child.kill('SIGKILL');
      return this.exited;
    });
  }

  /** Resolves with the next log line that matches. Rejects if the process exits first. */
  async waitForLog(msg: string | RegExp): Promise<EtcdLogLine> {
    for (;;) {
      const line = this.lines[this.#readTo];
      if (line) {
        this.#readTo++;
        if (typeof msg === 'string' ? line.msg === msg : msg.test(line.msg)) return line;
        continue;
      }
      if (!running.has(this.child))
        throw new Error(
          `etcd exited without logging ${String(msg)}: ${JSON.stringify(this.lines)}`,
        );
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }
}

/** Runs etcd until it exits on its own, and returns its exit code and output. */
export const runEtcdToExit = async (
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<{ code: number | null; stdout: string; stderr: string }> => {
  const { child, exited } = new EtcdChildProcess(args, env);
  const out: Record<'stdout' | 'stderr', string> = { stdout: '', stderr: '' };
  child.stdout?.on('data', (chunk: Buffer) => (out.stdout += chunk.toString()));
  child.stderr?.on('data', (chunk: Buffer) => (out.stderr += chunk.toString()));
  return { code: await exited, ...out };
};

/** Returns URLs and flags for free ports. `scheme` applies to the client URL. */
export async function allocateEndpoints(
  scheme = 'http',
): Promise<{ url: string; peerUrl: string; flags: string[] }> {
  const [clientPort = 0, peerPort = 0] = await freePorts(2);
  const url = `${scheme}://127.0.0.1:${clientPort}`;
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  return {
    url,
    peerUrl,
    flags: [
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${peerUrl}`,
    ],
  };
}
