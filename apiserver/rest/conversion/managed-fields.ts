// Updates the ownership of managers that wrote another version of a custom resource. The webhook
// may rename fields, so changes are computed in each manager's version. This runs after ownership
// is updated for the request's own version.
import { withoutManagedFields } from '../../apimachinery/without-managed-fields.js';
import { equalJson } from '../../apimachinery/json/json.js';
import { parseApiVersion, type KubeObject } from '../../apimachinery/kube-object.js';
import { isMarkedLarge } from '../../apimachinery/json/large-value-marker.js';
import type { Incremental } from '../../apimachinery/incremental.js';
import { fairnessKey } from '../../apimachinery/user-info.js';
import type { Type } from '../../apimachinery/compiled-type.js';
import { conflictError, conflictsOutside } from '../../patch/managed-fields/conflicts.js';
import { kubectlManager, fieldsOfLastApplied } from '../../patch/managed-fields/last-applied.js';
import {
  decodeStoredManagers,
  encodeManagers,
  type Managers,
} from '../../patch/managed-fields/managers.js';
import {
  changesBetween,
  findConflicts,
  removeFromOtherManagers,
  createFieldFilter,
} from '../../patch/managed-fields/ownership.js';
import { setManagedFields } from '../../patch/managed-fields/update.js';
import { typeOf } from '../../schema/compile-type.js';
import { ownableFields } from '../managed-fields.js';
import type { WriteContext } from '../write-context.js';

/** Throws a conflict if an apply without `force` changes fields owned in another version. */
export async function updateOtherVersionManagers(
  write: WriteContext,
  old: KubeObject,
  next: KubeObject,
  ownership: 'record' | 'applied',
): Promise<void> {
  const { deps, resource, yielder } = write;
  const { converter, group, plural } = resource;
  const entries = next.metadata.managedFields;
  if (converter === undefined || entries === undefined || hasSameContent(old, next)) return;
  const versions = new Set(entries.map(({ apiVersion }) => apiVersion));
  const [before, after] = [withoutManagedFields(old), withoutManagedFields(next)];
  for (const apiVersion of versions) {
    const { version } = parseApiVersion(apiVersion ?? '');
    const otherResource = deps.resources.find(group, version, plural);
    if (apiVersion === undefined || otherResource === undefined || version === resource.version)
      continue;
    const pending = converter.convert([before, after], apiVersion, {
      fairnessKey: fairnessKey(write.request.user),
    });
    // As in upstream, an update never fails because managedFields could not be computed.
    const converted = await (ownership === 'applied' ? pending : pending.catch(() => []));
    const [theirOld, theirNext] = converted;
    if (theirOld === undefined || theirNext === undefined) continue;
    if (converted.some(isMarkedLarge)) yielder.expect(Infinity);
    await yielder.next();
    const type = typeOf(otherResource.schema, deps.types);
    await yielder.run(
      updateManagers(write, next, { type, old: theirOld, next: theirNext }, ownership),
    );
  }
}

/** Metadata has the same fields in every version. */
const hasSameContent = (one: KubeObject, other: KubeObject): boolean =>
  equalJson({ ...one, metadata: null }, { ...other, metadata: null });

interface View {
  readonly type: Type;
  readonly old: KubeObject;
  readonly next: KubeObject;
}

function* updateManagers(
  write: WriteContext,
  object: KubeObject,
  { type, old, next }: View,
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
