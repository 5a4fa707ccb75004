// The ControllerRevisions of a StatefulSet or a DaemonSet. Each holds a Pod template as a strategic
// merge patch, which `kubectl rollout undo` applies to the workload.
import { compareAscending } from '../../runtime/collections/compare.ts';
import { integerFromText } from '../../apiserver/apimachinery/json/util.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { getObject, semanticDeepEqual } from '../../apiserver/apimachinery/field-accessors.ts';
import type { ClusterView } from '../framework/reconcile/object-cache.ts';
import { controllerReference, isTerminating, type Objects } from '../../apiserver/kinds/objects.ts';
import { warningEvent, type Event } from '../framework/reconcile/reconciler.ts';
import { create, patch, remove, updateStatus, type Write } from '../framework/reconcile/writes.ts';
import { findDependents } from './ownership.ts';
import { hashTemplate, maxCollisions, sortKeys, type PodTemplate } from './pods.ts';

export type Revision = Objects['ControllerRevision'];
type Workload = Objects['DaemonSet' | 'StatefulSet'];

/** On a Pod, this label identifies the revision from which it was created. */
export const revisionLabel = 'controller-revision-hash';

export interface History {
  /** The revision that has the workload's template. */
  readonly latest: Revision;
  /** The other revisions, newest first. */
  readonly older: readonly Revision[];
}

export function templateOf({ data }: Revision): PodTemplate {
  const { metadata, spec } = getObject({ data }, 'data', 'spec', 'template') ?? {};
  // Safe because the API server validates each Pod that is created from the template.
  return { metadata, spec } as PodTemplate;
}

/**
 * Returns the history, or the writes that must come first to bring it up to date. Each of them
 * triggers another pass. `hashLabel` is the label in which a new revision gets its hash.
 */
export function readHistory(
  cluster: ClusterView,
  workload: Workload,
  hashLabel: string,
): History | { readonly writes: readonly (Write | undefined)[] } {
  const { owned, transfers } = findDependents(cluster, workload, 'ControllerRevision');
  if (transfers.length > 0) return { writes: transfers };
  owned.sort((a, b) => compareAscending(b.revision, a.revision));
  const latest = owned.find((candidate) =>
    semanticDeepEqual(templateOf(candidate), workload.spec.template),
  );
  const older = owned.filter((candidate) => candidate !== latest);
  // A revision is an int64, so the stored one can be a bigint.
  const revision = integerFromText(String(BigInt(older[0]?.revision ?? 0) + 1n));
  if (latest !== undefined && latest.revision >= revision) return { latest, older };
  if (isTerminating(workload)) return { writes: [] };
  // After a rollback, an old revision has the template again and gets the next number.
  if (latest !== undefined) return { writes: [patch(latest, { revision })] };
  const next = buildRevision(workload, hashLabel, revision);
  const { namespace, name = '' } = next.metadata;
  const collisionCount = (workload.status.collisionCount ?? 0) + 1;
  const isTaken = cluster.get('ControllerRevision', namespace, name) !== undefined;
  if (isTaken && collisionCount <= maxCollisions)
    return { writes: [updateStatus(workload, { ...workload.status, collisionCount })] };
  const onFailure = ({ message }: Error): Event =>
    warningEvent(workload, 'FailedCreate', `Error creating: ${message}`);
  return { writes: [create(next, { onFailure })] };
}

function buildRevision(
  workload: Workload,
  hashLabel: string,
  revision: number | bigint,
): KubeObject {
  const { metadata, spec, status } = workload;
  const hash = hashTemplate(spec.template, status.collisionCount);
  return {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata: {
      name: `${metadata.name.slice(0, 223)}-${hash}`,
      namespace: metadata.namespace ?? '',
      labels: { ...spec.template.metadata?.labels, [hashLabel]: hash },
      annotations: metadata.annotations ?? {},
      ownerReferences: [controllerReference(workload)],
    },
    // kubectl recognizes the current revision by comparing bytes, with the keys sorted.
    data: sortKeys({ spec: { template: { $patch: 'replace', ...spec.template } } }),
    revision,
  };
}

/** Deletes the unused revisions that exceed `revisionHistoryLimit`, unless it is negative. */
export const pruneHistory = (
  { spec: { revisionHistoryLimit: limit = 10 } }: Workload,
  { older }: History,
  isInUse: (revision: Revision) => boolean,
): Write[] =>
  older
    .filter((revision) => !isInUse(revision) && !isTerminating(revision))
    .slice(limit < 0 ? Infinity : limit)
    .map((revision) => remove(revision));
