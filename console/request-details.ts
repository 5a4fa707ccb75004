// Describes a write for the console: the fields set by defaulting and admission, and the store
// transaction.
import { stringifyJson, toJson } from '../apiserver/apimachinery/json/json.ts';
import { decodeUtf8 } from '../runtime/text/utf8.ts';
import type { Txn } from '../store/index.ts';
import { changedFields } from '../apiserver/apimachinery/json/diff.ts';
import { isJsonObject, type Json, type JsonObject } from '../apiserver/apimachinery/kube-object.ts';
import { parseYamlDocument } from '../apiserver/apimachinery/yaml/yaml.ts';
import type { EventOfType, FieldChange, FieldSource, SourcedLine } from './events.ts';
import { getObject, getString, getStringMap } from '../apiserver/apimachinery/field-accessors.ts';
import { parseObject } from './stored-value.ts';
import { stringifyYaml } from '../apiserver/apimachinery/yaml/writer.ts';

interface WriteDescription {
  readonly payload: Omit<EventOfType<'txn'>, 'type' | 'at' | 'member' | 'id'>;
  /** The value to store, or undefined for a delete. */
  readonly value: Uint8Array | undefined;
}

export interface DiffLimits {
  readonly maxFields: number;
  readonly maxValueLength: number;
}

export const shortDiff: DiffLimits = { maxFields: 200, maxValueLength: 200 };
export const wholeDiff: DiffLimits = { maxFields: Infinity, maxValueLength: Infinity };
const maxLines = 200;
/**
 * Larger objects are not compared. The diff would be too long to read and would take longer than
 * the request.
 */
export const maxComparedBytes = 64 * 1024;

/**
 * Returns undefined if the transaction writes nothing. By convention, its first operation is the
 * one on the requested object.
 */
export function describeWrite({ compare, success }: Txn): WriteDescription | undefined {
  const [primary, ...others] = success;
  // With an external etcd, a controller's write is nested in a transaction that checks its term.
  if (primary?.type === 'txn') return describeWrite(primary.txn);
  if (primary?.type !== 'put' && primary?.type !== 'delete') return undefined;
  const [condition] = compare;
  const expected = condition?.target === 'mod' ? condition.number : 0;
  const value = primary.type === 'put' ? primary.value : undefined;
  return {
    value,
    payload: {
      key: decodeUtf8(primary.key),
      expected,
      deletes: value === undefined,
      bytes: value?.length ?? 0,
      others: others.length,
    },
  };
}

/**
 * Redacts a Secret's data. Annotations are removed too, because kubectl's last-applied annotation
 * contains the data.
 */
function redact(kind: Json | undefined, object: JsonObject): JsonObject {
  if (kind !== 'Secret') return object;
  const metadata = getObject(object, 'metadata');
  const withoutData = { ...object, data: undefined, stringData: undefined };
  return { ...withoutData, metadata: metadata && { ...metadata, annotations: undefined } };
}

/**
 * Compares the object that the client sent with the stored one. A PATCH yields no changes, because
 * its body is not a whole object.
 */
export function defaultedFields(
  method: string,
  sent: Uint8Array | undefined,
  stored: Uint8Array | undefined,
): readonly FieldChange[] {
  if (sent === undefined || stored === undefined || method === 'PATCH') return [];
  if (sent.length > maxComparedBytes || stored.length > maxComparedBytes) return [];
  const [before, after] = [parseBody(sent), parseObject(stored)].map(withoutManagedFields);
  return before && after ? diffObjects(after['kind'], before, after) : [];
}

/** Returns the YAML of a new object other than a Secret, with the source of each line. */
export function sourcesOfFields(
  body: Uint8Array | undefined,
  versions: readonly (readonly [FieldSource, unknown])[],
  stored: Uint8Array | undefined,
): readonly SourcedLine[] {
  if (body === undefined || stored === undefined || versions.length === 0) return [];
  const object = withoutManagedFields(parseObject(stored));
  if (object?.['kind'] === undefined || object['kind'] === 'Secret') return [];
  return attributeLines(object, [['client', parseBody(body) ?? {}], ...versions]);
}

