// The revisions of a workload. A Deployment keeps them in ReplicaSets, and a DaemonSet or a
// StatefulSet in ControllerRevisions.
import { compareAscending } from '../../runtime/collections/compare.ts';
import { parseInt64 } from '../../apiserver/apimachinery/int64.ts';
import { getObject, valueAt } from '../../apiserver/apimachinery/field-accessors.ts';
import { cloneJson } from '../../apiserver/apimachinery/json/json.ts';
import type { Json, JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { labelSelectorFrom } from '../../apiserver/apimachinery/selectors/label-selector.ts';
import { lastAppliedAnnotation } from '../../apiserver/patch/managed-fields/last-applied.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { readList } from '../client/objects.ts';

export interface Revision {
  readonly number: bigint;
  /** The ReplicaSet or the ControllerRevision. */
  readonly holder: KubeObject;
  /** The Pod template, as the workload had it. */
  readonly template: JsonObject;
}

const revisionAnnotation = 'deployment.kubernetes.io/revision';

/** Returns 0 for a Deployment that its controller has not seen yet. */
export const revisionNumberOf = ({ metadata }: KubeObject): bigint =>
  parseInt64(metadata.annotations?.[revisionAnnotation]) ?? 0n;

/** Resolves to the revisions, oldest first. */
export async function readRevisions(client: ApiClient, workload: KubeObject): Promise<Revision[]> {
  const { namespace = '', uid } = workload.metadata;
  const isDeployment = workload.kind === 'Deployment';
  const plural = isDeployment ? 'replicasets' : 'controllerrevisions';
  const labelSelector = labelSelectorFrom(valueAt(workload, ['spec', 'selector'])).text;
  const path = `/apis/apps/v1/namespaces/${namespace}/${plural}`;
  const { items } = await readList(client, path, { labelSelector });
  return items
    .filter(({ metadata }) => metadata.ownerReferences?.some((owner) => owner.uid === uid))
    .map(isDeployment ? fromReplicaSet : fromControllerRevision)
    .filter(({ number }) => number > 0)
    .sort((one, other) => compareAscending(one.number, other.number));
}

function fromReplicaSet(holder: KubeObject): Revision {
  const template = cloneJson(getObject(holder, 'spec', 'template') ?? {});
  delete getObject(template, 'metadata', 'labels')?.['pod-template-hash'];
  return { number: revisionNumberOf(holder), holder, template };
}

function fromControllerRevision(holder: KubeObject): Revision {
  const template = cloneJson(getObject(holder, 'data', 'spec', 'template') ?? {});
  delete template['$patch'];
  // Safe because the API server requires this int64 field.
  return { number: BigInt(holder['revision'] as number | bigint), holder, template };
}

/** Returns the JSON patch that takes a workload back to a revision. */
export function createRollbackPatch(workload: KubeObject, { holder, template }: Revision): Json {
  const setTemplate = { op: 'replace', path: '/spec/template', value: template };
  if (workload.kind !== 'Deployment') return [setTemplate];
  // The annotations, such as the change cause, belong to the revision, except the bookkeeping.
  const isBookkeeping = ([key]: [string, string]): boolean =>
    key === lastAppliedAnnotation || key.startsWith('deployment.kubernetes.io/');
  const annotations = Object.fromEntries([
    ...Object.entries(workload.metadata.annotations ?? {}).filter(isBookkeeping),
    ...Object.entries(holder.metadata.annotations ?? {}).filter((entry) => !isBookkeeping(entry)),
  ]);
  return [setTemplate, { op: 'add', path: '/metadata/annotations', value: annotations }];
}
