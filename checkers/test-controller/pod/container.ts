// Resolves a container's variables and arguments, as a kubelet does. With --as-pod, the user's own
// command runs in place of the container, and gets them. For example, if the container runs
// `/manager --leader-elect`, the command `./bin/manager` becomes `./bin/manager --leader-elect`.
import { posix } from 'node:path';
import { parseQuantity } from '../../../apiserver/apimachinery/quantity.ts';
import type { Pod } from '../../../apiserver/kinds/objects.ts';
import { expand, readField } from '../../../simulation/behaviors/environment.ts';
import { OptionError } from '../model/errors.ts';
import { isReservedVariable, isShellScript, type Container } from './pod-spec.ts';

/** The values of a Secret or ConfigMap by key, or undefined if it does not exist. */
export type DataReader = (
  kind: 'Secret' | 'ConfigMap',
  name: string,
) => Promise<ReadonlyMap<string, Buffer> | undefined>;

export interface PodContext {
  readonly pod: Pod;
  readonly container: Container;
  readonly readData: DataReader;
  /** Whether the process has the Pod's IP address, as a program of --pod-program does. */
  readonly hasPodIp?: boolean;
}

interface DataSource {
  readonly name?: string | undefined;
  readonly optional?: boolean | undefined;
}

/** A container needs a Secret, a ConfigMap or a key that does not exist yet. */
export class MissingDataError extends OptionError {}

/** @throws MissingDataError if the object or one of the keys is missing, unless the source is optional. */
export async function readRequired(
  { pod, readData }: PodContext,
  kind: 'Secret' | 'ConfigMap',
  { name = '', optional }: DataSource,
  keys: readonly string[] = [],
): Promise<ReadonlyMap<string, Buffer>> {
  const data = await readData(kind, name);
  if (optional === true) return data ?? new Map();
  const errorFor = (missing: string): MissingDataError =>
    new MissingDataError(
      'asPod',
      `the Pod needs ${missing}, which no manifest has; add it with -f`,
    );
  const object = `${kind} ${pod.metadata.namespace ?? ''}/${name}`;
  if (data === undefined) throw errorFor(object);
  const missingKey = keys.find((key) => !data.has(key));
  if (missingKey !== undefined) throw errorFor(`the key ${missingKey} of ${object}`);
  return data;
}

interface ResourceSource {
  readonly resource: string;
  readonly divisor?: string | undefined;
  readonly containerName?: string | undefined;
}

interface DownwardSource {
  readonly fieldRef?: { readonly fieldPath: string } | undefined;
  readonly resourceFieldRef?: ResourceSource | undefined;
}

/** See https://kubernetes.io/docs/concepts/workloads/pods/downward-api. */
export function readDownward(context: PodContext, source: DownwardSource): string {
  if (source.resourceFieldRef) return readResource(context, source.resourceFieldRef);
  const { pod } = context;
  const path = source.fieldRef?.fieldPath ?? '';
  // The downward API's status fields are all IP addresses. A process could not listen on a
  // simulated one.
  if (path.startsWith('status.') && context.hasPodIp !== true) return '127.0.0.1';
  if (path.startsWith('status.podIP')) return pod.status.podIP ?? '';
  if (path.startsWith('status.hostIP')) return pod.status.hostIP ?? '';
  if (path === 'metadata.labels') return formatMap(pod.metadata.labels);
  if (path === 'metadata.annotations') return formatMap(pod.metadata.annotations);
  return readField(pod, path) ?? '';
}

const formatMap = (map: object = {}): string =>
  Object.entries(map)
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
    .join('\n');

/** A kubelet gives the Node's capacity for a limit that is not set. */
const defaultLimits: Readonly<Record<string, string>> = {
  cpu: '4',
  memory: '16Gi',
  'ephemeral-storage': '100Gi',
};
const nanosPerUnit = 1_000_000_000n;

/** Returns a resource such as `limits.memory` in units of the divisor, rounded up. */
function readResource({ pod, container }: PodContext, source: ResourceSource): string {
  const { containers, initContainers = [] } = pod.spec;
  const named = [...containers, ...initContainers].find((it) => it.name === source.containerName);
  const { limits, requests } = (named ?? container).resources ?? {};
  const [section, name = ''] = source.resource.split('.');
  const amount = section === 'limits' ? (limits?.[name] ?? defaultLimits[name]) : requests?.[name];
  const nanos = parseQuantity(amount)?.nano ?? 0n;
  // A divisor of 0 means that none is set.
  const divisor = parseQuantity(source.divisor)?.nano || nanosPerUnit;
  const roundedUp = (nanos + divisor - 1n) / divisor;
  return String(roundedUp);
}

interface ValueSource extends DownwardSource {
  readonly secretKeyRef?: KeySource | undefined;
  readonly configMapKeyRef?: KeySource | undefined;
}

interface KeySource extends DataSource {
  readonly key: string;
}

/** Resolves to undefined if an optional key is missing. */
async function readValueFrom(
  context: PodContext,
  valueFrom: ValueSource,
): Promise<string | undefined> {
  const source = valueFrom.secretKeyRef ?? valueFrom.configMapKeyRef;
  if (source === undefined) return readDownward(context, valueFrom);
  const kind = valueFrom.secretKeyRef ? 'Secret' : 'ConfigMap';
  const data = await readRequired(context, kind, source, [source.key]);
  return data.get(source.key)?.toString();
}

export interface Variables {
  /** The variables that the manifest gives the command. */
  readonly env: Readonly<Record<string, string>>;
  /** Replaces each `$(NAME)` in an argument or a `subPathExpr`. */
  readonly expand: (text: string) => string;
}

