// A Deployment's ReplicaSets: which one has the current template, and how each is labeled and
// annotated. kubectl reads the annotations for `rollout history` and `rollout undo`.
import { compareAscending } from '../../../runtime/collections/compare.ts';
import { parseInt64 } from '../../../apiserver/apimachinery/int64.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { semanticDeepEqual } from '../../../apiserver/apimachinery/field-accessors.ts';
import { controllerReference, type Objects } from '../../../apiserver/kinds/objects.ts';
import { byAge } from '../ownership.ts';
import { hashTemplate, resolveCount, withLabels, type PodTemplate } from '../pods.ts';

export type Deployment = Objects['Deployment'];
export type ReplicaSet = Objects['ReplicaSet'];

const hashLabel = 'pod-template-hash';
export const revisionAnnotation = 'deployment.kubernetes.io/revision';
/** The revisions that a ReplicaSet had before a rollback made it current again. */
const historyAnnotation = 'deployment.kubernetes.io/revision-history';
/** The Deployment's `spec.replicas` when the ReplicaSet was last scaled. */
export const desiredAnnotation = 'deployment.kubernetes.io/desired-replicas';
/** The same, plus `maxSurge`. */
export const maxAnnotation = 'deployment.kubernetes.io/max-replicas';
const maxHistoryLength = 2000;

const uninheritedAnnotations = new Set([
  'kubectl.kubernetes.io/last-applied-configuration',
  'deprecated.deployment.rollback.to',
  revisionAnnotation,
  historyAnnotation,
  desiredAnnotation,
  maxAnnotation,
]);

export interface Rollout {
  readonly deployment: Deployment;
  /** All ReplicaSets of the Deployment, oldest first. */
  readonly sets: readonly ReplicaSet[];
  /** The ReplicaSet that has the Deployment's template. */
  readonly current: ReplicaSet | undefined;
  readonly old: readonly ReplicaSet[];
  /** The revision that `current` must have. */
  readonly revision: bigint;
  readonly replicas: number;
  readonly isRolling: boolean;
  readonly maxSurge: number;
  readonly minAvailable: number;
}

export const sizeOf = (set: ReplicaSet | undefined): number => set?.spec.replicas ?? 0;

export const sumOf = (sets: readonly ReplicaSet[], count: (set: ReplicaSet) => number): number =>
  sets.reduce((sum, set) => sum + count(set), 0);

/** Returns undefined if the annotation is missing or is not a count that fits an int32. */
export function numberAnnotation(set: ReplicaSet | undefined, name: string): number | undefined {
  const value = set?.metadata.annotations?.[name] ?? '';
  return /^\d+$/.test(value) && Number(value) < 2 ** 31 ? Number(value) : undefined;
}

const revisionOf = (set: ReplicaSet | undefined): bigint =>
  parseInt64(set?.metadata.annotations?.[revisionAnnotation]) ?? 0n;

/** Orders ReplicaSets from the lowest revision to the highest. */
export const byRevision = (a: ReplicaSet, b: ReplicaSet): number =>
  compareAscending(revisionOf(a), revisionOf(b));

const ignoringHash = (template: PodTemplate = {}): PodTemplate =>
  withLabels(template, { [hashLabel]: '' });

export function describeRollout(deployment: Deployment, owned: readonly ReplicaSet[]): Rollout {
  const { replicas = 1, strategy } = deployment.spec;
  const sets = owned.toSorted(byAge);
  const template = ignoringHash(deployment.spec.template);
  const current = sets.find(({ spec }) => semanticDeepEqual(ignoringHash(spec.template), template));
  const old = sets.filter((set) => set !== current);
  const revision = [revisionOf(current), ...old.map((set) => revisionOf(set) + 1n)].reduce(
    (highest, each) => (each > highest ? each : highest),
    1n,
  );
  const isRolling = strategy?.type !== 'Recreate';
  const maxSurge = resolveCount(strategy?.rollingUpdate?.maxSurge, replicas, Math.ceil);
  // If both limits round to zero, no Pod could ever be replaced.
  const maxUnavailable = Math.max(
    resolveCount(strategy?.rollingUpdate?.maxUnavailable, replicas, Math.floor),
    isRolling && maxSurge === 0 ? 1 : 0,
  );
  const minAvailable = Math.max(0, replicas - maxUnavailable);
  return { deployment, sets, current, old, revision, replicas, isRolling, maxSurge, minAvailable };
}

const sizeAnnotations = ({ replicas, maxSurge }: Rollout): Record<string, string> => ({
  [desiredAnnotation]: String(replicas),
  [maxAnnotation]: String(replicas + maxSurge),
});

function currentAnnotations({ deployment, current, revision }: Rollout): Record<string, string> {
  const inherited = Object.entries(deployment.metadata.annotations ?? {}).filter(
    ([name]) => !uninheritedAnnotations.has(name),
  );
  const annotations = { ...Object.fromEntries(inherited), [revisionAnnotation]: String(revision) };
  const previous = revisionOf(current);
  if (previous === 0n || previous === revision) return annotations;
  const history = current?.metadata.annotations?.[historyAnnotation]?.split(',') ?? [];
  history.push(String(previous));
  while (history.join(',').length > maxHistoryLength) history.shift();
  return { ...annotations, [historyAnnotation]: history.join(',') };
}

/** Returns `set` as it should be. Without a `size`, it is not scaled. */
export function reviseReplicaSet(rollout: Rollout, set: ReplicaSet, size?: number): ReplicaSet {
  const isCurrent = set === rollout.current;
  const annotations = {
    ...set.metadata.annotations,
    ...(isCurrent && currentAnnotations(rollout)),
    ...(size !== undefined && sizeAnnotations(rollout)),
  };
  const { minReadySeconds } = (isCurrent ? rollout.deployment : set).spec;
  return {
    ...set,
    metadata: { ...set.metadata, annotations },
    spec: { ...set.spec, replicas: size ?? sizeOf(set), minReadySeconds },
  };
}

export function buildReplicaSet(
  rollout: Rollout,
  size: number,
): KubeObject & { metadata: { name: string } } {
  const { metadata, spec, status } = rollout.deployment;
  const hash = hashTemplate(spec.template, status.collisionCount);
  const template = withLabels(spec.template, { [hashLabel]: hash });
  const matchLabels = { ...spec.selector.matchLabels, [hashLabel]: hash };
  return {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      name: `${metadata.name.slice(0, 252 - hash.length)}-${hash}`,
      namespace: metadata.namespace ?? '',
      labels: template.metadata?.labels ?? {},
      annotations: { ...currentAnnotations(rollout), ...sizeAnnotations(rollout) },
      ownerReferences: [controllerReference(rollout.deployment)],
    },
    spec: {
      replicas: size,
      minReadySeconds: spec.minReadySeconds,
      selector: { ...spec.selector, matchLabels },
      template,
    },
  };
}
