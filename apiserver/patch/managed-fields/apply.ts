// Server-side apply (KEP-555). Merges the applied configuration into the live object, prunes fields
// that the manager no longer applies and no other manager owns, and reports a conflict for changes
// to fields that others own, unless forced.
import { badRequest } from '../../apimachinery/api-error.js';
import { cloneJson, equalJson } from '../../apimachinery/json/json.js';
import {
  parseApiVersion,
  type JsonObject,
  type KubeObject,
} from '../../apimachinery/kube-object.js';
import type { Steps } from '../../apimachinery/incremental.js';
import type { Type } from '../../apimachinery/compiled-type.js';
import { unclassified } from '../patch-errors.js';
import { appliedInSteps } from './applied-fields.js';
import { conflictError, conflictsOutside, type Conflicts } from './conflicts.js';
import { dropFields } from './prune-fields.js';
import { difference, emptySet, equalSets, isEmpty, unionOf, type FieldSet } from './field-set.js';
import { bridgedManager, fieldsOfLastApplied, refreshLastApplied } from './last-applied.js';
import {
  managerId,
  storedManagers,
  withFields,
  writeInSteps,
  type Manager,
  type Managers,
} from './managers.js';
import { getMember } from './safe-properties.js';
import { mergeInSteps } from './merge-values.js';
import {
  changesBetween,
  contested,
  dispossess,
  filterOf,
  goneVersion,
  ownable,
  withoutManagedFields,
  type WriteInput,
} from './ownership.js';
import { reconcileFields } from './reconcile-fields.js';
import { typeErrors } from './type-errors.js';
import { asMap } from './typed-value.js';
import { setManagedFields } from './update.js';

export { keepTimesWhenUnchanged, recordUpdate, type UpdateInput } from './update.js';

export interface ApplyInput extends WriteInput {
  readonly applied: KubeObject;
  /** Takes ownership of conflicting fields instead of failing. */
  readonly force: boolean;
}

/**
 * Returns a new object to store, including managedFields, before defaulting and validation. It
 * equals `live` if the configuration changes nothing.
 * @throws 409 with one cause per conflicting field, 400 if the configuration contains
 * managedFields, or 500 if it does not match the schema.
 */
export function* applyConfiguration(input: ApplyInput): Steps<KubeObject> {
  const { applied, type } = input;
  // The body is not decoded yet, so null counts as absent.
  const sent = getMember(applied.metadata, 'managedFields');
  if (sent !== undefined && sent !== null) throw badRequest('metadata.managedFields must be nil');
  const errors = typeErrors(type, applied);
  if (errors.length > 0) throw illTyped(applied, errors);
  yield;
  const result = yield* new Application(input).run();
  if (input.manager === bridgedManager) refreshLastApplied(result, applied);
  return result;
}

/** Converts a name that has not been validated yet, and may not be a string. */
const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

function illTyped(applied: KubeObject, errors: readonly string[]): Error {
  const { group, version } = parseApiVersion(applied.apiVersion);
  const { namespace, name } = applied.metadata;
  const [first = ''] = errors;
  const text = errors.length === 1 ? first : ['errors:', ...errors].join('\n  ');
  return unclassified(
    `failed to create typed patch object (${textOf(namespace)}/${textOf(name)}; ${group}/${version}, Kind=${applied.kind}): ${text}`,
  );
}

class Application {
  readonly #input: ApplyInput;
  readonly #type: Type;
  readonly #filter: (set: FieldSet) => FieldSet;
  readonly #live: KubeObject | undefined;
  #managers: Managers = new Map();
  readonly #writer: Omit<Manager, 'time' | 'fields'>;

