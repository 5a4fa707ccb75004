// Describes a write for the console: the fields set by defaulting and admission, and the store
// transaction.
import { decodeUtf8 } from '../runtime/utf8.js';
import type { Txn } from '../store/index.js';
import { changedFields } from '../apiserver/apimachinery/json/diff.js';

import { isJsonObject, type Json } from '../apiserver/apimachinery/kube-object.js';
import { parseYamlDocument } from '../apiserver/apimachinery/yaml/yaml.js';
import { protobufToJson } from '../apiserver/storage/stored-protobuf.js';
import type { ConsoleEvent, FieldChange, FieldSource, SourcedLine } from './events.js';
import { attributeLines } from './field-sources.js';

interface WriteDescription {
  readonly payload: Omit<Extract<ConsoleEvent, { type: 'txn' }>, 'type' | 'at' | 'member' | 'id'>;
  /** The value to store, or undefined for a delete. */
  readonly value: Uint8Array | undefined;
}

const maxFields = 200;
const maxValueLength = 200;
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
function redact(kind: unknown, object: unknown): unknown {
  if (kind !== 'Secret' || typeof object !== 'object' || object === null) return object;
  const redacted = { ...object, data: undefined, stringData: undefined };
  if (!('metadata' in redacted) || typeof redacted.metadata !== 'object') return redacted;
  return { ...redacted, metadata: { ...redacted.metadata, annotations: undefined } };
}

/**
 * Compares the object that the client sent with the stored one. A PATCH yields no changes, because
 * its body is not a whole object.
 */
export function defaultedFields(
  method: string,
  sent: { readonly body: Uint8Array; readonly contentType: string } | undefined,
  stored: Uint8Array | undefined,
): readonly FieldChange[] {
  if (sent === undefined || stored === undefined || method === 'PATCH') return [];
  if (sent.body.length > maxComparedBytes || stored.length > maxComparedBytes) return [];
  const before = withoutManagedFields(parseJsonOrYaml(protobufToJson(sent.body)));
  const after = withoutManagedFields(parseJsonOrYaml(stored));
  if (before === undefined || after === undefined) return [];
  const kind = 'kind' in after ? after.kind : undefined;
  return diffObjects(kind, before, after);
}

/** Returns the YAML of a new object other than a Secret, with the source of each line. */
export function sourcesOfFields(
  body: Uint8Array | undefined,
  versions: readonly (readonly [FieldSource, unknown])[],
  stored: Uint8Array | undefined,
): readonly SourcedLine[] {
  if (body === undefined || stored === undefined || versions.length === 0) return [];
  const sent = parseJsonOrYaml(protobufToJson(body)) ?? {};
  const object = withoutManagedFields(parseJsonOrYaml(stored));
  if (object === undefined || !('kind' in object) || object.kind === 'Secret') return [];
  return attributeLines(object, [['client', sent], ...versions]);
}

/** Returns the resourceVersion in a request body, or undefined if it has none. */
export function sentResourceVersion(body: Uint8Array | undefined): number | undefined {
  if (body === undefined || body.length > maxComparedBytes) return undefined;
  // Safe because the parsers return JSON values.
  const object = parseJsonOrYaml(protobufToJson(body)) as Json | undefined;
  const metadata = isJsonObject(object) ? object['metadata'] : undefined;
  const version = isJsonObject(metadata) ? Number(metadata['resourceVersion']) : 0;
  return version > 0 ? version : undefined;
}

/** Returns the changed fields. `kind` determines what is redacted. */
export const diffObjects = (
  kind: unknown,
  before: unknown,
  after: unknown,
): readonly FieldChange[] =>
  changedFields(redact(kind, before), redact(kind, after), maxFields).map(
    ({ path, before: old, after: newValue }) => ({
      path,
      ...(old !== undefined && { old: truncateValue(old) }),
      ...(newValue !== undefined && { new: truncateValue(newValue) }),
    }),
  );

function parseJsonOrYaml(bytes: Uint8Array): unknown {
  const text = decodeUtf8(bytes);
  try {
    return JSON.parse(text);
  } catch {
    // The server also accepts YAML bodies.
    try {
      return parseYamlDocument(text);
    } catch {
      return undefined;
    }
  }
}

/** Removes managedFields, which are often longer than the object and irrelevant here. */
export function withoutManagedFields(object: unknown): object | undefined {
  if (typeof object !== 'object' || object === null || !('metadata' in object)) return undefined;
  const { metadata } = object;
  if (typeof metadata !== 'object' || metadata === null) return object;
  return { ...object, metadata: { ...metadata, managedFields: undefined } };
}

export function truncateValue(value: unknown): string {
  const text =
    typeof value === 'string' ? value : ((JSON.stringify(value) as string | undefined) ?? '');
  return text.length <= maxValueLength ? text : `${text.slice(0, maxValueLength - 1)}…`;
}
