// Helpers that let a check treat Pods and Pod templates alike. For example, `podOf` returns a Pod
// for a CronJob, so that its containers can be checked although it has never run.
import {
  getObject,
  getObjects,
  getStringMap,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import { ownValue } from '../../../apiserver/apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { isPodFinished, type Pod } from '../../../apiserver/kinds/objects.ts';
import type { CoreV1 } from '../../../schemas/built-in-types.js';
import type { Container } from '../../../simulation/behaviors/container-plan.ts';
import { containersOf } from '../../../simulation/behaviors/plan.ts';
import { isLive, type Entry, type Snapshot } from './snapshot.ts';

/** For each kind of workload, the path from its `spec` to its Pod template. */
const templatePaths: Readonly<Record<string, readonly string[]>> = {
  CronJob: ['jobTemplate', 'spec', 'template'],
  DaemonSet: ['template'],
  Deployment: ['template'],
  Job: ['template'],
  ReplicaSet: ['template'],
  ReplicationController: ['template'],
  StatefulSet: ['template'],
};

/** The built-in kinds that are a Pod, or that have a Pod template. */
export const workloadKinds: readonly string[] = [...Object.keys(templatePaths), 'Pod'];

/** The kinds that replace their Pods when their template changes. */
export const rolloutKinds: readonly string[] = ['DaemonSet', 'Deployment', 'StatefulSet'];

/**
 * Returns the entry's object if it is a Pod. For a workload, it builds a Pod from the template,
 * with the workload's own name and UID.
 */
export function podOf({ type, object }: Entry): Pod | undefined {
  // Safe because the type was checked.
  if (type === 'Pod') return object as Pod;
  const path = templatePaths[type];
  const template = path && getObject(object, 'spec', ...path);
  if (template === undefined) return undefined;
  // Safe because the API server has validated the template.
  const { metadata, spec } = template as CoreV1.PodTemplateSpec & Pick<Pod, 'spec'>;
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata;
  const identity = { name, namespace, uid, resourceVersion, creationTimestamp };
  // Safe because template metadata is a subset of object metadata.
  const merged = { ...metadata, ...identity } as Pod['metadata'];
  return { apiVersion: 'v1', kind: 'Pod', metadata: merged, spec, status: {} };
}

/** Like `podOf`, for a manifest that the API server has not validated. */
export function podSpecOfManifest(manifest: KubeObject): JsonObject | undefined {
  if (!['v1', 'apps/v1', 'batch/v1'].includes(manifest.apiVersion)) return undefined;
  if (manifest.kind === 'Pod') return getObject(manifest, 'spec');
  const path = ownValue(templatePaths, manifest.kind);
  return path && getObject(manifest, 'spec', ...path, 'spec');
}

/** Returns undefined for a manifest that is neither a Pod nor a workload. */
export function podLabelsOfManifest(manifest: KubeObject): Record<string, string> | undefined {
  if (podSpecOfManifest(manifest) === undefined) return undefined;
  const path = ownValue(templatePaths, manifest.kind);
  const template = path === undefined ? manifest : getObject(manifest, 'spec', ...path);
  return getStringMap(template, 'metadata', 'labels');
}

/** Whether an object, which may be a custom resource, has a Pod template as a Deployment does. */
export const hasPodTemplate = (object: KubeObject): boolean =>
  getObjects(object, 'spec', 'template', 'spec', 'containers').length > 0;

/** Returns the Pods that exist and are not being deleted. */
export const livePods = (snapshot: Snapshot, namespace?: string): Pod[] =>
  snapshot
    .list('Pod', namespace)
    .filter(isLive)
    .flatMap((entry) => podOf(entry) ?? []);

/** Returns the live Pods that have not succeeded or failed, including pending ones. */
export const runningPods = (snapshot: Snapshot): Pod[] =>
  livePods(snapshot).filter((pod) => !isPodFinished(pod));

/** Returns the init, main and ephemeral containers, or none if there is no Pod. */
export const allContainersOf = (pod: Pod | undefined): Container[] =>
  pod === undefined ? [] : containersOf(pod).map(([container]) => container);

/** Returns the command, the arguments, and each variable that has a literal value, as `NAME=value`. */
export const textsOf = ({ command = [], args = [], env = [] }: Container): string[] => [
  ...command,
  ...args,
  ...env.flatMap(({ name, value }) => (value === undefined ? [] : `${name}=${value}`)),
];

/** An init container has ended before its Pod gets traffic, so its ports are left out. */
export const declaredPortsOf = (pod: Pod): CoreV1.ContainerPort[] =>
  containersOf(pod).flatMap(([container, role]) =>
    role === 'init' ? [] : (container.ports ?? []),
  );

/** Returns the required and the preferred terms of the Pod's affinity and anti-affinity. */
export function affinityTermsOf(pod: Pod | undefined): CoreV1.PodAffinityTerm[] {
  const { podAffinity, podAntiAffinity } = pod?.spec.affinity ?? {};
  return [podAffinity, podAntiAffinity].flatMap((affinity) => {
    const required = affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    const preferred = affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
    return [...required, ...preferred.map(({ podAffinityTerm }) => podAffinityTerm)];
  });
}

/** Returns a container's probes and lifecycle hooks, each with the name of its field. */
export function handlersOf({ startupProbe, livenessProbe, readinessProbe, lifecycle }: Container) {
  const { postStart, preStop } = lifecycle ?? {};
  return Object.entries({ startupProbe, livenessProbe, readinessProbe, postStart, preStop });
}
