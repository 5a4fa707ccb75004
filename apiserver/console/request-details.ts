// Describes a write for the console: the fields set by defaulting and admission, and the store
// transaction.
import type { Txn } from '../../store/index.js';
import { changedFields } from '../apimachinery/json/diff.js';
import { parseYamlDocument } from '../apimachinery/yaml/yaml.js';
import type { Fact, FieldChange } from './events.js';

interface Asked {
  readonly told: Omit<Extract<Fact, { type: 'asks' }>, 'type' | 'at' | 'member' | 'id'>;
  /** The value to store, or undefined for a delete. */
  readonly value: Uint8Array | undefined;
}

const decoder = new TextDecoder();
const fieldsMax = 200;
const valueMax = 200;
/**
 * Larger objects are not compared. The diff would be too long to read and would take longer than
 * the request.
 */
const comparedBytesMax = 64 * 1024;

/**
 * Returns undefined if the transaction writes nothing. By convention, its first operation is the
 * one on the requested object.
 */
export function askOf({ compare, success }: Txn): Asked | undefined {
  const [own, ...others] = success;
  if (own?.type !== 'put' && own?.type !== 'delete') return undefined;
  const [condition] = compare;
  const expected = condition?.target === 'mod' ? condition.number : 0;
  const value = own.type === 'put' ? own.value : undefined;
  return {
    value,
    told: {
      key: decoder.decode(own.key),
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
function shownOf(kind: unknown, object: unknown): unknown {
  if (kind !== 'Secret' || typeof object !== 'object' || object === null) return object;
  const shown = { ...object, data: undefined, stringData: undefined };
  if (!('metadata' in shown) || typeof shown.metadata !== 'object') return shown;
  return { ...shown, metadata: { ...shown.metadata, annotations: undefined } };
}

/**
 * Compares the object that the client sent with the stored one. A PATCH yields no changes, because
 * its body is not a whole object.
 */
export function filledFields(
  method: string,
  sent: { readonly body: Uint8Array; readonly contentType: string } | undefined,
  stored: Uint8Array | undefined,
): readonly FieldChange[] {
  if (sent === undefined || stored === undefined || method === 'PATCH') return [];
  if (sent.body.length > comparedBytesMax || stored.length > comparedBytesMax) return [];
  const before = withoutOwners(objectOf(sent.body));
  const after = withoutOwners(objectOf(stored));
  if (before === undefined || after === undefined) return [];
  const kind = 'kind' in after ? after.kind : undefined;
  return changesOf(kind, before, after);
}

/** Returns the changed fields. `kind` determines what is redacted. */
export const changesOf = (kind: unknown, before: unknown, after: unknown): readonly FieldChange[] =>
  changedFields(shownOf(kind, before), shownOf(kind, after), fieldsMax).map(
    ({ path, before: old, after: now }) => ({
      path,
      ...(old !== undefined && { old: short(old) }),
      ...(now !== undefined && { new: short(now) }),
    }),
  );

function objectOf(bytes: Uint8Array): unknown {
  const text = decoder.decode(bytes);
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
export function withoutOwners(object: unknown): object | undefined {
  if (typeof object !== 'object' || object === null || !('metadata' in object)) return undefined;
  const { metadata } = object;
  if (typeof metadata !== 'object' || metadata === null) return object;
  return { ...object, metadata: { ...metadata, managedFields: undefined } };
}

export function short(value: unknown): string {
  const text =
    typeof value === 'string' ? value : ((JSON.stringify(value) as string | undefined) ?? '');
  return text.length <= valueMax ? text : `${text.slice(0, valueMax - 1)}…`;
}
