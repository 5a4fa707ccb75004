// Updates the ownership of managers that wrote another version of a custom resource. The webhook
// may rename fields, so changes are computed in each manager's version. This runs after ownership
// is updated for the request's own version.
import { equalJson } from '../../apimachinery/json/json.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import { conflictError, conflictsOutside } from '../../patch/managed-fields/conflicts.ts';
import { kubectlManager, fieldsOfLastApplied } from '../../patch/managed-fields/last-applied.ts';
import {
  decodeStoredManagers,
  encodeManagers,
  type Managers,
} from '../../patch/managed-fields/managers.ts';
import {
  changesBetween,
  findConflicts,
  removeFromOtherManagers,
  createFieldFilter,
} from '../../patch/managed-fields/ownership.ts';
import { setManagedFields } from '../../patch/managed-fields/update.ts';
import { ownableFields } from '../managed-fields.ts';
import type { WriteContext } from '../write-context.ts';
import {
  findMismatch,
  viewInVersion,
  type ManagerVersion,
  type VersionView,
} from './manager-versions.ts';

/** Throws a conflict if an apply without `force` changes fields owned in another version. */
export async function updateOtherVersionManagers(
  write: WriteContext,
  versions: readonly ManagerVersion[],
  { old, object: next }: { readonly old: KubeObject; readonly object: KubeObject },
  ownership: 'record' | 'applied',
): Promise<void> {
  const { resource, request, yielder } = write;
  // A controller's change of metadata must not clear managedFields, or wait for a webhook.
  if (request.keepsStoredFields === true) return;
  const mayChangeOwners = resource.converter !== undefined && !hasSameContent(old, next);
  // An apply has been checked before its merge, and a write to /scale is tracked as a Scale.
  const checksSchemas = ownership === 'record' && request.subresource !== 'scale';
  if (next.metadata.managedFields === undefined || !(mayChangeOwners || checksSchemas)) return;
  for (const version of versions) {
    const pending = viewInVersion(write, version, old, next);
    // As in upstream, an update never fails because managedFields could not be computed.
    const view = await (ownership === 'applied' ? pending : pending.catch(() => undefined));
    if (view === undefined) continue;
    if (checksSchemas && !(await fitsSchema(write, view))) {
      setManagedFields(next, undefined);
      return;
    }
    if (mayChangeOwners) await yielder.run(updateManagers(write, next, view, ownership));
  }
}

async function fitsSchema(write: WriteContext, { type, old, next }: VersionView): Promise<boolean> {
  const mismatch =
    (await findMismatch(write, type, old)) ?? (await findMismatch(write, type, next));
  return mismatch === undefined;
}

/** Metadata has the same fields in every version. */
const hasSameContent = (one: KubeObject, other: KubeObject): boolean =>
  equalJson({ ...one, metadata: null }, { ...other, metadata: null });

function* updateManagers(
  write: WriteContext,
  object: KubeObject,
  { type, old, next }: VersionView,
  ownership: 'record' | 'applied',
): Incremental<void> {
  const managers = decodeStoredManagers(object.metadata.managedFields);
  const theirs: Managers = new Map();
  for (const [id, manager] of managers)
    if (manager.apiVersion === next.apiVersion) theirs.set(id, manager);
  const changes = changesBetween(type, old, next, createFieldFilter(ownableFields(write)));
  yield;
  if (ownership === 'applied' && !write.parameters.force) {
    const found = findConflicts(theirs, changes, '');
    const honorsLastApplied = found.size > 0 && write.manager === kubectlManager;
    const conflicts = honorsLastApplied
      ? conflictsOutside(found, fieldsOfLastApplied(type, old))
      : found;
    if (conflicts.size > 0) throw conflictError(conflicts);
  }
  // Delete and add again, because a manager that loses all its fields is dropped from `theirs`.
  for (const id of theirs.keys()) managers.delete(id);
  removeFromOtherManagers(theirs, changes, '');
  for (const [id, manager] of theirs) managers.set(id, manager);
  yield;
  setManagedFields(object, encodeManagers(managers));
}
