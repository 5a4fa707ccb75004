// Runs the built server as a child process, on a free port and with its own data directory.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { Loader } from './loader.js';

const program = fileURLToPath(new URL('../../bundle/frontdesk/main.js', import.meta.url));

export interface BenchServer {
  readonly loader: Loader;
  /** Time from spawn to the first response. */
  readonly readyMs: number;
  rssBytes(): number;
  /** Returns the CPU seconds that the process has used so far. */
  cpuSeconds(): number;
  stop(): Promise<void>;
}

export interface BenchDir {
  readonly path: string;
  remove(): void;
}

export function createBenchDir(): BenchDir {
  const path = fs.mkdtempSync(join(tmpdir(), 'frontdesk-bench-'));
  return {
    path,
    remove: () => {
      fs.rmSync(path, { recursive: true, force: true });
    },
  };
}

export async function startBenchServer(
  dir: BenchDir,
  mode: 'in-memory' | 'durable',
  extraFlags: readonly string[] = [],
): Promise<BenchServer> {
  const kubeconfig = join(dir.path, `kubeconfig-${mode}`);
  const flags = [
    `--data-dir=${join(dir.path, 'data')}`,
    `--kubeconfig=${kubeconfig}`,
    // Only clients that negotiate HTTP/2 use it; all other requests stay on HTTP/1.1.
    '--disable-http2-serving=false',
    '--http2-max-streams-per-connection=1000',
    ...extraFlags,
  ];
  if (mode === 'in-memory') flags.push('--in-memory');
  const started = performance.now();
  const child = spawn(process.execPath, [program, 'serve', '--secure-port=0', ...flags], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const url = await readyUrl(child);
  const loader = new Loader(url, kubeconfig);
  await loader.send('GET', '/api/v1/namespaces/default');
  const readyMs = performance.now() - started;
  const proc = (file: string): string =>
    fs.readFileSync(`/proc/${String(child.pid)}/${file}`, 'utf8');
  return {
    loader,
    readyMs,
    rssBytes: () => Number(/VmRSS:\s+(\d+) kB/.exec(proc('status'))?.[1] ?? 0) * 1024,
    // Sums per-thread nanoseconds, because the process total has a resolution of only 10 ms.
    cpuSeconds: () => {
      const threads = fs.readdirSync(`/proc/${String(child.pid)}/task`);
      const spent = threads.map((id) => Number(proc(`task/${id}/schedstat`).split(' ')[0]));
      return spent.reduce((sum, each) => sum + each, 0) / 1e9;
    },
    stop: async () => {
      loader.close();
      child.kill('SIGTERM');
      if (child.exitCode === null) await once(child, 'exit');
    },
  };
}

async function readyUrl(child: ChildProcess): Promise<string> {
  if (!child.stdout) throw new Error('no stdout');
  for await (const line of createInterface({ input: child.stdout })) {
    const url = /https:\/\/[^\s,]+/.exec(line)?.[0];
    if (url !== undefined) {
      child.stdout.resume();
      return url;
    }
  }
  throw new Error('the server ended before it was ready');
}

/**
 * Starts a bare node:https echo server with the certificates that a durable server left in `dir`.
 */
export async function startEcho(dir: BenchDir): Promise<{ readonly loader: Loader; stop(): void }> {
  const echo = fileURLToPath(new URL('./echo.js', import.meta.url));
  const pki = join(dir.path, 'data', 'pki');
  const child = spawn(process.execPath, [echo, pki], { stdio: ['ignore', 'pipe', 'inherit'] });
  const loader = new Loader(await readyUrl(child), join(dir.path, 'kubeconfig-durable'));
  return {
    loader,
    stop: () => {
      loader.close();
      child.kill();
    },
  };
}
