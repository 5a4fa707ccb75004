// Server-side apply (KEP-555). Merges the applied configuration into the live object, prunes fields
// that the manager no longer applies and no other manager owns, and reports a conflict for changes
// to fields that others own, unless forced. Each bare `yield` separates two passes over the object,
// so that a large apply does not block the event loop.
import { withoutManagedFields } from '../../apimachinery/without-managed-fields.ts';
import { badRequest } from '../../apimachinery/api-error.ts';
import { cloneJson, equalJson, ownValue } from '../../apimachinery/json/json.ts';
import {
  parseApiVersion,
  stringOrEmpty,
  type JsonObject,
  type KubeObject,
} from '../../apimachinery/kube-object.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import type { Type } from '../../apimachinery/compiled-type.ts';
import { unclassifiedError } from '../patch-errors.ts';
import { appliedFields } from './applied-fields.ts';
import { conflictError, conflictsOutside, type Conflicts } from './conflicts.ts';
import { checkFieldLimit } from './field-limit.ts';
import { pruneFields } from './prune-fields.ts';
import {
  difference,
  emptySet,
  equalSets,
  isEmpty,
  unionOf,
  type FieldSet,
  type MutableFieldSet,
} from './field-set.ts';
import { kubectlManager, fieldsOfLastApplied, refreshLastApplied } from './last-applied.ts';
import {
  createManager,
  managerId,
  decodeStoredManagers,
  withFields,
  encodeManagers,
  type Manager,
  type Managers,
} from './managers.ts';
import { mergeValues } from './merge-values.ts';
import {
  changesBetween,
  findConflicts,
  removeFromOtherManagers,
  createFieldFilter,
  findRemovedApiVersion,
  stripUnownedFields,
  type WriteInput,
} from './ownership.ts';
import { reconcileFields } from './reconcile-fields.ts';
import { formatTypeErrors, typeErrors } from './type-errors.ts';
import { asMap } from './typed-value.ts';
import { setManagedFields } from './update.ts';
import type { UnknownFields } from '../../apimachinery/compiled-type.ts';

export { restoreTimestampsIfNoOp, recordUpdate, type UpdateInput } from './update.ts';

export interface ApplyInput extends WriteInput {
  readonly applied: KubeObject;
  /** Takes ownership of conflicting fields instead of failing. */
  readonly force: boolean;
  /** If true, the fields of a live object without managers get no owner, and cannot conflict. */
  readonly leavesLiveUnowned?: boolean;
  readonly unknownFields?: UnknownFields | undefined;
}

/**
 * Returns a new object to store, including managedFields, before defaulting and validation. It
 * equals `live` if the configuration changes nothing.
 * @throws 409 with one cause per conflicting field, 400 if the configuration contains
 * managedFields, 413 if it has too many fields, or 500 if it does not match the schema.
 */
export function* applyConfiguration(input: ApplyInput): Incremental<KubeObject> {
  const { applied, type } = input;
  // The body is not decoded yet, so null counts as absent.
  const sentManagedFields = ownValue(applied.metadata, 'managedFields');
  if (sentManagedFields !== undefined && sentManagedFields !== null)
    throw badRequest('metadata.managedFields must be nil');
  checkFieldLimit(input, applied);
  yield;
  const errors = typeErrors(type, applied, { unknownFields: input.unknownFields });
  if (errors.length > 0) throw typedPatchError(applied, errors);
  yield;
  const result = yield* new ApplyOperation(input).run();
  if (input.manager === kubectlManager) refreshLastApplied(result, applied);
  return result;
}

function typedPatchError(applied: KubeObject, errors: readonly string[]): Error {
  const { group, version } = parseApiVersion(applied.apiVersion);
  const { namespace, name } = applied.metadata;
  const text = formatTypeErrors(errors);
  return unclassifiedError(
    `failed to create typed patch object (${stringOrEmpty(namespace)}/${stringOrEmpty(name)}; ${group}/${version}, Kind=${applied.kind}): ${text}`,
  );
}

class ApplyOperation {
  readonly #input: ApplyInput;
  readonly #type: Type;
  readonly #filter: (set: FieldSet) => FieldSet;
  readonly #live: KubeObject | undefined;
  #managers: Managers = new Map();
  readonly #emptied: MutableFieldSet = {};
  readonly #writer: Omit<Manager, 'time' | 'fields'>;

