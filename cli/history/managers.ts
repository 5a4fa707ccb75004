// Attributes changes and fields to field managers, using managedFields. Timestamps have a
// resolution of one second, so two writes by one manager within a second may leave the entry
// unchanged.
import { stringifyJson, toJson } from '../../apiserver/apimachinery/json/json.js';
import { compareUtf8 } from '../../apiserver/apimachinery/utf8-compare.js';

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

/** Narrows the owners of a value to those of one of its fields or list items. */
export function childOwners(
  owners: readonly FieldOwner[],
  name: string,
  value: unknown,
  isItem: boolean,
): readonly FieldOwner[] {
  return owners.flatMap((owner) => {
    // An empty set covers the whole value, and therefore each of its children.
    if (Object.keys(owner.fields).length === 0) return [owner];
    const fields = isItem ? itemFields(owner.fields, value) : owner.fields[`f:${name}`];
    return fields === undefined ? [] : [{ ...owner, fields }];
  });
}

/** FieldsV1 names a list item by its value (`v:`) or by its key fields (`k:`). */
function itemFields(fields: Fields, item: unknown): Fields | undefined {
  const found = Object.keys(fields).find((element) => {
    if (element.startsWith('v:')) return element.slice(2) === stringifyJson(toJson(item));
    return element.startsWith('k:') && hasKeys(item, JSON.parse(element.slice(2)));
  });
  return found === undefined ? undefined : fields[found];
}

const hasKeys = (item: unknown, keys: unknown): boolean => {
  if (typeof item !== 'object' || item === null || typeof keys !== 'object') return false;
  const members = new Map<string, unknown>(Object.entries(item));
  return Object.entries(keys ?? {}).every(([name, value]) => members.get(name) === value);
};

/** Returns the owner that wrote most recently. */
export const latestOwner = (owners: readonly FieldOwner[]): FieldOwner | undefined =>
  [...owners].sort((a, b) => compareUtf8(a.time, b.time)).at(-1);

/** Returns the earliest owner, which is taken to have created the enclosing map or list. */
export const earliestOwner = (owners: readonly FieldOwner[]): readonly FieldOwner[] =>
  [...owners].sort((a, b) => compareUtf8(a.time, b.time)).slice(0, 1);
