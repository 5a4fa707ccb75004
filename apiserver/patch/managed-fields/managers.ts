// Decodes and encodes `metadata.managedFields`. A manager is identified by its name, operation,
// subresource and, for updates, API version. Unchanged entries are written back as they were read,
// so that clients see no spurious differences.
import { quote } from '../../apimachinery/api-error.js';
import { compareText } from '../../apimachinery/utf8-compare.js';
import { equalJson } from '../../apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type ManagedFieldsEntry,
} from '../../apimachinery/kube-object.js';
import type { Steps } from '../../apimachinery/incremental.js';
import { isEmpty, unionOf, type FieldSet } from './field-set.js';
import { readFieldSet, toFieldsV1 } from './fields-v1.js';

export interface Manager {
  readonly name: string;
  readonly operation: 'Apply' | 'Update';
  readonly apiVersion: string;
  readonly subresource: string;
  /** An RFC 3339 time with second precision, or undefined if the entry has none. */
  readonly time: string | undefined;
  readonly fields: FieldSet;
  /** The entry that this was decoded from. Cleared when the fields change. */
  readonly entry?: ManagedFieldsEntry | undefined;
}

export type Managers = Map<string, Manager>;

/** Above this many Update managers, the oldest are merged into one named ancient-changes. */
export const updateManagersMax = 10;
const ancientName = 'ancient-changes';

/** Returns the same identifier string as kube-apiserver, because conflicts are sorted by it. */
export function managerId(manager: Omit<Manager, 'time' | 'fields' | 'entry'>): string {
  const { name, operation, apiVersion, subresource } = manager;
  const members = [`"operation":"${operation}"`];
  if (name !== '') members.unshift(`"manager":${quote(name)}`);
  if (operation === 'Update') members.push(`"apiVersion":${quote(apiVersion)}`);
  if (subresource !== '') members.push(`"subresource":${quote(subresource)}`);
  return `{${members.join(',')}}`;
}

/**
 * Decodes entries sent by a client.
 * @throws if an entry is malformed.
 */
export function readManagers(entries: readonly ManagedFieldsEntry[] | undefined): Managers {
  const managers: Managers = new Map();
  for (const entry of entries ?? []) {
    const { operation, apiVersion } = entry;
    if (operation !== 'Apply' && operation !== 'Update')
      throw new Error('operation must be `Apply` or `Update`');
    if (typeof apiVersion !== 'string' || apiVersion === '')
      throw new Error('apiVersion must not be empty');
    // Widened to string, because a client can send any value.
    const fieldsType: string = entry.fieldsType ?? '';
    if (fieldsType !== 'FieldsV1') throw new Error(`invalid fieldsType ${quote(fieldsType)}`);
    const fields = readFieldSet(entry.fieldsV1);
    // Stored entries are trusted later, so one with unknown or non-canonical elements is
    // re-encoded.
    const kept = equalJson(entry.fieldsV1, fields) ? entry : undefined;
    add(managers, { ...described(entry), operation, apiVersion, fields, entry: kept });
  }
  return managers;
}

/** Decodes the entries of a stored object, which were validated and canonicalized on write. */
export function storedManagers(entries: readonly ManagedFieldsEntry[] | undefined): Managers {
  const managers: Managers = new Map();
  for (const entry of entries ?? []) {
    const { operation, apiVersion, fieldsV1 } = entry;
    if (operation === undefined || apiVersion === undefined || !isJsonObject(fieldsV1)) continue;
    // Safe because a stored fieldsV1 consists only of nested objects.
    add(managers, { ...described(entry), operation, apiVersion, fields: fieldsV1 as FieldSet });
  }
  return managers;
}

function described(
  entry: ManagedFieldsEntry,
): Pick<Manager, 'name' | 'subresource' | 'time' | 'entry'> {
  return {
    name: textOf(entry.manager),
    subresource: textOf(entry.subresource),
    time: textOf(entry.time) || undefined,
    entry,
  };
}