  constructor(input: ApplyInput) {
    this.#input = input;
    this.#type = input.type;
    this.#filter = createFieldFilter(input);
    this.#live = input.live === undefined ? undefined : withoutManagedFields(input.live);
    this.#writer = {
      name: input.manager === '' ? 'unknown' : input.manager,
      operation: 'Apply',
      apiVersion: input.applied.apiVersion,
      subresource: input.subresource ?? '',
    };
  }

  *run(): Incremental<KubeObject> {
    this.#readManagers();
    yield;
    const { applied, now } = this.#input;
    const writerId = managerId(this.#writer);
    const last = this.#managers.get(writerId);
    // The new fields are recorded before pruning, which keeps whatever any manager owns.
    const fields = this.#filter(appliedFields(this.#type, applied));
    this.#managers.set(writerId, createManager(this.#writer, last?.time, fields));
    yield;
    const merged = asMap(mergeValues(this.#type, this.#live ?? {}, applied)) ?? {};
    yield;
    const result = yield* this.#prune(merged, fields, last);
    yield;
    const changes = changesBetween(this.#type, this.#live ?? {}, result, this.#filter);
    yield;
    this.#throwOnConflicts(findConflicts(this.#managers, changes, writerId));
    yield;
    // kube-apiserver sets an emptied map or list to null, so its managers still own it.
    const removed = difference(changes.removed, this.#emptied);
    removeFromOtherManagers(this.#managers, { ...changes, removed }, writerId);
    yield;
    const owned = stripUnownedFields(fields);
    yield;
    const hasSameFields =
      last?.apiVersion === this.#writer.apiVersion && equalSets(last.fields, owned);
    yield;
    // A manager's timestamp advances only when its apply changes the object. One that only shares
    // fields with others has no timestamp.
    const time = equalJson(this.#live, result) ? last?.time : now;
    this.#managers.set(
      writerId,
      hasSameFields && time === last.time ? last : createManager(this.#writer, time, owned),
    );
    yield;
    return yield* this.#finish(result);
  }

  /**
   * Loads the managers. The fields of an object without managedFields are assigned to
   * "before-first-apply".
   */
  #readManagers(): void {
    const { live, applied, now } = this.#input;
    const managers = decodeStoredManagers(live?.metadata.managedFields);
    const removedVersion = findRemovedApiVersion(managers, this.#input);
    if (removedVersion !== undefined)
      throw unclassifiedError(
        `request to convert CR to an invalid group/version: ${removedVersion}`,
      );
    for (const [id, manager] of managers)
      managers.set(id, withFields(manager, reconcileFields(this.#type, manager.fields)));
    this.#managers = managers;
    if (managers.size > 0 || this.#live === undefined || this.#input.leavesLiveUnowned === true)
      return;
    const { added } = changesBetween(this.#type, {}, this.#live, this.#filter);
    const before: Manager = {
      name: 'before-first-apply',
      operation: 'Update',
      apiVersion: applied.apiVersion,
      subresource: this.#writer.subresource,
      time: now,
      fields: stripUnownedFields(added),
    };
    if (!isEmpty(before.fields)) managers.set(managerId(before), before);
  }

  /**
   * Removes the fields that the manager applied last time, omits now, and no other manager owns.
   */
  *#prune(
    merged: JsonObject,
    fields: FieldSet,
    last: Manager | undefined,
  ): Incremental<JsonObject> {
    const dropped = last === undefined ? emptySet : difference(last.fields, fields);
    if (isEmpty(dropped)) return merged;
    yield;
    const owned = unionOf([...this.#managers.values()].map((manager) => manager.fields));
    yield;
    const { type, applied } = this.#input;
    return pruneFields({
      type,
      value: merged,
      dropped,
      owned,
      applied,
      path: [],
      emptied: this.#emptied,
    });
  }

  #throwOnConflicts(found: Conflicts): void {
    if (this.#input.force || found.size === 0) return;
    // kubectl may take over the fields of its own earlier client-side apply (last-applied.ts).
    const isKubectlUpgrade = this.#writer.name === kubectlManager && this.#live !== undefined;
    const conflicts = isKubectlUpgrade
      ? conflictsOutside(found, fieldsOfLastApplied(this.#type, this.#live))
      : found;
    if (conflicts.size > 0) throw conflictError(conflicts);
  }

  *#finish(result: JsonObject): Incremental<KubeObject> {
    const { applied } = this.#input;
    const object = cloneJson(result);
    yield;
    const finished: KubeObject = {
      ...object,
      apiVersion: applied.apiVersion,
      kind: applied.kind,
      // Type validation has already checked that metadata is a map.
      metadata: asMap(object['metadata']) ?? {},
    };
    setManagedFields(finished, encodeManagers(this.#managers));
    return finished;
  }
}
