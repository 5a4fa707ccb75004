// Finds mistakes within a Pod spec. They also matter in a template that has no Pods yet.
import { posix } from 'node:path';
import { safeSysctls } from '../../../apiserver/admission/plugins/pod-security/baseline.js';
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.js';
import { isPodFinished, type Node, type Pod } from '../../../apiserver/kinds/objects.js';
import {
  getBool,
  getInt,
  getObject,
  getObjects,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.js';
import { environmentOf } from '../../../simulation/behaviors/environment.js';
import type { Container } from '../../../simulation/behaviors/container-plan.js';
import { containersOf } from '../../../simulation/behaviors/plan.js';
import {
  checkCommand,
  checkConfig,
  checkImage,
  checkSandbox,
  checkStart,
} from '../../../simulation/behaviors/spec-rules.js';
import { isSingleAttach } from '../../../simulation/kubelet/attachment.js';
import { allocatableOf, desiredRequestsOf } from '../../../simulation/resources.js';
import type { TryProblem } from '../problem.js';
import { dataKeysOf } from './references.js';
import { certificateKeys } from './run-time.js';
import { labelOf, type Subject } from './subject.js';
import { suggest } from './suggest.js';

/** Restates the kubelet's errors with the wrong value, and without the name of a single Pod. */
function explainStartErrors(pod: Pod, container: Container): (string | undefined)[] {
  const { name, image = '', resources, command, workingDir } = container;
  const { runAsNonRoot, runAsUser } = { ...pod.spec.securityContext, ...container.securityContext };
  const memory = resources?.limits?.['memory'] ?? '';
  const unitHint = /^\d+m?$/.test(memory) ? `; did you mean ${parseInt(memory)}Mi?` : '';
  const tagHint = /:\d\.\d+e\+\d+$/.test(image)
    ? '; quote the tag, which was read as a number'
    : '';
  return [
    checkImage(container) && `"${image}" is not a valid image reference${tagHint}`,
    runAsNonRoot === true && runAsUser === 0
      ? 'runAsUser is 0, but runAsNonRoot is true'
      : checkConfig(pod, container, environmentOf(pod, container)),
    checkStart({ name, resources }) &&
      `the memory limit ${memory} is too small to start a process${unitHint}`,
    checkStart({ name, workingDir }) && `workingDir "${workingDir ?? ''}" is not an absolute path`,
    explainCommand(command),
  ];
}

const explainCommand = (command: readonly string[] = []): string | undefined =>
  checkCommand(command) &&
  `${JSON.stringify(command[0])} is not a program; make each argument an item of the list`;

export function* checkContainers({ pod }: Subject): Iterable<TryProblem> {
  if (pod === undefined) return;
  const rule = 'container-cannot-start';
  const { message } = checkSandbox(pod) ?? {};
  if (message !== undefined) yield { rule, message };
  for (const [container] of containersOf(pod))
    for (const error of explainStartErrors(pod, container))
      if (error !== undefined) yield { rule, message: `container ${container.name}: ${error}` };
}

export function* checkHandlers({ pod }: Subject): Iterable<TryProblem> {
  for (const [container] of pod === undefined ? [] : containersOf(pod)) {
    const { name, ports = [], startupProbe, livenessProbe, readinessProbe, lifecycle } = container;
    const names = ports.flatMap((port) => port.name ?? []);
    const { postStart, preStop } = lifecycle ?? {};
    const handlers = { startupProbe, livenessProbe, readinessProbe, postStart, preStop };
    for (const [field, handler] of Object.entries(handlers)) {
      const error = explainCommand(handler?.exec?.command);
      if (error !== undefined)
        yield { rule: 'invalid-command', message: `${field} of container ${name}: ${error}` };
      const { port } = handler?.httpGet ?? handler?.tcpSocket ?? {};
      if (typeof port !== 'string' || names.includes(port)) continue;
      const advice = suggest(port, names, 'it has');
      const message = `container ${name} has no port named "${port}" (${field})${advice}`;
      yield { rule: 'missing-port', message };
    }
  }
}

type Volume = NonNullable<Pod['spec']['volumes']>[number];

/** Returns the files of a ConfigMap, Secret or projected volume, or undefined if they are unknown. */
function filesOf(subject: Subject, volume: Volume): string[] | undefined {
  const files: string[] = [];
  for (const source of volume.projected?.sources ?? [volume]) {
    const kind = source.configMap ? 'ConfigMap' : 'Secret';
    const reference = source.configMap ?? source.secret ?? source.downwardAPI;
    const token = getObject(source, 'serviceAccountToken');
    const items = token ? [token] : getObjects(reference, 'items');
    if (items.length > 0) {
      files.push(...items.map((item) => getString(item, 'path')));
      continue;
    }
    const name = getString(reference, 'name') || getString(reference, 'secretName');
    const object = subject.find(kind, subject.namespace, name);
    const issued = source.secret ? certificateKeys(subject, subject.namespace, name) : [];
    if ((object === undefined && issued.length === 0) || getBool(reference, 'optional'))
      return undefined;
    files.push(...dataKeysOf(object), ...issued);
  }
  return files;
}

export function* checkSubPaths(subject: Subject): Iterable<TryProblem> {
  const { pod } = subject;
  for (const [{ name, volumeMounts = [] }] of pod === undefined ? [] : containersOf(pod))
    for (const { subPath = '', mountPath, ...mount } of volumeMounts) {
      const path = posix.join('.', subPath, '.');
      const volume = pod?.spec.volumes?.find((each) => each.name === mount.name);
      const files = volume && path !== '.' ? filesOf(subject, volume) : undefined;
      // The subPath may name a file, or a directory that contains one.
      const isInSubPath = (file: string): boolean => posix.join(file, '/').startsWith(`${path}/`);
      if (files === undefined || files.some(isInSubPath)) continue;
      const message =
        `volume ${mount.name} has no key "${subPath}" (subPath in container ${name}), so an empty ` +
        `directory is mounted at ${mountPath}${suggest(subPath, files, 'it has')}`;
      yield { rule: 'missing-key', message };
    }
}

export function* checkSysctls({ pod }: Subject): Iterable<TryProblem> {
  for (const { name } of pod?.spec.securityContext?.sysctls ?? []) {
    if (safeSysctls.has(name.replaceAll('/', '.'))) continue;
    const message = `a kubelet rejects the Pod with SysctlForbidden unless --allowed-unsafe-sysctls includes ${name}`;
    yield { rule: 'unsafe-sysctl', message };
  }
}

export function* checkMultiAttach(subject: Subject): Iterable<TryProblem> {
  const claim = subject.as('PersistentVolumeClaim');
  if (claim === undefined || subject.entry.isGone) return;
  const volume = subject.find('PersistentVolume', undefined, claim.spec.volumeName ?? '');
  if (!isSingleAttach(volume)) return;
  // Safe because the list holds Pods.
  const mountingPods = (subject.list('Pod', subject.namespace) as Pod[]).filter(
    (pod) =>
      !isPodFinished(pod) &&
      pod.spec.volumes?.some(
        (each) => each.persistentVolumeClaim?.claimName === claim.metadata.name,
      ),
  );
  const nodes = new Set(mountingPods.flatMap(({ spec }) => spec.nodeName ?? []));
  if (nodes.size < 2) return;
  const { history } = subject;
  const roots = mountingPods.flatMap(
    ({ metadata }) => history.rootOf(history.get(metadata.uid)) ?? [],
  );
  const owners = [...new Set(roots)].map(({ object }) => object);
  // A single replica has two Pods only during a rollout, for which there is another rule.
  if (owners.length === 1 && getInt(owners[0], 'spec', 'replicas') === 1) return;
  const message =
    `the claim is ReadWriteOnce, but ${owners.map(labelOf).join(' and ')} would use it on ` +
    `${nodes.size} Nodes; a real volume attaches to only one`;
  yield { rule: 'volume-multi-attach', message };
}

function* checkRequests(subject: Subject, pod: Pod): Iterable<TryProblem> {
  // Safe because the list holds Nodes.
  const nodes = subject.list('Node') as Node[];
  for (const [name, amount] of desiredRequestsOf(pod)) {
    const maxAllocatable = Math.max(0, ...nodes.map((node) => allocatableOf(node).get(name) ?? 0));
    if (amount <= maxAllocatable) continue;
    if (maxAllocatable === 0) {
      const cause = { type: 'unknown-value', intended: undefined } as const;
      yield {
        rule: 'no-matching-node',
        message: `its Pods request ${name}, which no Node has`,
        cause,
      };
      continue;
    }
    const format = (value: number): string =>
      name === 'cpu' ? `${value / 1000}` : `${Number((value / 2 ** 30).toFixed(2))}Gi`;
    const message = `its Pods request ${name} ${format(amount)}, but no Node has more than ${format(maxAllocatable)}`;
    yield { rule: 'no-matching-node', message };
  }
}

/** Sends a CronJob's Pod through admission in a dry run, because its schedule may be far away. */
export async function checkAdmission(subject: Subject, client: LocalClient): Promise<TryProblem[]> {
  const { pod, entry, namespace } = subject;
  if (pod === undefined || entry.type !== 'CronJob' || entry.isGone) return [];
  const { name, labels, annotations } = pod.metadata;
  const metadata = { generateName: `${name}-`, namespace, labels, annotations };
  try {
    // Safe because the response is the Pod, with the requests that default from its limits.
    const admitted = (await client.create({ ...pod, metadata }, { dryRun: true })) as Pod;
    return [...checkRequests(subject, admitted)];
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    // Only the text of kube-apiserver's ResourceQuota plugin tells this rejection from others.
    const isTemporary = error.code >= 500 || error.message.includes('exceeded quota');
    const reason = error.message.replace(`pods "${error.details?.name ?? ''}" is forbidden: `, '');
    const message = `its Jobs could not create Pods: ${reason}`;
    return [{ rule: 'pod-rejected', message, cause: { type: 'pod-rejected', isTemporary } }];
  }
}
