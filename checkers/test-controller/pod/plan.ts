// Decides from the manifests which container the command stands in for, and what it can be given.
import { basename } from 'node:path';
import { getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Objects, Pod } from '../../../apiserver/kinds/objects.js';
import { UsageError } from '../../../runtime/flag-parser.js';
import { OptionError } from '../options.js';
import type { Note } from '../../report.js';
import { clientConfigsOf } from '../webhooks.js';
import { findMountObstacle, type Sandbox } from './sandbox.js';

type PodSpec = Pod['spec'];
export type Container = PodSpec['containers'][number];

export interface PodPlan {
  readonly namespace: string;
  readonly deployment: string;
  readonly container: string;
  readonly serviceAccount: string;
  /** The container's port behind each webhook Service that selects the Pod, by `NAMESPACE/NAME`. */
  readonly webhookPorts: Readonly<Record<string, number>>;
  readonly sandbox: Sandbox;
  /** What the command does not get, although the container would. */
  readonly notes: readonly Note[];
}

/** These variables choose the code that runs or the cluster that it reaches, or name host paths. */
export const isReservedVariable = (name: string): boolean =>
  /^(?:PATH|HOME|TMPDIR|KUBECONFIG|KUBECACHEDIR|HELM_KUBE.*|NO_PROXY|no_proxy|KUBERNETES_(?:MASTER|SERVICE_(?:HOST|PORT))|(?:DY)?LD_.*|NODE_(?:OPTIONS|PATH)|BASH_ENV|PYTHON(?:PATH|HOME)|(?:JAVA_TOOL|JDK_JAVA)_OPTIONS|RUBYOPT|GO(?:FLAGS|ROOT|PATH|CACHE))$/.test(
    name,
  );

/**
 * @param selection `true`, `DEPLOYMENT` or `NAMESPACE/DEPLOYMENT`.
 * @param objects The set-up manifests, each with its namespace.
 * @throws UsageError unless the selection leads to one Deployment.
 */
export function planPod(
  selection: string | true,
  objects: readonly KubeObject[],
  { sandbox, command }: { readonly sandbox: Sandbox; readonly command: readonly string[] },
): PodPlan {
  const deployment = selectDeployment(selection, objects);
  const { namespace = '', name = '' } = deployment.metadata;
  if (getObjects(deployment, 'spec', 'template', 'spec', 'containers').length === 0)
    throw new OptionError('asPod', `Deployment ${namespace}/${name} has no containers`);
  // Safe because only optional fields are read, and the server validates the object before a run.
  const { template } = (deployment as unknown as Objects['Deployment']).spec;
  const spec = template.spec as PodSpec;
  const preferred = template.metadata?.annotations?.['kubectl.kubernetes.io/default-container'];
  const container = selectContainer(spec, [preferred, 'manager', basename(command[0] ?? '')]);
  const object = { apiVersion: 'apps/v1', kind: 'Deployment', namespace, name };
  const limits = findLimits(spec, container, sandbox, command);
  return {
    namespace,
    deployment: name,
    container: container.name,
    serviceAccount: spec.serviceAccountName || spec.serviceAccount || 'default',
    webhookPorts: findWebhookPorts(objects, namespace, template.metadata?.labels ?? {}, container),
    sandbox,
    notes: limits.map((message) => ({ assumption: 'not-as-in-pod', object, message })),
  };
}

function selectDeployment(selection: string | true, objects: readonly KubeObject[]): KubeObject {
  const pathOf = ({ metadata }: KubeObject): string =>
    `${metadata.namespace ?? ''}/${metadata.name ?? ''}`;
  const all = objects.filter((it) => it.kind === 'Deployment' && it.apiVersion === 'apps/v1');
  if (all.length === 0)
    throw new UsageError(
      "--as-pod: the manifests have no Deployment; name the controller's own manifests, as in -k config/default",
    );
  const matches = all.filter(
    (it) => selection === true || selection === pathOf(it) || selection === it.metadata.name,
  );
  if (matches[0] !== undefined && new Set(matches.map(pathOf)).size === 1) return matches[0];
  const problem = matches.length === 0 ? `no Deployment ${selection}` : 'several Deployments';
  const choices = all.map((it) => `--as-pod=${pathOf(it)}`).join(' or ');
  throw new OptionError('asPod', `the manifests have ${problem}; use ${choices}`);
}

