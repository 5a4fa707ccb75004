// What a write became on its way: the fields that were filled in, and what it asks of the store.
import type { Txn } from '../../store/index.js';
import { changedFields } from '../apimachinery/json/diff.js';
import { parseYamlDocument } from '../apimachinery/yaml/yaml.js';
import type { Fact, FieldChange } from './events.js';

interface Asked {
  readonly told: Omit<Extract<Fact, { type: 'asks' }>, 'type' | 'at' | 'member' | 'id'>;
  /** What is to be stored; undefined: it deletes. */
  readonly value: Uint8Array | undefined;
}

const decoder = new TextDecoder();
const fieldsMax = 200;
const valueMax = 200;
/** Nobody reads the differences of more, and they would take longer than the request. */
const comparedBytesMax = 64 * 1024;

/** Undefined: it writes nothing. Its first operation is the object's own (apiserver/storage/preconditions.ts). */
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

/** What of a Secret may be seen by who looks on; annotations may hold all that kubectl applied. */
function shownOf(kind: unknown, object: unknown): unknown {
  if (kind !== 'Secret' || typeof object !== 'object' || object === null) return object;
  const shown = { ...object, data: undefined, stringData: undefined };
  if (!('metadata' in shown) || typeof shown.metadata !== 'object') return shown;
  return { ...shown, metadata: { ...shown.metadata, annotations: undefined } };
}

/** Between the whole object that was sent and the one that is stored. A patch is no object: its changes are the key's. */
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

/** `kind`: of the object, for what must not be shown of it. */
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
    // It has passed the server's own reading, which takes YAML, too.
    try {
      return parseYamlDocument(text);
    } catch {
      return undefined;
    }
  }
}

/** managedFields say who owns what: longer than the object, and of no use here. */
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
