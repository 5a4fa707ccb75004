// Attributes changes and fields to field managers, using managedFields. Timestamps have a
// resolution of one second, so two writes by one manager within a second may leave the entry
// unchanged.
import { parseTrustedJson, stringifyJson, toJson } from '../../apiserver/apimachinery/json/json.ts';
import { isJsonObject, type JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import { compareUtf8 } from '../../apiserver/apimachinery/utf8-compare.ts';

const secondLength = '2026-01-02T03:04:05'.length;

export interface ManagedEntry {
  readonly manager?: string;
  readonly operation?: string;
  readonly subresource?: string;
  readonly time?: string;
  readonly fieldsV1?: Fields;
}

/** A FieldsV1 set, such as `{"f:spec":{"f:replicas":{}}}`. An empty node covers the whole value. */
export interface Fields {
  readonly [element: string]: Fields;
}

export interface KubernetesObject {
  readonly kind?: string;
  readonly metadata?: {
    readonly resourceVersion?: string;
    readonly deletionTimestamp?: string;
    readonly managedFields?: readonly ManagedEntry[];
  };
}

const entriesOf = (object: KubernetesObject | undefined): readonly ManagedEntry[] =>
  object?.metadata?.managedFields ?? [];

const idOf = ({ manager, operation, subresource, time }: ManagedEntry): string =>
  JSON.stringify([manager, operation, subresource, time]);

const latestTime = (entries: readonly ManagedEntry[]): string | undefined =>
  entries
    .flatMap(({ time }) => time ?? [])
    .sort()
    .at(-1);

export interface WriteAuthors {
  readonly managers: readonly string[];
  /** The RFC 3339 time from managedFields, or undefined if none is recorded. */
  readonly time: string | undefined;
}

/**
 * Returns the managers of a change, which are those with new entries. If there are none, it falls
 * back to the entries from the same second as the change (`commitTime`). The result may be empty.
 */
export function writersOf(
  before: KubernetesObject | undefined,
  after: KubernetesObject,
  commitTime: string | undefined,
): WriteAuthors {
  const previousIds = new Set(entriesOf(before).map(idOf));
  const written = entriesOf(after).filter((entry) => !previousIds.has(idOf(entry)));
  const second = commitTime?.slice(0, secondLength);
  const sameSecond = entriesOf(after).filter(({ time }) => time?.slice(0, secondLength) === second);
  const writers = written.length > 0 || second === undefined ? written : sameSecond;
  return {
    managers: [...new Set(writers.map(({ manager = '' }) => manager))],
    time: latestTime(writers),
  };
}

/** Returns the managers with the most recent managedFields entry. */
export function lastWriterOf(object: KubernetesObject): WriteAuthors {
  const time = latestTime(entriesOf(object));
  // Compared with itself, the object has no new entries, so this selects those of that second.
  return time === undefined ? { managers: [], time } : writersOf(object, object, time);
}

/** The fields that one manager owns within a value. */
export interface FieldOwner {
  readonly manager: string;
  readonly time: string;
  readonly fields: Fields;
}

export const fieldOwners = (object: KubernetesObject): readonly FieldOwner[] =>
  entriesOf(object).map(({ manager = '', time = '', fieldsV1 = {} }) => ({
    manager,
    time,
    fields: fieldsV1,
  }));

/** Returns the owners of one field or list item, given its name and value. */
export type FindOwners = (name: string, value: unknown) => readonly FieldOwner[];

/** Indexes the owners of a map or list, so that finding those of a member takes constant time. */
export function indexOwners(owners: readonly FieldOwner[], isList: boolean): FindOwners {
  const indexed = owners.map((owner) => ({ owner, find: indexFields(owner.fields, isList) }));
  return (name, value) =>
    indexed.flatMap(({ owner, find }) => {
      const fields = find(name, value);
      return fields === undefined ? [] : [{ ...owner, fields }];
    });
}

type FindFields = (name: string, value: unknown) => Fields | undefined;

function indexFields(fields: Fields, isList: boolean): FindFields {
  // An empty set covers the whole value, and therefore each of its children.
  if (Object.keys(fields).length === 0) return () => fields;
  return isList ? indexItems(fields) : (name) => fields[`f:${name}`];
}

/** FieldsV1 names a list item by its value (`v:`) or by its key fields (`k:`). */
function indexItems(fields: Fields): FindFields {
  const byKeys = new Map<string, Fields>();
  /** The items of a list can differ in their key fields, because an absent one is left out. */
  const keyNames = new Map<string, readonly string[]>();
  let hasValues = false;
  for (const [element, itemFields] of Object.entries(fields)) {
    hasValues ||= element.startsWith('v:');
    if (!element.startsWith('k:')) continue;
    const keys = parseTrustedJson(element.slice(2));
    if (!isJsonObject(keys)) continue;
    const names = Object.keys(keys);
    keyNames.set(JSON.stringify(names), names);
    byKeys.set(formatKeys(keys, names), itemFields);
  }
  const mostSpecificFirst = [...keyNames.values()].sort((a, b) => b.length - a.length);
  return (_name, value) => {
    const item = toJson(value);
    if (hasValues) return fields[`v:${stringifyJson(item)}`];
    if (!isJsonObject(item)) return undefined;
    return mostSpecificFirst.flatMap((names) => byKeys.get(formatKeys(item, names)) ?? [])[0];
  };
}

const formatKeys = (item: JsonObject, names: readonly string[]): string =>
  stringifyJson(names.map((name) => [name, item[name] ?? null]));

/** Returns the owner that wrote most recently. */
export const latestOwner = (owners: readonly FieldOwner[]): FieldOwner | undefined =>
  [...owners].sort((a, b) => compareUtf8(a.time, b.time)).at(-1);

/** Returns the earliest owner, which is taken to have created the enclosing map or list. */
export const earliestOwner = (owners: readonly FieldOwner[]): readonly FieldOwner[] =>
  [...owners].sort((a, b) => compareUtf8(a.time, b.time)).slice(0, 1);
