// Converts between a workload and its Scale. Built-in kinds use fixed paths for the replicas and
// the selector, and custom resources use the paths in their CRD.
import { internalError } from '../../apimachinery/api-error.ts';
import {
  isJsonObject,
  stringOrEmpty,
  type JsonObject,
  type KubeObject,
  type ManagedFieldsEntry,
} from '../../apimachinery/kube-object.ts';
import { formatLabelSelector } from '../../kinds/columns/cells.ts';
import {
  parentManagedFields,
  scaleManagedFields,
} from '../../patch/managed-fields/scale-fields.ts';
import type { Resource } from '../../kinds/resource.ts';
import { splitScalePath, valueAtPath } from '../../crd/scale-paths.ts';

/** Returns the Scale that a read responds with. */
export function scaleOf(parent: KubeObject, resource: Resource): KubeObject {
  if (!hasReplicas(parent, resource)) {
    const path = JSON.stringify(resource.scale?.specReplicasPath);
    throw internalError(`the spec replicas field ${path} does not exist`);
  }
  return scaleWith(parent, resource);
}

/** Only custom resources can lack the replicas field. */
export const hasReplicas = (parent: KubeObject, { scale }: Resource): boolean =>
  scale === undefined || valueAtPath(parent, scale.specReplicasPath) !== undefined;

/** Returns the Scale that a write starts from, with managedFields. The replicas may be unset. */
export function scaleForUpdate(parent: KubeObject, resource: Resource): KubeObject {
  const path = resource.scale?.specReplicasPath ?? defaultReplicasPath;
  const managedFields = scaleManagedFields(ownersOf(parent, resource), path);
  return scaleWith(parent, resource, { managedFields });
}

/** managedFields are the slowest part to compute, so reads omit them. */
export function scaleWith(
  parent: KubeObject,
  { scale }: Resource,
  owners: object = {},
): KubeObject {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = parent.metadata;
  const path = scale?.specReplicasPath ?? defaultReplicasPath;
  const metadata = { name, namespace, uid, resourceVersion, creationTimestamp, ...owners };
  const replicas = valueAtPath(parent, path);
  const selector =
    scale === undefined
      ? selectorText(valueAtPath(parent, '.spec.selector'))
      : stringOrEmpty(valueAtPath(parent, scale.labelSelectorPath ?? ''));
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    // Safe because undefined fields are not serialized.
    metadata: metadata as KubeObject['metadata'],
    spec: replicas === undefined || replicas === 0 ? {} : { replicas },
    status: {
      replicas: valueAtPath(parent, scale?.statusReplicasPath ?? '.status.replicas') ?? 0,
      ...(selector === '' ? {} : { selector }),
    },
  };
}

const defaultReplicasPath = '.spec.replicas';

export function setReplicas(parent: KubeObject, { scale }: Resource, replicas: number): void {
  const segments = splitScalePath(scale?.specReplicasPath ?? defaultReplicasPath);
  const last = segments.pop() ?? 'replicas';
  let at: JsonObject = parent;
  for (const segment of segments) {
    const inner = Object.hasOwn(at, segment) ? at[segment] : undefined;
    const child: JsonObject = isJsonObject(inner) ? inner : {};
    at[segment] = child;
    at = child;
  }
  at[last] = replicas;
}

/** Copies the ownership of the replicas from the Scale's managedFields to the parent. */
export function setOwners(
  parent: KubeObject,
  resource: Resource,
  scaled: readonly ManagedFieldsEntry[] | undefined,
): void {
  const { metadata, apiVersion } = parent;
  const owners = parentManagedFields(ownersOf(parent, resource), scaled, {
    replicasPath: resource.scale?.specReplicasPath ?? defaultReplicasPath,
    apiVersion,
  });
  if (owners === undefined) delete metadata.managedFields;
  else metadata.managedFields = owners;
}

/** Drops the managers of versions that the CRD no longer has, whose replicas path is unknown. */
const ownersOf = (
  { metadata }: KubeObject,
  { apiVersions }: Resource,
): readonly ManagedFieldsEntry[] | undefined =>
  metadata.managedFields?.filter(({ apiVersion }) => apiVersions?.has(apiVersion ?? '') !== false);

/** Formats a selector as for `kubectl -l`. A ReplicationController's selector is a plain map. */
function selectorText(selector: JsonObject[string]): string {
  if (!isJsonObject(selector)) return '';
  const isPlain =
    selector['matchLabels'] === undefined && selector['matchExpressions'] === undefined;
  return formatLabelSelector(isPlain ? { matchLabels: selector } : selector);
}
