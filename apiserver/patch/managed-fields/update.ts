// Updates managedFields for every write other than a server-side apply: create, PUT and the other
// patch types. The writer takes ownership of the fields that it changes. A no-op write leaves all
// entries unchanged.
import { withoutManagedFields } from '../../apimachinery/without-managed-fields.ts';
import { equalJson } from '../../apimachinery/json/json.ts';
import type { KubeObject, ManagedFieldsEntry } from '../../apimachinery/kube-object.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import { isEmpty, union } from './field-set.ts';
import { checkFieldLimit } from './field-limit.ts';
import { getCreatedFields } from './field-set-cache.ts';
import {
  capUpdateManagers,
  buildManagedFieldsEntry,
  createManager,
  managerId,
  decodeClientManagers,
  decodeStoredManagers,
  encodeManagers,
  type Managers,
  type Writer,
} from './managers.ts';
import {
  changesBetween,
  removeFromOtherManagers,
  createFieldFilter,
  findRemovedApiVersion,
  stripUnownedFields,
  type WriteInput,
} from './ownership.ts';

export interface UpdateInput extends WriteInput {
  /** The object to be stored. Its `metadata.managedFields` is modified in place. */
  readonly updated: KubeObject;
}

/**
 * Records a write in managedFields. A client may edit them, or clear them with [] or [{}]. If it
 * omits them, the live entries are used. It yields between its passes over the object.
 */
export function* recordUpdate(input: UpdateInput): Incremental<void> {
  const { live, updated } = input;
  const managers = currentManagers(input);
  // If a manager's API version no longer exists, kube-apiserver clears managedFields instead of
  // failing the update.
  if (findRemovedApiVersion(managers, input) !== undefined) {
    if (input.subresource !== 'scale') {
      setManagedFields(updated, undefined);
      return;
    }
    // A write to /scale is compared as a Scale, so the other managers are kept.
    for (const [id, { apiVersion }] of managers)
      if (input.apiVersions?.has(apiVersion) === false) managers.delete(id);
  }
  // A create starts tracking. An existing object whose managedFields were cleared is not tracked
  // again until its next server-side apply.
  if (live !== undefined && managers.size === 0) {
    setManagedFields(updated, undefined);
    return;
  }
  checkFieldLimit(input, updated);
  yield;
  if (managers.size === 0) {
    setManagedFields(updated, managedFieldsForCreate(input));
    return;
  }
  yield* recordChanges(input, managers);
  setManagedFields(updated, encodeManagers(managers));
}

export function setManagedFields(
  object: KubeObject,
  entries: ManagedFieldsEntry[] | undefined,
): void {
  if (entries === undefined) delete object.metadata.managedFields;
  else object.metadata.managedFields = entries;
}

function currentManagers({ live, updated, subresource }: UpdateInput): Managers {
  const liveEntries = live?.metadata.managedFields;
  const sent = updated.metadata.managedFields;
  // Most clients send back the entries that they read, which were validated when they were stored.
  if ((subresource ?? '') === '' && sent !== undefined && !equalJson(sent, liveEntries)) {
    if (isReset(sent)) return new Map();
    const managers = tryDecodeManagers(sent);
    if (managers !== undefined) return managers;
  }
  return decodeStoredManagers(liveEntries);
}

/** Returns undefined for malformed entries, which are treated as omitted. */
function tryDecodeManagers(entries: readonly ManagedFieldsEntry[]): Managers | undefined {
  try {
    return decodeClientManagers(entries);
  } catch {
    return undefined;
  }
}

const isReset = (entries: readonly ManagedFieldsEntry[]): boolean =>
  entries.length === 0 || (entries.length === 1 && Object.keys(entries[0] ?? {}).length === 0);

/** Returns the managedFields of a new object, whose creator owns all of its fields. */
function managedFieldsForCreate(input: UpdateInput): ManagedFieldsEntry[] | undefined {
  const fields = getCreatedFields(input, input.updated);
  return isEmpty(fields)
    ? undefined
    : [buildManagedFieldsEntry(createManager(writerOf(input), input.now, fields), fields)];
}

const writerOf = ({ manager, updated, subresource }: UpdateInput): Writer => ({
  name: manager === '' ? 'unknown' : manager,
  operation: 'Update',
  apiVersion: updated.apiVersion,
  subresource: subresource ?? '',
});

function* recordChanges(input: UpdateInput, managers: Managers): Incremental<void> {
  const { live, updated, type, now } = input;
  const filter = createFieldFilter(input);
  const before = live === undefined ? {} : withoutManagedFields(live);
  const changes = changesBetween(type, before, withoutManagedFields(updated), filter);
  yield;
  // No manager has the ID '', so the writer loses these fields too. It regains the written ones
  // below.
  removeFromOtherManagers(managers, changes, '');
  yield;
  const fields = stripUnownedFields(union(changes.modified, changes.added));
  if (!isEmpty(fields)) {
    const writer = writerOf(input);
    const id = managerId(writer);
    const owned = union(fields, managers.get(id)?.fields ?? {});
    managers.set(id, createManager(writer, now, owned));
  }
  capUpdateManagers(managers);
  yield;
}

/**
 * If `updated` differs from `live` only in its managedFields timestamps, restores the live entries
 * so that the write is detected as a no-op. Returns true if the objects are now equal.
 */
export function restoreTimestampsIfNoOp(live: KubeObject, updated: KubeObject): boolean {
  if (!hasSameContent(live, updated)) return false;
  const old = live.metadata.managedFields ?? [];
  const current = updated.metadata.managedFields ?? [];
  if (old.length !== current.length) return false;
  const unmatched = new Map(old.map((entry) => [entryKey(entry), entry]));
  const isSame = current.every((entry) =>
    equalJson(withoutTime(entry), withoutTime(unmatched.get(entryKey(entry)))),
  );
  if (isSame) setManagedFields(updated, live.metadata.managedFields);
  return isSame;
}

/** Ignores managedFields and resourceVersion. The status is compared first, as it changes most. */
function hasSameContent(live: KubeObject, updated: KubeObject): boolean {
  if (!equalJson(live['status'], updated['status'])) return false;
  const { managedFields, resourceVersion } = updated.metadata;
  const metadata = { ...live.metadata, managedFields, resourceVersion };
  return equalJson({ ...live, metadata }, updated);
}

const entryKey = ({ manager, operation, apiVersion, subresource }: ManagedFieldsEntry): string =>
  JSON.stringify([manager, operation, apiVersion, subresource]);

function withoutTime(entry: ManagedFieldsEntry | undefined): ManagedFieldsEntry {
  const rest = { ...entry };
  delete rest.time;
  return rest;
}
