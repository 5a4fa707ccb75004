// The rules for the metadata of a write. kube-apiserver checks all metadata loosely, and each kind
// decides whether to check it again with its own name format and the rule for finalizer names.
import type { KubeObject, OwnerReference } from '../apimachinery/kube-object.ts';
import type { MetaRules } from '../apimachinery/validation/object-meta.ts';
import type { MetadataWrite, Resource } from '../kinds/resource.ts';
import { defaultRelease, type Release } from '../releases/release.ts';

const checksNameFormat = ({ strategy, isCustom }: Resource, write: MetadataWrite): boolean =>
  isCustom === true || (strategy.checksNameOn?.includes(write) ?? write !== 'status');

const checksFinalizerNames = ({ strategy, isCustom }: Resource, write: MetadataWrite): boolean =>
  isCustom !== true && (strategy.checksFinalizerNamesOn?.includes(write) ?? true);

export const metadataRules = (
  resource: Resource,
  write: MetadataWrite,
  release: Release = defaultRelease,
): MetaRules => ({
  namespaced: resource.scope === 'Namespaced',
  nameKind: checksNameFormat(resource, write)
    ? (resource.strategy.nameFormat ?? 'dns-subdomain')
    : 'path-segment',
  field: 'metadata',
  isUpdate: write !== 'create',
  anyFinalizer: !checksFinalizerNames(resource, write),
  indexesOwners: release.hasRule(37),
});

/** Removes the owner references that equal an earlier one, with a warning. */
export function dedupeOwnerReferences(
  { metadata }: KubeObject,
  stage: 'decoded' | 'admitted',
  warn?: (text: string) => void,
): void {
  const owners = metadata.ownerReferences;
  if (owners === undefined || owners.length < 2) return;
  const distinct = new Map<string, OwnerReference>();
  const duplicates: string[] = [];
  for (const owner of owners) {
    const { apiVersion, kind, name, uid, controller, blockOwnerDeletion } = owner;
    const key = JSON.stringify([apiVersion, kind, name, uid, controller, blockOwnerDeletion]);
    if (distinct.has(key)) duplicates.push(uid);
    else distinct.set(key, owner);
  }
  if (duplicates.length === 0) return;
  metadata.ownerReferences = [...distinct.values()];
  const when = stage === 'admitted' ? ' after mutating admission happens' : '';
  warn?.(
    `.metadata.ownerReferences contains duplicate entries${when}; API server dedups owner references in 1.20+, and may reject such requests as early as 1.24; please fix your requests; duplicate UID(s) observed: ${duplicates.join(', ')}`,
  );
}
