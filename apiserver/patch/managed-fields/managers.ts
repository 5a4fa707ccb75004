// Managers: who owns which fields of one object, read from and written to metadata.managedFields. A manager is
// told apart by name, operation, subresource and, for updates, API version. Entries nobody changes are written
// back as they were read: clients that compare objects see no change where there is none.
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
  /** RFC 3339, seconds; undefined in entries of unknown age. */
  readonly time: string | undefined;
  readonly fields: FieldSet;
  /** What it was read from, as long as the fields are the same. */
  readonly entry?: ManagedFieldsEntry | undefined;
}

export type Managers = Map<string, Manager>;

/** More entries than this from updates are folded into one called ancient-changes. */
export const updateManagersMax = 10;
const ancientName = 'ancient-changes';

/** The text of the real server's identifier: conflicts are listed in its order. */
export function managerId(manager: Omit<Manager, 'time' | 'fields' | 'entry'>): string {
  const { name, operation, apiVersion, subresource } = manager;
  const members = [`"operation":"${operation}"`];
  if (name !== '') members.unshift(`"manager":${quote(name)}`);
  if (operation === 'Update') members.push(`"apiVersion":${quote(apiVersion)}`);
  if (subresource !== '') members.push(`"subresource":${quote(subresource)}`);
  return `{${members.join(',')}}`;
}

/** From a client: throws when an entry is malformed. */
export function readManagers(entries: readonly ManagedFieldsEntry[] | undefined): Managers {
  const managers: Managers = new Map();
  for (const entry of entries ?? []) {
    const { operation, apiVersion } = entry;
    if (operation !== 'Apply' && operation !== 'Update')
      throw new Error('operation must be `Apply` or `Update`');
    if (typeof apiVersion !== 'string' || apiVersion === '')
      throw new Error('apiVersion must not be empty');
    // What a client sent may be any text.
    const fieldsType: string = entry.fieldsType ?? '';
    if (fieldsType !== 'FieldsV1') throw new Error(`invalid fieldsType ${quote(fieldsType)}`);
    const fields = readFieldSet(entry.fieldsV1);
    // What is stored is believed: an entry with more than was understood, or in another spelling, is written anew.
    const kept = equalJson(entry.fieldsV1, fields) ? entry : undefined;
    add(managers, { ...described(entry), operation, apiVersion, fields, entry: kept });
  }
  return managers;
}

/** From a stored object: its entries were checked and made canonical when they were written. */
export function storedManagers(entries: readonly ManagedFieldsEntry[] | undefined): Managers {
  const managers: Managers = new Map();
  for (const entry of entries ?? []) {
    const { operation, apiVersion, fieldsV1 } = entry;
    if (operation === undefined || apiVersion === undefined || !isJsonObject(fieldsV1)) continue;
    // fieldsV1 is nothing but nested objects.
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

/** The same manager with other fields. */
export function withFields(manager: Manager, fields: FieldSet): Manager {
  return fields === manager.fields ? manager : { ...manager, fields, entry: undefined };
}

/** As writeManagers; large sets of fields take steps of their own. */
export function* writeInSteps(managers: Managers): Steps<ManagedFieldsEntry[] | undefined> {
  const later: Steps<void>[] = [];
  const entries = writeManagers(managers, later);
  for (const steps of later) yield* steps;
  return entries;
}

/** Entries in the real server's order; undefined when there is nothing to tell. `later`: see toFieldsV1. */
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

/** `fieldsV1`: the manager's fields in the wire's order. */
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
 * Folds the oldest updates together, API version by API version, until no more than the limit are left. The first of a
 * version joins the entry of earlier times, or becomes it.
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
