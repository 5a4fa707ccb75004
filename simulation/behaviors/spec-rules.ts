// The failures that follow from the Pod spec alone, whatever the image contains, with the messages
// of a kubelet that uses containerd. lifecycle.ts has those of probes and hooks.
import { posix } from 'node:path';
import { parseQuantity, quantityValue } from '../../apiserver/apimachinery/quantity.ts';
import type { ClusterView } from '../../controllers/framework/reconcile/object-cache.ts';
import type { Node, Pod } from '../../apiserver/kinds/objects.ts';
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { expand, type Environment } from './environment.ts';
import { findImageError } from './image-reference.ts';
import type { Container } from './container-plan.ts';

export interface PodProblem {
  readonly reason: string;
  readonly message: string;
}

export const formatPod = ({ metadata: { name, namespace = '', uid } }: Pod): string =>
  `${name}_${namespace}(${uid})`;

/** Returns why the kubelet rejects the Pod. */
export function checkAdmission({ spec }: Pod, node: Node | undefined): PodProblem | undefined {
  const os = node?.metadata.labels?.['kubernetes.io/os'] ?? 'linux';
  if (spec.os === undefined || spec.os.name === os) return undefined;
  const message = "Failed to admit pod as the OS field doesn't match node OS";
  return { reason: 'PodOSNotSupported', message };
}

const maxHostnameLength = 64;

/** Returns why the Pod never gets a sandbox. */
export function checkSandbox(pod: Pod): PodProblem | undefined {
  const { metadata, spec } = pod;
  for (const volume of mountedVolumes(pod)) {
    const items = (volume.projected?.sources ?? [volume]).flatMap(
      ({ downwardAPI }) => downwardAPI?.items ?? [],
    );
    const problem = findUnknownContainer(pod, items);
    if (problem !== undefined)
      return { reason: 'FailedMount', message: mountFailure(volume.name, problem) };
  }
  const { hostname = metadata.name.slice(0, 63), subdomain, setHostnameAsFQDN, hostNetwork } = spec;
  if (setHostnameAsFQDN !== true || subdomain === undefined || hostNetwork === true)
    return undefined;
  const fqdn = `${hostname}.${subdomain}.${metadata.namespace ?? ''}.svc.cluster.local`;
  if (fqdn.length <= maxHostnameLength) return undefined;
  const message =
    'Failed to create pod sandbox: failed to construct FQDN from pod hostname and cluster domain, ' +
    `FQDN ${fqdn} is too long (${maxHostnameLength} characters is the max, ${fqdn.length} characters requested)`;
  return { reason: 'FailedCreatePodSandBox', message };
}

export const mountFailure = (volume: string, problem: string): string =>
  `MountVolume.SetUp failed for volume "${volume}" : ${problem}`;

/** A kubelet ignores the volumes that no container uses. */
export function mountedVolumes({ spec }: Pod): NonNullable<Pod['spec']['volumes']> {
  const { initContainers = [], containers, ephemeralContainers = [], volumes = [] } = spec;
  const mounts = [...initContainers, ...containers, ...ephemeralContainers].flatMap(
    ({ volumeMounts = [], volumeDevices = [] }) => [...volumeMounts, ...volumeDevices],
  );
  return volumes.filter((volume) => mounts.some(({ name }) => name === volume.name));
}

interface ResourceFieldUser {
  readonly resourceFieldRef?: { readonly containerName?: string | undefined } | undefined;
}

function findUnknownContainer({ spec }: Pod, users: readonly (ResourceFieldUser | undefined)[]) {
  const containers = [...(spec.initContainers ?? []), ...spec.containers];
  const unknown = users
    .map((user) => user?.resourceFieldRef?.containerName ?? '')
    .find((wanted) => wanted !== '' && !containers.some(({ name }) => name === wanted));
  return unknown && `container ${unknown} not found`;
}

/** Returns the message of `InvalidImageName`. */
export function checkImage({ image = '' }: Container): string | undefined {
  const error = findImageError(image);
  if (error === undefined) return undefined;
  const quoted = JSON.stringify(image);
  return `Failed to apply default image tag ${quoted}: couldn't parse image name ${quoted}: ${error}`;
}

/** Returns the message of `CreateContainerConfigError`. */
export function checkConfig(
  pod: Pod,
  container: Container,
  environment: Environment,
): string | undefined {
  const { name, env = [], volumeMounts = [], securityContext } = container;
  const sources = env.map(({ valueFrom }) => valueFrom);
  const problem = findUnknownContainer(pod, sources);
  if (problem !== undefined) return problem;
  for (const { subPathExpr = '' } of volumeMounts) {
    const unset = new Set<string>();
    const path = expand(subPathExpr, (variable) => {
      if ((environment(variable) ?? '') === '') unset.add(variable);
      return environment(variable);
    });
    if (unset.size > 0) return `missing value for ${[...unset].sort().join(', ')}`;
    if (path.startsWith('/')) return `error SubPath \`${path}\` must not be an absolute path`;
    if (path.split('/').includes('..'))
      return `unable to provision SubPath \`${path}\`: must not contain '..'`;
  }
  const { runAsNonRoot, runAsUser } = { ...pod.spec.securityContext, ...securityContext };
  if (runAsNonRoot !== true || runAsUser !== 0) return undefined;
  return `container's runAsUser breaks non-root policy (pod: "${formatPod(pod)}", container: ${name})`;
}