/** Older kubebuilder projects put kube-rbac-proxy before the controller. */
function selectContainer(
  { containers }: PodSpec,
  names: readonly (string | undefined)[],
): Container {
  const preferred = names.flatMap((name) => containers.filter((it) => it.name === name));
  const others = containers.filter(({ name }) => name !== 'kube-rbac-proxy');
  // Safe because the caller has checked that there is a container.
  return [...preferred, ...others, ...containers][0] as Container;
}

function findWebhookPorts(
  objects: readonly KubeObject[],
  namespace: string,
  labels: Readonly<Record<string, string | undefined>>,
  container: Container,
): Record<string, number> {
  const portBehind = (config: JsonObject): [string, number][] => {
    const name = getString(config, 'service', 'name');
    if (getString(config, 'service', 'namespace') !== namespace) return [];
    // Safe because only optional fields are read.
    const service = objects.find(
      ({ apiVersion, kind, metadata }) =>
        apiVersion === 'v1' &&
        kind === 'Service' &&
        metadata.namespace === namespace &&
        metadata.name === name,
    ) as Partial<Objects['Service']> | undefined;
    const selector = Object.entries(service?.spec?.selector ?? {});
    if (selector.length === 0 || selector.some(([key, value]) => labels[key] !== value)) return [];
    const { port = 443 } = config['service'] as { port?: number };
    const exposed = service?.spec?.ports?.find((it) => it.port === port);
    const target = exposed?.targetPort ?? exposed?.port;
    const named = container.ports?.find((it) => it.name === target)?.containerPort;
    const number = typeof target === 'string' ? named : target;
    return number === undefined ? [] : [[`${namespace}/${name}`, number]];
  };
  return Object.fromEntries(objects.flatMap(clientConfigsOf).flatMap(portBehind));
}

/** The kinds of volume whose contents the command gets. */
const providedVolumes = ['secret', 'configMap', 'projected', 'downwardAPI', 'emptyDir'];

function findLimits(
  { containers, initContainers = [], volumes = [] }: PodSpec,
  container: Container,
  sandbox: Sandbox,
  command: readonly string[],
): string[] {
  const limits = [...initContainers, ...containers]
    .filter((other) => other !== container)
    .map(
      ({ name }) => `container ${name} does not run; the command stands in for ${container.name}`,
    );
  for (const { name } of container.env ?? [])
    if (isReservedVariable(name))
      limits.push(`the variable ${name} is never taken from a manifest`);
  if (/sh$/.test(command[0] ?? '') && command[1] === '-c' && !command[2]?.includes('$@'))
    limits.push(`the script does not get the container's arguments; use sh -c '... "$@"' sh`);
  if (!sandbox.isAvailable)
    return [
      `${sandbox.reason}, so the command has no ServiceAccount token, mounts or private network; it gets a kubeconfig, and no flag for leader election`,
      ...limits,
    ];
  for (const { name, mountPath } of container.volumeMounts ?? []) {
    const obstacle = findMountObstacle(mountPath, command);
    const sources = Object.keys(volumes.find((it) => it.name === name) ?? {});
    const source = sources.find((key) => key !== 'name' && !providedVolumes.includes(key));
    if (obstacle !== undefined) limits.push(`${mountPath} is not mounted, because ${obstacle}`);
    else if (source !== undefined)
      limits.push(`${mountPath} is an empty directory, and not a ${source} volume`);
  }
  return limits;
}