const add = (managers: Managers, manager: Manager): void => {
  managers.set(managerId(manager), manager);
};

const textOf = (value: Json | undefined): string => (typeof value === 'string' ? value : '');

/** Returns the manager with a different field set. */
export function withFields(manager: Manager, fields: FieldSet): Manager {
  return fields === manager.fields ? manager : { ...manager, fields, entry: undefined };
}

/** Like `encodeManagers`, but yields while encoding large field sets. */
export function* writeInSteps(managers: Managers): Steps<ManagedFieldsEntry[] | undefined> {
  const later: Steps<void>[] = [];
  const entries = writeManagers(managers, later);
  for (const steps of later) yield* steps;
  return entries;
}

/**
 * Encodes the managers in kube-apiserver's order. Returns undefined if none owns any fields. See
 * `toFieldsV1` for `deferred`.
 */
export function writeManagers(
  managers: Managers,
  later?: Steps<void>[],
): ManagedFieldsEntry[] | undefined {
  const written = [...managers.values()].filter(({ fields }) => !isEmpty(fields));
  if (written.length === 0) return undefined;
  return written.sort(compareManagers).map((manager) => writeManager(manager, later));
}

const compareManagers = (a: Manager, b: Manager): number =>
  compareText(a.operation, b.operation) ||
  compareText(a.time ?? '', b.time ?? '') ||
  compareText(a.name, b.name) ||
  compareText(a.apiVersion, b.apiVersion) ||
  compareText(a.subresource, b.subresource);

function writeManager(manager: Manager, later: Steps<void>[] | undefined): ManagedFieldsEntry {
  const { entry, time, fields } = manager;
  if (entry !== undefined && textOf(entry.time) === (time ?? '')) return entry;
  return entryOf(manager, toFieldsV1(fields, later));
}

/** Builds a managedFields entry. The keys of `fieldsV1` must already be in wire order. */
export function entryOf(
  manager: Omit<Manager, 'fields' | 'entry'>,
  fieldsV1: JsonObject,
): ManagedFieldsEntry {
  const { name, operation, apiVersion, time, subresource } = manager;
  const written: ManagedFieldsEntry = name === '' ? {} : { manager: name };
  written.operation = operation;
  written.apiVersion = apiVersion;
  if (time !== undefined) written.time = time;
  written.fieldsType = 'FieldsV1';
  written.fieldsV1 = fieldsV1;
  if (subresource !== '') written.subresource = subresource;
  return written;
}

/**
 * Merges the oldest Update managers, per API version, until their number is within the limit. The
 * first of each version joins the existing ancient-changes entry, or becomes it.
 */
export function* capUpdates(managers: Managers): Steps<void> {
  const updates = [...managers].filter(([, { operation }]) => operation === 'Update');
  let excess = updates.length - updateManagersMax;
  if (excess <= 0) return;
  updates.sort(
    ([idA, a], [idB, b]) => compareText(a.time ?? '', b.time ?? '') || compareText(idA, idB),
  );
  const folded = new Map<string, string[]>();
  for (const [id, manager] of updates) {
    if (excess <= 0) break;
    const ancientId = managerId(ancient(manager));
    const ids = folded.get(ancientId) ?? (managers.has(ancientId) ? [ancientId] : []);
    folded.set(ancientId, ids);
    if (id !== ancientId && ids.push(id) > 1) excess--;
  }
  for (const [ancientId, ids] of folded) {
    yield;
    fold(managers, ancientId, ids);
  }
}

const ancient = (manager: Manager): Manager => ({
  ...manager,
  name: ancientName,
  subresource: '',
  entry: undefined,
});

function fold(managers: Managers, ancientId: string, ids: readonly string[]): void {
  const parts = ids.flatMap((id) => managers.get(id) ?? []);
  const youngest = parts.at(-1);
  if (youngest === undefined || parts.length < 2) return;
  for (const id of ids) managers.delete(id);
  const fields = unionOf(parts.map((manager) => manager.fields));
  managers.set(ancientId, { ...ancient(youngest), fields });
}
