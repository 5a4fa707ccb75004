// Resolves a container's variables and arguments, as a kubelet does.
import { posix } from 'node:path';
import { parseQuantity } from '../../../apiserver/apimachinery/quantity.js';
import type { Pod } from '../../../apiserver/kinds/objects.js';
import { OptionError } from '../options.js';
import { expand, readField } from '../../../simulation/behaviors/environment.js';
import { isReservedVariable, type Container } from './plan.js';

/** The values of a Secret or ConfigMap by key, or undefined if it does not exist. */
export type DataReader = (
  kind: 'Secret' | 'ConfigMap',
  name: string,
) => Promise<ReadonlyMap<string, Buffer> | undefined>;

export interface PodContext {
  readonly pod: Pod;
  readonly container: Container;
  readonly readData: DataReader;
}

interface DataSource {
  readonly name?: string | undefined;
  readonly optional?: boolean | undefined;
}

/** @throws UsageError if the object or one of the keys is missing, unless the source is optional. */
export async function readRequired(
  { pod, readData }: PodContext,
  kind: 'Secret' | 'ConfigMap',
  { name = '', optional }: DataSource,
  keys: readonly string[] = [],
): Promise<ReadonlyMap<string, Buffer>> {
  const data = await readData(kind, name);
  const key = keys.find((it) => data?.has(it) !== true);
  if (optional === true || (data !== undefined && key === undefined)) return data ?? new Map();
  const object = `${kind} ${pod.metadata.namespace ?? ''}/${name}`;
  const missing = data === undefined ? object : `the key ${key ?? ''} of ${object}`;
  throw new OptionError('asPod', `the Pod needs ${missing}, which no manifest has; add it with -f`);
}

interface DownwardSource {
  readonly fieldRef?: { readonly fieldPath: string } | undefined;
  readonly resourceFieldRef?:
    { readonly resource: string; readonly divisor?: string | undefined } | undefined;
}

/** A kubelet gives the Node's capacity for a limit that is not set. */
const defaultLimits: Readonly<Record<string, string>> = { cpu: '4', memory: '16Gi' };

export function readDownward({ pod, container }: PodContext, source: DownwardSource): string {
  const path = source.fieldRef?.fieldPath;
  // The Pod's own address is simulated, so the command could not listen on it.
  if (path?.startsWith('status.') === true) return '127.0.0.1';
  if (path === 'metadata.labels' || path === 'metadata.annotations') {
    const entries = Object.entries(
      pod.metadata[path.endsWith('labels') ? 'labels' : 'annotations'] ?? {},
    );
    return entries.map(([key, value]) => `${key}=${JSON.stringify(value)}`).join('\n');
  }
  if (path !== undefined) return readField(pod, path) ?? '';
  const [list, name = ''] = source.resourceFieldRef?.resource.split('.') ?? [];
  const { limits, requests } = container.resources ?? {};
  const amount = list === 'limits' ? (limits?.[name] ?? defaultLimits[name]) : requests?.[name];
  const nano = parseQuantity(amount)?.nano ?? 0n;
  const divisor = parseQuantity(source.resourceFieldRef?.divisor)?.nano || 1_000_000_000n;
  return String((nano + divisor - 1n) / divisor);
}

export async function resolveVariables(context: PodContext): Promise<Map<string, string>> {
  const { envFrom = [], env = [] } = context.container;
  const values = new Map([['HOSTNAME', context.pod.metadata.name]]);
  const lookUp = (name: string): string | undefined => values.get(name);
  for (const { prefix = '', configMapRef, secretRef } of envFrom) {
    const data = await readRequired(
      context,
      secretRef ? 'Secret' : 'ConfigMap',
      secretRef ?? configMapRef ?? {},
    );
    for (const [key, value] of data) values.set(prefix + key, value.toString());
  }
  for (const { name, value = '', valueFrom } of env) {
    const source = valueFrom?.secretKeyRef ?? valueFrom?.configMapKeyRef;
    if (source !== undefined) {
      const kind = valueFrom?.secretKeyRef ? 'Secret' : 'ConfigMap';
      const found = (await readRequired(context, kind, source, [source.key])).get(source.key);
      if (found !== undefined) values.set(name, found.toString());
    } else if (valueFrom !== undefined) values.set(name, readDownward(context, valueFrom));
    else values.set(name, expand(value, lookUp));
  }
  return new Map([...values].filter(([name]) => !isReservedVariable(name)));
}

/** After such a program, `command` goes on to name the controller, which the user's command replaces. */
const launcher =
  /^(?:(?:ba|a|da)?sh|env|tini|dumb-init|python[\d.]*|kopf|node|npm|deno|bun|java|dotnet|ruby)$/;

/**
 * Returns the words to add to the user's command: the container's `command` without its program, and
 * its `args`. A flag that the user's command has is left out, so that the user can override it.
 */
export function containerArguments(
  { command = [], args = [] }: Pick<Container, 'command' | 'args'>,
  userCommand: readonly string[],
): string[] {
  const all = [...command, ...args];
  let words = command.length > 0 ? all.slice(1) : all;
  if (launcher.test(posix.basename(command[0] ?? ''))) {
    const isScript = /sh$/.test(command[0] ?? '') && /^-\w*c$/.test(all[1] ?? '');
    // If the launcher is all of `command`, the first words of `args` name the controller.
    const firstFlag = command.length > 1 ? 0 : args.findIndex((word) => word.startsWith('--'));
    words = isScript || firstFlag === -1 ? [] : args.slice(firstFlag);
  }
  return withoutFlags(words, [
    ...clusterFlags,
    ...userCommand.flatMap((word) => flagNameOf(word) ?? []),
  ]);
}

/** These would override the kubeconfig, and could lead to a real cluster. */
const clusterFlags = ['kubeconfig', 'master'];

/** Go accepts a flag with one dash or two. */
const flagNameOf = (word: string): string | undefined => /^--?([a-z][^=]*)/i.exec(word)?.[1];

/** Removes the named flags, each with a value that follows it as a word of its own. */
export function withoutFlags(words: readonly string[], names: readonly string[]): string[] {
  const isNamed = (word = ''): boolean => names.includes(flagNameOf(word) ?? '');
  return words.filter((word, index) => {
    const previous = words[index - 1] ?? '=';
    const isValue = !word.startsWith('-') && !previous.includes('=') && isNamed(previous);
    return !isNamed(word) && !isValue;
  });
}
