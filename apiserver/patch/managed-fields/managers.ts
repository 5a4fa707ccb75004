// Decodes and encodes `metadata.managedFields`. A manager is identified by its name, operation,
// subresource and, for updates, API version. Unchanged entries are written back as they were read,
// so that clients see no spurious differences.
import { quote } from '../../apimachinery/api-error.ts';
import { compareUtf8 } from '../../apimachinery/utf8-compare.ts';
import { equalJson } from '../../apimachinery/json/json.ts';
import {
  isJsonObject,
  stringOrEmpty,
  type JsonObject,
  type ManagedFieldsEntry,
} from '../../apimachinery/kube-object.ts';
import { isEmpty, unionOf, type FieldSet } from './field-set.ts';
import { parseFieldsV1, toFieldsV1 } from './fields-v1.ts';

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
export const maxUpdateManagers = 10;
const ancientName = 'ancient-changes';

/** Returns the same identifier string as kube-apiserver, because conflicts are sorted by it. */
export function managerId(manager: Writer): string {
  const { name, operation, apiVersion, subresource } = manager;
  const first = name === '' ? '' : `"manager":${quoteName(name)},`;
  const version = operation === 'Update' ? `,"apiVersion":${quoteName(apiVersion)}` : '';
  const last = subresource === '' ? '' : `,"subresource":${quoteName(subresource)}`;
  return `{${first}"operation":"${operation}"${version}${last}}`;
}

/** Skips the escaping for ordinary names, because every write computes each manager's ID. */
const quoteName = (name: string): string => (/^[\w./-]*$/.test(name) ? `"${name}"` : quote(name));

/** The part of a manager that identifies it. */
export type Writer = Omit<Manager, 'time' | 'fields' | 'entry'>;

/** Names each field, because spreading an object and adding fields is slow in V8. */
export const createManager = (
  { name, operation, apiVersion, subresource }: Writer,
  time: string | undefined,
  fields: FieldSet,
  entry?: ManagedFieldsEntry,
): Manager => ({ name, operation, apiVersion, subresource, time, fields, entry });

/**
 * Decodes entries sent by a client.
 * @throws if an entry is malformed.
 */
export function decodeClientManagers(entries: readonly ManagedFieldsEntry[] | undefined): Managers {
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
    const fields = parseFieldsV1(entry.fieldsV1);
    // Stored entries are trusted later, so one with unknown or non-canonical elements is
    // re-encoded.
    const reusableEntry = equalJson(entry.fieldsV1, fields) ? entry : undefined;
    add(managers, entry, { operation, apiVersion }, fields, reusableEntry);
  }
  return managers;
}

/** Decodes the entries of a stored object, which were validated and canonicalized on write. */
export function decodeStoredManagers(entries: readonly ManagedFieldsEntry[] | undefined): Managers {
  const managers: Managers = new Map();
  for (const entry of entries ?? []) {
    const { operation, apiVersion, fieldsV1 } = entry;
    if (operation === undefined || apiVersion === undefined || !isJsonObject(fieldsV1)) continue;
    // Safe because a stored fieldsV1 consists only of nested objects.
    add(managers, entry, { operation, apiVersion }, fieldsV1 as FieldSet, entry);
  }
  return managers;
}

function add(
  managers: Managers,
  entry: ManagedFieldsEntry,
  { operation, apiVersion }: Pick<Manager, 'operation' | 'apiVersion'>,
  fields: FieldSet,
  reusableEntry: ManagedFieldsEntry | undefined,
): void {
  const writer = {
    name: stringOrEmpty(entry.manager),
    operation,
    apiVersion,
    subresource: stringOrEmpty(entry.subresource),
  };
  const time = stringOrEmpty(entry.time) || undefined;
  managers.set(managerId(writer), createManager(writer, time, fields, reusableEntry));
}

export function withFields(manager: Manager, fields: FieldSet): Manager {
  return fields === manager.fields ? manager : createManager(manager, manager.time, fields);
}

/** Encodes the managers in kube-apiserver's order. Returns undefined if none owns any fields. */
export function encodeManagers(managers: Managers): ManagedFieldsEntry[] | undefined {
  const written = [...managers.values()].filter(({ fields }) => !isEmpty(fields));
  if (written.length === 0) return undefined;
  return written.sort(compareManagers).map(encodeManager);
}

const compareManagers = (a: Manager, b: Manager): number =>
  compareUtf8(a.operation, b.operation) ||
  compareUtf8(a.time ?? '', b.time ?? '') ||
  compareUtf8(a.name, b.name) ||
  compareUtf8(a.apiVersion, b.apiVersion) ||
  compareUtf8(a.subresource, b.subresource);

function encodeManager(manager: Manager): ManagedFieldsEntry {
  const { entry, time, fields } = manager;
  if (entry !== undefined && stringOrEmpty(entry.time) === (time ?? '')) return entry;
  return buildManagedFieldsEntry(manager, toFieldsV1(fields));
}

/** Builds a managedFields entry. The keys of `fieldsV1` must already be in wire order. */
export function buildManagedFieldsEntry(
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
export function capUpdateManagers(managers: Managers): void {
  if (managers.size <= maxUpdateManagers) return;
  const updates = [...managers].filter(([, { operation }]) => operation === 'Update');
  let excess = updates.length - maxUpdateManagers;
  updates.sort(
    ([idA, a], [idB, b]) => compareUtf8(a.time ?? '', b.time ?? '') || compareUtf8(idA, idB),
  );
  const buckets = new Map<string, string[]>();
  for (const [id, manager] of updates) {
    if (excess <= 0) break;
    const ancientId = managerId(asAncient(manager));
    const ids = buckets.get(ancientId) ?? (managers.has(ancientId) ? [ancientId] : []);
    buckets.set(ancientId, ids);
    if (id === ancientId) continue;
    ids.push(id);
    // A bucket becomes one manager, so only its second and later members reduce the count.
    if (ids.length > 1) excess--;
  }
  for (const [ancientId, ids] of buckets) mergeIntoAncient(managers, ancientId, ids);
}

const asAncient = (manager: Manager): Manager => ({
  ...manager,
  name: ancientName,
  subresource: '',
  entry: undefined,
});

function mergeIntoAncient(managers: Managers, ancientId: string, ids: readonly string[]): void {
  const merged = ids.flatMap((id) => managers.get(id) ?? []);
  const newest = merged.at(-1);
  if (newest === undefined || merged.length < 2) return;
  for (const id of ids) managers.delete(id);
  const fields = unionOf(merged.map((manager) => manager.fields));
  managers.set(ancientId, { ...asAncient(newest), fields });
}
