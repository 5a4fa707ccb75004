// Who set what, by an object's managedFields: each entry names a program, when it last changed something, and the fields it owns.
// Two changes of one program within a second leave the same entry: then its fields tell.
import { stringifyJson, toJson } from '../../apiserver/apimachinery/json/json.js';
import { compareText } from '../../apiserver/apimachinery/utf8-compare.js';

const secondLength = '2026-01-02T03:04:05'.length;

export interface ManagedEntry {
  readonly manager?: string;
  readonly operation?: string;
  readonly subresource?: string;
  readonly time?: string;
  readonly fieldsV1?: Fields;
}

/** `{"f:spec":{"f:containers":{"k:{\"name\":\"web\"}":{"f:image":{}}}}}`; without members: all that is there. */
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

const newestOf = (entries: readonly ManagedEntry[]): string | undefined =>
  entries
    .flatMap(({ time }) => time ?? [])
    .sort()
    .at(-1);

export interface Writers {
  readonly managers: readonly string[];
  /** RFC 3339, as they have noted it; undefined: not at all. */
  readonly time: string | undefined;
}

/**
 * The programs that made `after` of `before`: those with new entries. Without any it was a program that had written in the same second
 * already, if that is when it happened (`at`), or nobody knows.
 */
export function writersOf(
  before: KubernetesObject | undefined,
  after: KubernetesObject,
  at: string | undefined,
): Writers {
  const known = new Set(entriesOf(before).map(idOf));
  const written = entriesOf(after).filter((entry) => !known.has(idOf(entry)));
  const second = at?.slice(0, secondLength);
  const sameSecond = entriesOf(after).filter(({ time }) => time?.slice(0, secondLength) === second);
  const writers = written.length > 0 || second === undefined ? written : sameSecond;
  return {
    managers: [...new Set(writers.map(({ manager = '' }) => manager))],
    time: newestOf(writers),
  };
}

/** The last one that is still in its fields. */
export function lastWriterOf(object: KubernetesObject): Writers {
  const time = newestOf(entriesOf(object));
  return time === undefined ? { managers: [], time } : writersOf(object, object, time);
}

/** What a program owns of one value and what is in it. */
export interface Claim {
  readonly manager: string;
  readonly time: string;
  readonly fields: Fields;
}

export const claimsOn = (object: KubernetesObject): readonly Claim[] =>
  entriesOf(object).map(({ manager = '', time = '', fieldsV1 = {} }) => ({
    manager,
    time,
    fields: fieldsV1,
  }));

/** Of the claims on a value those on a member of it. */
export function claimsBelow(
  claims: readonly Claim[],
  name: string,
  value: unknown,
  isItem: boolean,
): readonly Claim[] {
  return claims.flatMap((claim) => {
    if (Object.keys(claim.fields).length === 0) return [claim];
    const fields = isItem ? itemFields(claim.fields, value) : claim.fields[`f:${name}`];
    return fields === undefined ? [] : [{ ...claim, fields }];
  });
}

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

/** Of several who own it, the one who wrote last. */
export const ownerOf = (claims: readonly Claim[]): Claim | undefined =>
  [...claims].sort((a, b) => compareText(a.time, b.time)).at(-1);

/** Of several who own parts of it, the one who was there first: he made what the others put theirs into. */
export const founderOf = (claims: readonly Claim[]): readonly Claim[] =>
  [...claims].sort((a, b) => compareText(a.time, b.time)).slice(0, 1);
