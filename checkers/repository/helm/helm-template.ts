// Runs the user's `helm template`.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { devNull } from 'node:os';
import { join, resolve } from 'node:path';
import { isolatedEnvironment } from '../../../apiserver/kubeconfig/isolated-environment.js';
import { UsageError } from '../../../runtime/flag-parser.js';
import { findProgram } from '../../../runtime/programs.js';
import type { CommandEnd } from '../../command.js';
import type { RenderContext } from '../model/delivery.js';
import { NotRendered } from '../model/not-rendered.js';
import type { HelmRun } from '../model/rendering.js';
import { runRenderer } from '../programs/run-renderer.js';
import { portableNameOf } from '../files/working-directory.js';
import { errorOf } from './helm-output.js';

export interface HelmResult {
  readonly stdout: string;
  /** Helm's message, with the names of the values files. It is undefined after a success. */
  readonly error: string | undefined;
  /** Whether Helm was ended before it could name a cause. */
  readonly isAborted?: boolean;
}

export interface HelmContext extends Pick<RenderContext, 'directory' | 'signal'> {
  /** The default has no cluster and no plugins. */
  readonly env?: NodeJS.ProcessEnv;
}

/** @throws NotRendered */
export function requireHelm(): void {
  if (findProgram('helm') === undefined) throw new NotRendered('helm is not on PATH');
}

export const describeFailedStart = (end: Extract<CommandEnd, { type: 'not-started' }>): string =>
  `helm ${end.isMissing ? 'is not on PATH' : end.description}`;

/** @throws NotRendered if Helm cannot be started. */
export async function runHelmTemplate(
  { path, args, values }: HelmRun,
  { directory: parent, signal, env: givenEnv }: HelmContext,
  timeoutMs?: number,
): Promise<HelmResult> {
  const directory = mkdtempSync(join(parent, 'values-'));
  try {
    const copies = values.map(({ content, file, location }, index) => {
      if (location !== undefined) return { copy: location, name: location };
      const copy = join(directory, `values-${index + 1}.yaml`);
      writeFileSync(copy, content);
      return { copy, name: file === undefined ? 'the inline values' : portableNameOf(file) };
    });
    const env = givenEnv ?? {
      ...isolatedEnvironment(devNull),
      HELM_CACHE_HOME: directory,
      HELM_PLUGINS: join(directory, 'plugins'),
      HELM_DEBUG: 'false',
    };
    const flags = copies.map(({ copy }) => `--values=${copy}`);
    const command = ['helm', 'template', ...args, resolve(path), ...flags];
    const end = await runRenderer(command, { env, signal, timeoutMs });
    if (end.type === 'not-started') throw new NotRendered(describeFailedStart(end));
    // Go's runtime exits with code 2, as when it runs out of memory.
    if (end.type === 'timed-out' || end.exitCode > 1)
      return { stdout: '', error: `helm ${end.description}`, isAborted: true };
    if (end.exitCode === 0) return { stdout: end.stdout, error: undefined };
    const error = copies.reduce(
      (text, { copy, name }) => text.replaceAll(copy, name),
      errorOf(end.stderr).trim(),
    );
    return { stdout: end.stdout, error };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Helm has failed for an entry of `helmCharts`. */
export class HelmFailure extends UsageError {
  readonly failure: { readonly run: HelmRun; readonly text: string };

  constructor(label: string, run: HelmRun, text: string) {
    super(`${label}: helm template failed: ${text}`);
    this.failure = { run, text };
  }
}
