// frontdesk logs.
import { getObject, getObjects, getString } from '../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { labelSelectorFrom } from '../../apiserver/apimachinery/selectors/label-selector.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { checkName, resourcePath, RestMapper } from '../../client/rest-mapper.ts';
import { splitResourceAndName } from '../../client/rest-mapper.ts';
import { switchFlag, textFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { durationIn, integerIn } from '../../cluster/flags/parser/value-parsers.ts';
import { UsageError, type FlagValues } from '../../runtime/options/flag-parser.ts';
import { clientFlags, parseKubectlArguments } from '../client/flags.ts';
import { connect, reportError, type ClientHost } from '../client/host.ts';
import { noteMissingControllers } from '../client/missing-controllers.ts';
import { withMissingNamespace } from '../client/missing-namespace.ts';
import { creationTimeOf, readList } from '../client/objects.ts';
import { namespacedFlags } from '../client/write-flags.ts';
import { readObject } from '../client/writer.ts';

export const logsFlags = {
  ...namespacedFlags,
  selector: clientFlags.selector,
  container: { ...textFlag('NAME', 'Container whose log to print.'), shorthand: 'c' },
  'all-containers': switchFlag('Print the logs of all containers of each Pod.'),
  follow: { ...switchFlag('Keep printing new lines.'), shorthand: 'f' },
  previous: { ...switchFlag("Print the log of the container's previous run."), shorthand: 'p' },
  tail: {
    ...textFlag('COUNT', 'Number of recent lines, or -1 for all. Defaults to all, or 10 with -l.'),
    parse: integerIn(-1, Number.MAX_SAFE_INTEGER),
  },
  since: {
    ...textFlag('DURATION', 'Print only the lines of this recent period, such as 5m.'),
    parse: durationIn(0, Infinity),
  },
  'since-time': textFlag('TIME', 'Print only the lines after this RFC 3339 time.'),
  timestamps: switchFlag('Start each line with its time.'),
  prefix: switchFlag('Start each line with its Pod and container.'),
};

type Flags = FlagValues<typeof logsFlags>;

interface LogsContext {
  readonly client: ApiClient;
  readonly host: ClientHost;
  readonly flags: Flags;
  readonly namespace: string;
}

export async function logs(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseKubectlArguments(logsFlags, 'logs', argv);
  const [subject, container = flags.container, extra] = positionals;
  if (extra !== undefined || (subject === undefined) === (flags.selector === undefined))
    throw new UsageError('specify either POD or TYPE/NAME, or a selector with -l');
  if (positionals.length > 1 && flags.container !== undefined)
    throw new UsageError('only one of -c or an inline [CONTAINER] arg is allowed');
  if (container !== undefined && flags['all-containers'] === true)
    throw new UsageError('--all-containers should not be specified with a container name');
  const client = await connect(host, flags);
  try {
    const namespace = flags.namespace ?? client.namespace;
    checkName(namespace, 'namespace');
    const context = { client, host, flags: { ...flags, container }, namespace };
    const pods =
      subject === undefined
        ? await selectPods(context, flags.selector ?? '')
        : [await findPod(context, subject)];
    if (pods.length === 0) host.stderr(`No resources found in ${namespace} namespace.\n`);
    return await printLogs(context, pods);
  } finally {
    client.close();
  }
}

const podsPath = (namespace: string): string =>
  `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods`;

const selectPods = async ({ client, namespace }: LogsContext, labelSelector: string) =>
  (await readList(client, podsPath(namespace), { labelSelector })).items;

/** For a workload or a Service, chooses one of its Pods: a ready one, and then the oldest. */
async function findPod(context: LogsContext, subject: string): Promise<KubeObject> {
  const { client, host, namespace } = context;
  const [type, name] = subject.includes('/') ? splitResourceAndName(subject) : ['pods', subject];
  const resource = await new RestMapper(client).resolveName(type);
  const object = await readObject(client, resourcePath(resource, namespace, name)).catch(
    async (error: unknown) => {
      throw await withMissingNamespace(error, client, resource.namespaced ? namespace : undefined);
    },
  );
  if (object.kind === 'Pod') return object;
  const selector = getObject(object, 'spec', 'selector');
  // The kinds of the core group have a plain map as their selector.
  const { text } = labelSelectorFrom(
    object.apiVersion === 'v1' ? { matchLabels: selector } : selector,
  );
  if (text === '')
    throw new Error(`cannot get the logs from a ${object.kind} that selects no Pods`);
  const pods = (await selectPods(context, text)).toSorted(
    (one, other) => rankOf(other) - rankOf(one) || creationTimeOf(one) - creationTimeOf(other),
  );
  const [pod] = pods;
  if (pod === undefined) {
    noteMissingControllers(host, object);
    throw new Error(`${subject} has no Pods`);
  }
  if (pods.length > 1) host.stderr(`Found ${pods.length} pods, using pod/${pod.metadata.name}\n`);
  return pod;
}

/** A Pod with a higher rank is more likely to have a current log. */
function rankOf(pod: KubeObject): number {
  const isReady = getObjects(pod, 'status', 'conditions').some(
    ({ type, status }) => type === 'Ready' && status === 'True',
  );
  if (isReady && pod.metadata.deletionTimestamp === undefined) return 2;
  return getString(pod, 'status', 'phase') === 'Pending' ? 0 : 1;
}

/** Resolves to the exit code. A log that fails does not stop the others. */
async function printLogs(context: LogsContext, pods: readonly KubeObject[]): Promise<number> {
  const { host, flags } = context;
  const sources = pods.flatMap((pod) =>
    chooseContainers(context, pod).map((container) => ({ pod, container })),
  );
  let exitCode = 0;
  const print = (source: (typeof sources)[number]): Promise<void> =>
    printLog(context, source.pod, source.container).catch((error: unknown) => {
      reportError(host, error);
      exitCode = 1;
    });
  if (flags.follow === true) await Promise.all(sources.map(print));
  else for (const source of sources) await print(source);
  return exitCode;
}

function chooseContainers({ host, flags }: LogsContext, pod: KubeObject): string[] {
  const namesIn = (field: string): string[] =>
    getObjects(pod, 'spec', field).map((container) => getString(container, 'name'));
  const all = ['initContainers', 'containers', 'ephemeralContainers'].flatMap(namesIn);
  if (flags['all-containers'] === true) return all;
  if (flags.container !== undefined) return [flags.container];
  const preferred = pod.metadata.annotations?.['kubectl.kubernetes.io/default-container'];
  if (preferred !== undefined && all.includes(preferred)) return [preferred];
  const [first = ''] = namesIn('containers');
  const listed = [...namesIn('containers'), ...namesIn('initContainers').map((n) => `${n} (init)`)];
  if (all.length > 1) host.stderr(`Defaulted container "${first}" out of: ${listed.join(', ')}\n`);
  return [first];
}

async function printLog(context: LogsContext, pod: KubeObject, container: string): Promise<void> {
  const { client, host, flags, namespace } = context;
  const name = pod.metadata.name ?? '';
  noteMissingControllers(host, pod);
  const path = `${podsPath(namespace)}/${name}/log?${logQuery(container, flags)}`;
  const prefix = flags.prefix === true ? `[pod/${name}/${container}] ` : '';
  // Only whole lines are printed, so that concurrent logs do not mix within a line.
  let partialLine = '';
  for await (const text of client.stream({ path, accept: 'application/json, */*' })) {
    const lines = (partialLine + text).split('\n');
    partialLine = lines.pop() ?? '';
    host.stdout(lines.map((line) => `${prefix}${line}\n`).join(''));
  }
  if (partialLine !== '') host.stdout(prefix + partialLine);
}

function logQuery(container: string, flags: Flags): string {
  const query = new URLSearchParams({ container });
  for (const name of ['follow', 'previous', 'timestamps'] as const)
    if (flags[name] === true) query.set(name, 'true');
  const { tail = flags.selector === undefined ? -1 : 10, since: sinceMs = 0 } = flags;
  if (tail >= 0) query.set('tailLines', String(tail));
  if (sinceMs > 0) query.set('sinceSeconds', String(Math.ceil(sinceMs / 1000)));
  if (flags['since-time'] !== undefined) query.set('sinceTime', flags['since-time']);
  return query.toString();
}