/** Returns the resourceVersion in a request body, or undefined if it has none. */
export function sentResourceVersion(body: Uint8Array | undefined): number | undefined {
  if (body === undefined || body.length > maxComparedBytes) return undefined;
  const version = Number(getString(parseBody(body), 'metadata', 'resourceVersion'));
  return version > 0 ? version : undefined;
}

/** Returns the changed fields. `kind` determines what is redacted. */
export const diffObjects = (
  kind: Json | undefined,
  before: JsonObject,
  after: JsonObject,
  { maxFields, maxValueLength } = shortDiff,
): readonly FieldChange[] =>
  changedFields(redact(kind, before), redact(kind, after), maxFields).map(
    ({ path, before: old, after: newValue }) => ({
      path,
      ...(old !== undefined && { old: truncateValue(old, maxValueLength) }),
      ...(newValue !== undefined && { new: truncateValue(newValue, maxValueLength) }),
    }),
  );

const hiddenValue = '(hidden)';

/** Names the changed keys and annotations of a Secret, which `diffObjects` leaves out. */
export function diffSecretValues(
  before: JsonObject,
  after: JsonObject,
  { maxFields }: DiffLimits,
): readonly FieldChange[] {
  const valuesOf = (secret: JsonObject) => ({
    data: getStringMap(secret, 'data'),
    metadata: { annotations: getStringMap(secret, 'metadata', 'annotations') },
  });
  return changedFields(valuesOf(before), valuesOf(after), maxFields).map((change) => ({
    path: change.path,
    ...(change.before !== undefined && { old: hiddenValue }),
    ...(change.after !== undefined && { new: hiddenValue }),
  }));
}

/** The server accepts JSON, protobuf and YAML bodies. */
function parseBody(body: Uint8Array): JsonObject | undefined {
  try {
    const object = parseObject(body) ?? parseYamlDocument(decodeUtf8(body));
    return isJsonObject(object) ? object : undefined;
  } catch {
    return undefined;
  }
}

/** Removes managedFields, which are often longer than the object and irrelevant here. */
export function withoutManagedFields(object: JsonObject | undefined): JsonObject | undefined {
  const metadata = getObject(object, 'metadata');
  return metadata && { ...object, metadata: { ...metadata, managedFields: undefined } };
}

function truncateValue(value: unknown, maxValueLength: number): string {
  if (value === undefined) return '';
  const text = typeof value === 'string' ? value : stringifyJson(toJson(value));
  return text.length <= maxValueLength ? text : `${text.slice(0, maxValueLength - 1)}…`;
}

/** Returns each line of the YAML, with a text that also identifies its parents. */
function linesOf(object: unknown): { readonly text: string; readonly identity: string }[] {
  // Safe because the objects were parsed from JSON or YAML.
  const lines = stringifyYaml(object as Json)
    .trimEnd()
    .split('\n');
  const parents: { readonly depth: number; readonly identity: string }[] = [];
  return lines.map((text) => {
    // Which field of a list item has the dash depends on the other fields.
    const depth = text.search(/(?!- )\S|$/);
    while ((parents.at(-1)?.depth ?? -1) >= depth) parents.pop();
    const identity = `${parents.at(-1)?.identity ?? ''}\n${text.slice(depth)}`;
    parents.push({ depth, identity });
    return { text, identity };
  });
}

/**
 * A line belongs to the first version of the object that has it, or else to the server.
 * @param versions The object after each step, in the order of the steps.
 */
function attributeLines(
  stored: unknown,
  versions: readonly (readonly [FieldSource, unknown])[],
): readonly SourcedLine[] {
  const steps = versions.map(([source, object]) => ({
    source,
    identities: new Set(linesOf(object).map(({ identity }) => identity)),
  }));
  const lines = linesOf(stored).map(({ text, identity }) => ({
    text,
    source: steps.find(({ identities }) => identities.has(identity))?.source ?? 'server',
  }));
  return lines.length <= maxLines ? lines : [];
}
