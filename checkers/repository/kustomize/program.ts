// Renders a kustomization with the user's kubectl or kustomize.
import { existsSync } from 'node:fs';
import { devNull } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  readManifests,
  type SourceManifest,
} from '../../../apiserver/apimachinery/manifest-reader.ts';
import { isolatedEnvironment } from '../../../apiserver/kubeconfig/isolated-environment.ts';
import { inApplyOrder } from '../../../client/apply/apply-order.ts';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { runRenderer, type RendererEnd } from '../programs/run-renderer.ts';
import { listPrograms, readVersion } from './choose-program.ts';
import { kustomizationNames } from './fields.ts';

/** Matches kustomize's deprecation warnings, and klog lines such as `W0102 10:00:00 …`. */
const warningOrLogLine = /^(# Warning|[IWE]\d{4} )/;

/** Some builds of kubectl print their error as a klog line that starts like this. */
const errorLogPrefix = /^E\d{4} .*"command failed" err=/m;

/** `unable to parse SM or JSON patch from [apiVersion: v1 kind: Secret … password: …]` */
const quotedSecretPatch = /(SM or JSON patch from )\[.*\b(?:Secret|stringData)\b.*/;

/** klog indents a value of several lines, and puts it between these brackets. */
const multilineLogValue = /(?<= err=)<\n(.*)\n >$/ms;

/**
 * Users cannot pass these flags, because they let a kustomization run programs or read any
 * file. `error` matches what kustomize prints if a kustomization needs them.
 */
const unsafeFlags = [
  { flags: '--enable-helm', error: /must specify --enable-helm/ },
  { flags: '--enable-alpha-plugins --enable-exec', error: /external plugins disabled/ },
  {
    flags: '--load-restrictor LoadRestrictionsNone',
    error: /security; file .* is not in or below/,
  },
];

/** Returns the unsafe flags that would avoid a failure. `reason` is kustomize's error message. */
export const findUnsafeFlags = (reason: string): string | undefined =>
  unsafeFlags.find(({ error }) => error.test(reason))?.flags;

/** Returns a message suffix if the kustomization needs an unsafe flag. */
function adviseOnFlags(reason: string, renderer: string, directory: string): string {
  const flags = findUnsafeFlags(reason);
  if (flags === undefined) return '';
  const command = `${renderer} ${flags} ${quoteArgument(directory)} > rendered.yaml`;
  return `; frontdesk has no such flag, so run \`${command}\`, and check that file`;
}

function extractErrorMessage(stderr: string): string {
  const lines = stderr.replace(multilineLogValue, '$1').replace(errorLogPrefix, '').split('\n');
  return lines
    .filter((line) => !warningOrLogLine.test(line))
    .join(' ')
    .replace(quotedSecretPatch, '$1[]')
    .trim();
}

export const isKustomizationFile = (path: string): boolean =>
  kustomizationNames.includes(basename(path));

/** Returns a kustomization's directory, given that directory or its kustomization.yaml. */
export function findKustomization(path: string): string | undefined {
  const directory = isKustomizationFile(path) ? dirname(path) : path;
  return kustomizationNames.some((name) => existsSync(join(directory, name)))
    ? directory
    : undefined;
}

/** Returns the file of the kustomization that `path` names. */
export function findKustomizationFile(path: string): string | undefined {
  const directory = findKustomization(path);
  if (directory === undefined) return undefined;
  return kustomizationNames.map((name) => join(directory, name)).find((file) => existsSync(file));
}

export const hasKustomization = (path: string): boolean => findKustomization(path) !== undefined;

export const noProgramReason = 'neither kubectl nor kustomize is on PATH';

export interface RunOptions {
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number | undefined;
  /** Lifts kustomize's load restrictor. The caller must have checked each path. */
  readonly readsAnyFile?: boolean;
  /** Keeps git from cloning a base that the caller has not recognized as remote. */
  readonly isOffline?: boolean;
}

/** Resolves to the output. @throws BuildFailure, MissingProgram, or the signal's reason. */
export async function runKustomize(directory: string, options: RunOptions): Promise<string> {
  const { signal, timeoutMs, readsAnyFile = false, isOffline = false } = options;
  const env = {
    ...isolatedEnvironment(devNull),
    // A kuberc file can give kubectl default flags, including those that enable plugins.
    KUBERC: 'off',
    ...(isOffline && { GIT_ALLOW_PROTOCOL: '' }),
  };
  const flags = readsAnyFile ? ['--load-restrictor=LoadRestrictionsNone'] : [];
  const run = (command: readonly string[]): Promise<RendererEnd> =>
    runRenderer(command, { env, signal, timeoutMs });
  for (const program of await listPrograms(env)) {
    const renderer = program.build;
    const end = await run([...renderer, ...flags, resolve(directory)]);
    if (end.type === 'not-started') continue;
    const command = renderer.join(' ');
    const describeFailure = (reason: string, hint?: string): BuildFailure => {
      const advice = adviseOnFlags(reason, command, directory);
      return new BuildFailure(`${command} ${directory} failed: ${reason}${advice}`, reason, hint);
    };
    if (end.type === 'timed-out') throw describeFailure(`the build ${end.description}`);
    if (end.exitCode === 0) return end.stdout;
    // The shim of a version manager is on PATH even if it has no program to run.
    const help = await run([...renderer, '--help']);
    if (help.type !== 'exited' || help.exitCode !== 0) continue;
    const reason = extractErrorMessage(end.stderr) || end.description;
    const version = await readVersion(program, env);
    throw describeFailure(
      reason,
      version && `the program is "${command}", with kustomize ${version}`,
    );
  }
  throw new MissingProgram(describeMissingProgram(directory));
}

export class MissingProgram extends UsageError {}

export class BuildFailure extends UsageError {
  /** Kustomize's own message. */
  readonly reason: string;
  /** Names the program and its version. */
  readonly hint: string | undefined;

  constructor(message: string, reason: string, hint?: string) {
    super(message);
    this.hint = hint;
    this.reason = reason;
  }
}

/**
 * Returns the objects in the order in which to apply them.
 * @throws UsageError if there is no kustomization, no program to render it, or an error in it.
 */
export async function renderKustomization(
  path: string,
  signal?: AbortSignal,
  options: Omit<RunOptions, 'signal'> = {},
): Promise<SourceManifest[]> {
  const directory = requireKustomization(path);
  const output = await runKustomize(directory, { ...options, signal });
  // The line numbers of the rendered text would not help the user.
  const manifests = readManifests(Buffer.from(output), directory);
  const sourceOf = ({ kind, metadata }: KubeObject): string =>
    `${directory} (${kind} ${metadata.name ?? ''})`;
  return inApplyOrder(manifests.map(({ object }) => ({ object, source: sourceOf(object) })));
}

/** Returns a kustomization's directory. @throws UsageError if the path is none. */
export function requireKustomization(path: string): string {
  const directory = findKustomization(path);
  if (directory !== undefined) return directory;
  throw new UsageError(
    `${path} ${existsSync(path) ? 'has no kustomization.yaml' : 'does not exist'}`,
  );
}

export const describeMissingProgram = (directory: string): string =>
  `rendering ${directory} needs kubectl or kustomize on PATH; see https://kubernetes.io/docs/tasks/tools/`;
