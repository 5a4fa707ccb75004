// With --as-pod, the user's command runs in place of a container of the controller's Deployment.
// This file decides from the manifests, before any cluster exists, which Deployment and container
// that is, and which ServiceAccount and webhook ports belong to it. For a kubebuilder project, it
// is the container `manager`.
import { statSync } from 'node:fs';
import { basename } from 'node:path';
import { getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { Objects } from '../../../apiserver/kinds/objects.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { OptionError } from '../model/errors.ts';
import type { SweepNote } from '../model/remark-types.ts';
import { clientConfigsOf } from '../model/webhooks.ts';
import { findCertificateLimits } from './certificates.ts';
import { findInitHints, findLimits } from './limits.ts';
import { isFromApi, type Container, type PodSpec } from './pod-spec.ts';
import type { Sandbox } from './sandbox.ts';

export interface PodPlan {
  readonly namespace: string;
  readonly deployment: string;
  readonly container: string;
  readonly serviceAccount: string;
  /** The container's port behind each webhook Service that selects the Pod, by `NAMESPACE/NAME`. */
  readonly webhookPorts: Readonly<Record<string, number>>;
  /** Whether this machine can run the command in a sandbox with the container's mounts. */
  readonly sandbox: Sandbox;
  /** The directories of `--fill-volume`, by the name of their volume. */
  readonly volumeContents: Readonly<Record<string, string>>;
  /** Advice for a controller that does not start. */
  readonly hints: readonly string[];
  /** How the command's run differs from the container's, as in `the preStop hook does not run`. */
  readonly notes: readonly SweepNote[];
}

export interface PodOptions {
  /** Whether this machine can run the command in a sandbox with the container's mounts. */
  readonly sandbox: Sandbox;
  readonly command: readonly string[];
  /** The values of `--fill-volume`, each as `VOLUME=DIRECTORY`. */
  readonly fillVolume?: readonly string[] | undefined;
}

/**
 * @param selection The value of --as-pod: `DEPLOYMENT`, `NAMESPACE/DEPLOYMENT`, or `true` if the
 * flag has no value, which selects the only Deployment.
 * @param objects The set-up manifests, each with its namespace.
 * @throws UsageError unless the selection leads to one Deployment, and each volume can be filled.
 */
export function planPod(
  selection: string | true,
  objects: readonly KubeObject[],
  { sandbox, command, fillVolume = [] }: PodOptions,
): PodPlan {
  const deployment = selectDeployment(selection, objects);
  const { namespace = '', name = '' } = deployment.metadata;
  if (getObjects(deployment, 'spec', 'template', 'spec', 'containers').length === 0)
    throw new OptionError('asPod', `Deployment ${namespace}/${name} has no containers`);
  // Safe because only optional fields are read, and the server validates the object before a run.
  const { template } = (deployment as unknown as Objects['Deployment']).spec;
  const spec = template.spec as PodSpec;
  const defaultContainer =
    template.metadata?.annotations?.['kubectl.kubernetes.io/default-container'];
  const programName = basename(command[0] ?? '');
  const container = selectContainer(spec, [defaultContainer, 'manager', programName]);
  const deploymentRef = { apiVersion: 'apps/v1', kind: 'Deployment', namespace, name };
  const volumeContents = Object.fromEntries(
    fillVolume.map((value) => parseFillVolume(value, spec, container)),
  );
  const replacedContainer = { spec, container, filledVolumes: Object.keys(volumeContents) };
  const differencesFromPod = [
    ...findLimits(replacedContainer, sandbox, command),
    ...findCertificateLimits(objects),
  ];
  return {
    namespace,
    deployment: name,
    container: container.name,
    serviceAccount: spec.serviceAccountName || spec.serviceAccount || 'default',
    webhookPorts: findWebhookPorts(objects, namespace, template.metadata?.labels ?? {}, container),
    sandbox,
    volumeContents,
    hints: findInitHints(replacedContainer),
    notes: differencesFromPod.map((message) => ({
      assumption: 'not-as-in-pod',
      object: deploymentRef,
      message,
    })),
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
  // The manifests may define the same Deployment twice.
  const isUnambiguous = new Set(matches.map(pathOf)).size === 1;
  if (matches[0] !== undefined && isUnambiguous) return matches[0];
  const problem = matches.length === 0 ? `no Deployment ${selection}` : 'several Deployments';
  const choices = all.map((it) => `--as-pod=${pathOf(it)}`).join(' or ');
  throw new OptionError('asPod', `the manifests have ${problem}; use ${choices}`);
}

/**
 * Returns the container with the earliest of `names`, or else the first that is not
 * kube-rbac-proxy, which older kubebuilder projects put before the controller.
 */
function selectContainer(
  { containers }: PodSpec,
  names: readonly (string | undefined)[],
): Container {
  const preferred = names.flatMap((name) => containers.filter((it) => it.name === name));
  const others = containers.filter(({ name }) => name !== 'kube-rbac-proxy');
  // Safe because the caller has checked that there is a container.
  return [...preferred, ...others, ...containers][0] as Container;
}

/**
 * Follows each webhook through its Service's port to the container's. Services that do not select
 * the Pod's `labels` are left out. An example of a result is `{ 'system/webhook-service': 9443 }`.
 */
function findWebhookPorts(
  objects: readonly KubeObject[],
  namespace: string,
  labels: Readonly<Record<string, string | undefined>>,
  container: Container,
): Record<string, number> {
  const ports: Record<string, number> = {};
  for (const config of objects.flatMap(clientConfigsOf)) {
    if (getString(config, 'service', 'namespace') !== namespace) continue;
    const name = getString(config, 'service', 'name');
    const service = findServiceSpec(objects, namespace, name);
    const selector = Object.entries(service?.selector ?? {});
    const selectsPod =
      selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
    if (service === undefined || !selectsPod) continue;
    // Safe because `clientConfigsOf` returns only configurations with a Service.
    const { port = 443 } = config['service'] as { port?: number };
    const containerPort = resolveTargetPort(service, port, container);
    if (containerPort !== undefined) ports[`${namespace}/${name}`] = containerPort;
  }
  return ports;
}

type ServiceSpec = Objects['Service']['spec'];

function findServiceSpec(
  objects: readonly KubeObject[],
  namespace: string,
  name: string,
): ServiceSpec | undefined {
  const service = objects
    .filter(({ apiVersion, kind }) => apiVersion === 'v1' && kind === 'Service')
    .find(({ metadata }) => metadata.namespace === namespace && metadata.name === name);
  // Safe because only optional fields are read.
  return (service as Partial<Objects['Service']> | undefined)?.spec;
}

/** A `targetPort` is a number or the name of a container's port, and defaults to the Service's port. */
function resolveTargetPort(
  service: ServiceSpec,
  port: number,
  container: Container,
): number | undefined {
  const servicePort = service.ports?.find((it) => it.port === port);
  const target = servicePort?.targetPort ?? servicePort?.port;
  if (typeof target !== 'string') return target;
  return container.ports?.find(({ name }) => name === target)?.containerPort;
}

/**
 * Splits `VOLUME=DIRECTORY`. The container must mount the volume, and its files must not come from
 * the API, as those of a Secret do.
 */
function parseFillVolume(value: string, spec: PodSpec, container: Container): [string, string] {
  const [, name = '', directory = ''] = /^([^=]+)=(.+)$/s.exec(value) ?? [];
  const isMounted = (volume: string): boolean =>
    container.volumeMounts?.some((mount) => mount.name === volume) === true;
  const choices = (spec.volumes ?? [])
    .filter((volume) => !isFromApi(volume) && isMounted(volume.name))
    .map((volume) => volume.name);
  if (choices.length === 0)
    throw new OptionError(
      'fillVolume',
      `container ${container.name} has no volume that starts empty`,
    );
  if (!choices.includes(name)) {
    const expected = choices.map((choice) => `${choice}=DIRECTORY`).join(' or ');
    throw new OptionError('fillVolume', `expected ${expected}, not ${JSON.stringify(value)}`);
  }
  if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new OptionError('fillVolume', `${directory} is not a directory`);
  return [name, directory];
}
