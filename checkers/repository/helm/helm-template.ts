// Runs the user's `helm template`.
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { devNull } from 'node:os';
import { join, resolve } from 'node:path';
import { isolatedEnvironment } from '../../../apiserver/kubeconfig/isolated-environment.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { findProgram } from '../../../runtime/process/programs.ts';
import type { CommandEnd } from '../../command.ts';
import type { RenderContext } from '../model/delivery.ts';
import { LacksProgram, NotRendered } from '../model/not-rendered.ts';
import { RepositoryReader } from '../model/reader.ts';
import type { HelmResult, HelmRun } from '../model/rendering.ts';
import { runRenderer } from '../programs/run-renderer.ts';
import { portableNameOf } from '../files/working-directory.ts';
import { noLoopback, startDiscoveryServer } from './discovery-server.ts';
import { errorOf, listUnknownHooks } from './helm-output.ts';

export interface HelmContext extends Pick<RenderContext, 'directory' | 'signal'> {
  /** The default has no cluster and no plugins. */
  readonly env?: NodeJS.ProcessEnv;
}

/** @throws NotRendered */
export function requireHelm(): void {
  if (findProgram('helm') === undefined) throw new LacksProgram('helm', 'helm is not on PATH');
}

export const describeFailedStart = (end: Extract<CommandEnd, { type: 'not-started' }>): string =>
  `helm ${end.isMissing ? 'is not on PATH' : end.description}`;

const environmentIn = (directory: string): NodeJS.ProcessEnv => ({
  ...isolatedEnvironment(devNull),
  HELM_CACHE_HOME: directory,
  HELM_PLUGINS: join(directory, 'plugins'),
  HELM_DEBUG: 'false',
});

/** Resolves to NaN if Helm prints no version such as `v4.2.0+g3e5ed4b`. */
export async function readHelmMajorVersion({ directory, signal }: HelmContext): Promise<number> {
  const end = await runRenderer(['helm', 'version', '--short'], {
    env: environmentIn(directory),
    signal,
  });
  return end.type === 'exited' ? Number(/\d+/.exec(end.stdout)?.[0]) : NaN;
}

/** @throws NotRendered if Helm cannot be started. */
export async function runHelmTemplate(
  { path, args, values, discovery }: HelmRun,
  { directory: parent, signal, env: givenEnv }: HelmContext,
  timeoutMs?: number,
): Promise<HelmResult> {
  const directory = mkdtempSync(join(parent, 'values-'));
  let stopServer: (() => void) | undefined;
  try {
    const copies = values.map(({ content, file, location }, index) => {
      if (location !== undefined) return { copy: location, name: location };
      const copy = join(directory, `values-${index + 1}.yaml`);
      writeFileSync(copy, content);
      return { copy, name: file === undefined ? 'the inline values' : portableNameOf(file) };
    });
    let env = givenEnv ?? environmentIn(directory);
    const flags = copies.map(({ copy }) => `--values=${copy}`);
    // The chart's name is the first segment of each written path, and may be `..`.
    const outputDirectory = join(directory, 'output', 'chart');
    if (discovery !== undefined) {
      const kubeconfig = join(directory, 'kubeconfig');
      stopServer = await startDiscoveryServer(discovery, kubeconfig);
      // Writing a cache of discovery would take longer than the rendering.
      env = { ...isolatedEnvironment(kubeconfig, env), KUBECACHEDIR: devNull };
      // Helm would reject an unknown kind, but it validates only what it has not written to files.
      flags.push('--validate', '--disable-openapi-validation', `--output-dir=${outputDirectory}`);
    }
    const [name = '', ...releaseFlags] = args;
    const command = ['helm', 'template', name, resolve(path), ...releaseFlags, ...flags];
    const end = await runRenderer(command, { env, signal, timeoutMs });
    if (end.type === 'not-started') throw new LacksProgram('helm', describeFailedStart(end));
    const hasForeignError =
      end.type === 'exited' && end.exitCode !== 0 && !/^Error: /m.test(end.stderr);
    if (hasForeignError && !(await canRunHelm(env, signal)))
      throw new LacksProgram('helm', 'the helm on PATH does not run');
    // Go's runtime exits with code 2, as when it runs out of memory.
    if (end.type === 'timed-out' || end.exitCode > 1)
      return { stdout: '', error: `helm ${end.description}`, isAborted: true };
    const stdout = discovery ? insertWrittenFiles(end.stdout, directory) : end.stdout;
    if (end.exitCode === 0)
      return { stdout, error: undefined, unknownHooks: listUnknownHooks(end.stderr) };
    const error = copies.reduce(
      (text, { copy, name }) => text.replaceAll(copy, name),
      errorOf(end.stderr).trim(),
    );
    if (discovery && /^[\w :]*cluster unreachable/.test(error)) throw new NotRendered(noLoopback);
    return { stdout, error };
  } finally {
    stopServer?.();
    rmSync(directory, { recursive: true, force: true });
  }
}

/** The shim of a version manager is on PATH even if it has no program to run. */
async function canRunHelm(env: NodeJS.ProcessEnv, signal: HelmContext['signal']): Promise<boolean> {
  const end = await runRenderer(['helm', 'version', '--short'], { env, signal });
  return end.type === 'exited' && end.exitCode === 0;
}

/** With --output-dir, Helm appends each document to its template's file, and prints `wrote FILE`. */
function insertWrittenFiles(stdout: string, directory: string): string {
  const reader = new RepositoryReader(realpathSync.native(directory));
  const remaining = new Map<string, string[]>();
  const lines = stdout.split('\n');
  const expand = (line: string, index: number): string => {
    if (!line.startsWith(`wrote ${directory}`)) return `${line}\n`;
    const documents =
      remaining.get(line) ??
      reader
        .read(line.slice('wrote '.length))
        .toString()
        .split(/^(?=---\n# Source: )/m);
    remaining.set(line, documents);
    // A file in crds/ is written as a whole, and may contain such separators itself.
    const isLast = !lines.includes(line, index + 1);
    return documents.splice(0, isLast ? documents.length : 1).join('');
  };
  return lines.map(expand).join('');
}

/** Helm has failed for an entry of `helmCharts`. */
export class HelmFailure extends UsageError {
  readonly failure: { readonly run: HelmRun; readonly text: string };

  constructor(label: string, run: HelmRun, text: string) {
    super(`${label}: helm template failed: ${text}`);
    this.failure = { run, text };
  }
}