  constructor(input: ApplyInput) {
    this.#input = input;
    this.#type = input.type;
    this.#filter = filterOf(input);
    this.#live = input.live === undefined ? undefined : withoutManagedFields(input.live);
    this.#writer = {
      name: input.manager === '' ? 'unknown' : input.manager,
      operation: 'Apply',
      apiVersion: input.applied.apiVersion,
      subresource: input.subresource ?? '',
    };
  }

  *run(): Steps<KubeObject> {
    yield* this.#readManagers();
    yield;
    const { applied, now } = this.#input;
    const writerId = managerId(this.#writer);
    const last = this.#managers.get(writerId);
    const fields = this.#filter(yield* appliedInSteps(this.#type, applied));
    this.#managers.set(writerId, { ...this.#writer, time: last?.time, fields });
    yield;
    const merged = yield* mergeInSteps(this.#type, this.#live ?? {}, applied);
    yield;
    const result = yield* this.#withoutDropped(merged, fields, last);
    yield;
    const changes = yield* changesBetween(this.#type, this.#live ?? {}, result, this.#filter);
    yield;
    this.#refuseConflicts(contested(this.#managers, changes, writerId));
    yield;
    yield* dispossess(this.#managers, changes, writerId);
    const owned = ownable(fields);
    yield;
    const ownsTheSame =
      last?.apiVersion === this.#writer.apiVersion && equalSets(last.fields, owned);
    yield;
    // A manager's timestamp advances only when its apply changes the object. One that only shares
    // fields with others has no timestamp.
    const time = equalJson(this.#live, result) ? last?.time : now;
    this.#managers.set(
      writerId,
      ownsTheSame && time === last.time ? last : { ...this.#writer, time, fields: owned },
    );
    yield;
    return yield* this.#finish(result);
  }

  /**
   * Loads the managers. The fields of an object without managedFields are assigned to
   * "before-first-apply".
   */
  *#readManagers(): Steps<void> {
    const { live, applied, now } = this.#input;
    const managers = storedManagers(live?.metadata.managedFields);
    const gone = goneVersion(managers, this.#input);
    if (gone !== undefined)
      throw unclassified(`request to convert CR to an invalid group/version: ${gone}`);
    for (const [id, manager] of managers)
      managers.set(id, withFields(manager, reconcileFields(this.#type, manager.fields)));
    this.#managers = managers;
    if (managers.size > 0 || this.#live === undefined) return;
    const { added } = yield* changesBetween(this.#type, {}, this.#live, this.#filter);
    const before: Manager = {
      name: 'before-first-apply',
      operation: 'Update',
      apiVersion: applied.apiVersion,
      subresource: this.#writer.subresource,
      time: now,
      fields: ownable(added),
    };
    if (!isEmpty(before.fields)) managers.set(managerId(before), before);
  }

  /**
   * Removes the fields that the manager applied last time, omits now, and no other manager owns.
   */
  *#withoutDropped(
    merged: JsonObject,
    fields: FieldSet,
    last: Manager | undefined,
  ): Steps<JsonObject> {
    const dropped = last === undefined ? emptySet : difference(last.fields, fields);
    if (isEmpty(dropped)) return merged;
    yield;
    const owned = unionOf([...this.#managers.values()].map((manager) => manager.fields));
    yield;
    const { type, applied } = this.#input;
    return yield* dropFields({ type, value: merged, dropped, owned, applied });
  }

  #refuseConflicts(found: Conflicts): void {
    if (this.#input.force || found.size === 0) return;
    const isBridged = this.#writer.name === bridgedManager && this.#live !== undefined;
    const conflicts = isBridged
      ? conflictsOutside(found, fieldsOfLastApplied(this.#type, this.#live))
      : found;
    if (conflicts.size > 0) throw conflictError(conflicts);
  }

  *#finish(result: JsonObject): Steps<KubeObject> {
    const { applied } = this.#input;
    const object = cloneJson(result);
    yield;
    const whole: KubeObject = {
      ...object,
      apiVersion: applied.apiVersion,
      kind: applied.kind,
      // Type validation has already checked that metadata is a map.
      metadata: asMap(object['metadata']) ?? {},
    };
    setManagedFields(whole, yield* writeInSteps(this.#managers));
    return whole;
  }
}