/** The runtime needs a few MiB to start a process. The exact amount depends on its version. */
const minMemoryBytes = 2 ** 20;
/** A path may contain spaces, but not directly after a bare name, nor before an option. */
const impossibleProgram = /^$|^[^/\\\s$]+\s|\s-\S|\n/;
const processFailure = 'unable to start container process';

/** Returns runc's error if the command is empty or was not split into words. */
export function checkCommand([program]: readonly string[] = []): string | undefined {
  if (program === undefined || !impossibleProgram.test(program)) return undefined;
  const cause = program.includes('/')
    ? `stat ${program}: no such file or directory`
    : 'executable file not found in $PATH';
  return `${processFailure}: exec: ${JSON.stringify(program)}: ${cause}`;
}

/** Returns the message of `StartError`. Without `pod`, only the container's own fields count. */
export function checkStart(
  container: Container,
  pod?: Pod,
  cluster?: ClusterView,
): string | undefined {
  const cause =
    checkWorkingDir(container) ??
    checkMemory(container, pod) ??
    (pod && checkMounts(pod, container, cluster)) ??
    checkCommand(container.command);
  if (cause === undefined) return undefined;
  return `failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: ${cause}: unknown`;
}

/** Windows paths pass, because a simulated Node may stand for a Windows one. */
const checkWorkingDir = ({ workingDir = '' }: Container): string | undefined =>
  /^$|^[/\\]|^\w:/.test(workingDir) ? undefined : 'Cwd must be an absolute path';

function checkMemory(container: Container, pod?: Pod): string | undefined {
  const isTooLow = [container, pod?.spec].some((owner) => {
    const limit = parseQuantity(getString(owner, 'resources', 'limits', 'memory') || '0');
    return limit !== undefined && limit.nano > 0n && quantityValue(limit) < minMemoryBytes;
  });
  if (!isTooLow) return undefined;
  return `${processFailure}: container init was OOM-killed (memory limit too low?)`;
}

/**
 * Volumes whose files come from the API are read-only. The kubelet prepares a directory in them for
 * each nested mount, so they can be neither the root nor the parent of a mounted file.
 */
function checkMounts(pod: Pod, container: Container, cluster?: ClusterView): string | undefined {
  const mounts = (container.volumeMounts ?? []).map(({ name, mountPath, subPath = '' }) => {
    const { configMap, secret, projected, downwardAPI } =
      pod.spec.volumes?.find((volume) => volume.name === name) ?? {};
    const isFromApi = (configMap ?? secret ?? projected ?? downwardAPI) !== undefined;
    const source = configMap
      ? cluster?.get('ConfigMap', pod.metadata.namespace, configMap.name ?? '')
      : secret && cluster?.get('Secret', pod.metadata.namespace, secret.secretName ?? '');
    const files = (configMap ?? secret)?.items?.map(({ path }) => path);
    const isFile = (files ?? Object.keys(source?.data ?? {})).includes(subPath);
    const path = posix.join('/', mountPath, '/');
    return { name, path, isFile, isReadOnly: isFromApi && subPath === '' };
  });
  const podDir = `/var/lib/kubelet/pods/${pod.metadata.uid}`;
  const failure = (source: string, target: string, cause: string): string =>
    `${processFailure}: error during container init: error mounting "${source}" to rootfs at "${target}": ${cause}`;
  for (const [index, { name, path, isFile, isReadOnly }] of mounts.entries()) {
    if (isReadOnly && path === '/') {
      const rootfs = `/run/containerd/io.containerd.runtime.v2.task/k8s.io/${container.name}/rootfs`;
      return failure(
        `${podDir}/etc-hosts`,
        '/etc/hosts',
        `mkdir ${rootfs}/etc: read-only file system`,
      );
    }
    const [parent] = mounts
      .filter((other) => isFile && other.path !== path && path.startsWith(other.path))
      .sort((a, b) => b.path.length - a.path.length);
    if (parent?.isReadOnly !== true) continue;
    const source = `${podDir}/volume-subpaths/${name}/${container.name}/${index}`;
    const target = path.slice(0, -1);
    const cause = `mount ${source}:${target} (via /proc/self/fd/6), flags: 0x5001: not a directory`;
    return failure(source, target, cause);
  }
  return undefined;
}