/**
 * Resolves `envFrom` and `env`. A manifest cannot set a "reserved" variable, such as PATH, KUBECONFIG
 * or KUBERNETES_SERVICE_HOST, because those choose the code that runs and the cluster that it reaches.
 * @param serviceVariables The variables that a kubelet adds, which `$(NAME)` can refer to.
 */
export async function resolveVariables(
  context: PodContext,
  serviceVariables: ReadonlyMap<string, string> = new Map(),
): Promise<Variables> {
  const { envFrom = [], env = [] } = context.container;
  const values = new Map<string, string>();
  // This gives the value of `$(NAME)`. The manifest's value wins over the kubelet's, except for a
  // reserved name, so that `$(KUBERNETES_SERVICE_HOST)` cannot lead to another API server.
  const lookUp = (name: string): string | undefined => {
    const fromManifest = values.get(name);
    const fromKubelet = serviceVariables.get(name);
    return isReservedVariable(name) ? (fromKubelet ?? fromManifest) : (fromManifest ?? fromKubelet);
  };
  for (const { prefix = '', configMapRef, secretRef } of envFrom) {
    const kind = secretRef ? 'Secret' : 'ConfigMap';
    const data = await readRequired(context, kind, secretRef ?? configMapRef ?? {});
    for (const [key, value] of data) values.set(prefix + key, value.toString());
  }
  for (const { name, value = '', valueFrom } of env) {
    const resolved =
      valueFrom === undefined ? expand(value, lookUp) : await readValueFrom(context, valueFrom);
    if (resolved !== undefined) values.set(name, resolved);
  }
  const allowed = [...values].filter(([name]) => !isReservedVariable(name));
  return {
    // `lookUp` does not see this HOSTNAME, because in a real Pod the container runtime sets it only
    // after the kubelet has expanded the references.
    env: { HOSTNAME: context.pod.metadata.name, ...Object.fromEntries(allowed) },
    expand: (text) => expand(text, lookUp),
  };
}

/**
 * Matches shells, interpreters and wrappers. In `python3 main.py`, the controller is not the
 * program but a later word, which the user's command replaces too.
 */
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
  const overridden = userCommand.flatMap((word) => flagNameOf(word) ?? []);
  return withoutFlags(wordsAfterControllerName(command, args), [...clusterFlags, ...overridden]);
}

/**
 * Returns the container's long flags that neither `containerArguments` nor the user passes. An
 * example is `--debug` in `command: [python3, main.py, --debug]`, or in a shell script. Such a flag
 * is not passed on, because it could belong to the interpreter instead of the controller.
 */
export function findOmittedFlags(
  container: Pick<Container, 'command' | 'args'>,
  userCommand: readonly string[],
): string[] {
  const { command = [], args = [] } = container;
  // Only a launcher's words are ever left out.
  if (!launcher.test(posix.basename(command[0] ?? ''))) return [];
  const splitScripts = (words: readonly string[]): string[] => words.join(' ').split(/[\s;'"]+/);
  const passedWords = splitScripts([...userCommand, ...containerArguments(container, userCommand)]);
  const handled = [...clusterFlags, ...passedWords.map(flagNameOf)];
  const longFlags = splitScripts([...command, ...args]).filter((word) => word.startsWith('--'));
  const names = new Set(longFlags.flatMap((word) => flagNameOf(word) ?? []));
  return [...names].filter((name) => !handled.includes(name)).map((name) => `--${name}`);
}

/**
 * Removes the words that name the controller. Each of these containers gives `--debug`:
 *
 *   command               args
 *   (none)                --debug
 *   /manager --debug      (none)
 *   python3 -m operator   --debug
 *   python3               main.py --debug
 */
function wordsAfterControllerName(command: readonly string[], args: readonly string[]): string[] {
  const [program, ...rest] = command;
  if (program === undefined) return [...args];
  if (!launcher.test(posix.basename(program))) return [...rest, ...args];
  // In `sh -c SCRIPT`, the arguments are somewhere in the script, and are not extracted.
  if (isShellScript([...command, ...args])) return [];
  // In `python3 -m operator`, the rest of `command` names the controller.
  if (rest.length > 0) return [...args];
  // If the launcher is all of `command`, the words before the first flag name the controller.
  const firstFlag = args.findIndex((word) => word.startsWith('--'));
  return firstFlag === -1 ? [] : args.slice(firstFlag);
}

/** These would override the kubeconfig, and could lead to a real cluster. */
const clusterFlags = ['kubeconfig', 'master'];

/** Returns `v` for `-v`, `--v` and `--v=2`. Go accepts a flag with one dash or two. */
const flagNameOf = (word: string): string | undefined => /^--?([a-z][^=]*)/i.exec(word)?.[1];

/** Removes the named flags with their values, in both forms: `--master=URL` and `--master URL`. */
export function withoutFlags(words: readonly string[], names: readonly string[]): string[] {
  const isRemovedFlag = (word: string): boolean => names.includes(flagNameOf(word) ?? '');
  return words.filter((word, index) => {
    if (isRemovedFlag(word)) return false;
    // In `--master URL`, the value is a word of its own, which goes with its flag.
    const previous = words[index - 1] ?? '';
    const followsFlagWithoutValue = isRemovedFlag(previous) && !previous.includes('=');
    const isRemovedValue = followsFlagWithoutValue && !word.startsWith('-');
    return !isRemovedValue;
  });
}
