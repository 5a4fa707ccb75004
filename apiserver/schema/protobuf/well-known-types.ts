// Converts messages that are not objects in JSON: times, quantities, IntOrString and raw JSON.
import { stringifyJson } from '../../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import { formatTime } from '../../apimachinery/time.ts';
import { WireError } from '../../../runtime/protobuf/wire-reader.ts';

export interface PlainForm {
  /**
   * Converts a message's fields to JSON. Returns undefined for unset values, such as an empty time.
   */
  readonly toJson: (fields: JsonObject) => Json | undefined;
  readonly toFields: (value: Json) => JsonObject;
}

const stringList: PlainForm = {
  toJson: ({ items }) => items ?? [],
  toFields: (items) => ({ items }),
};

export const plainForms: Readonly<Record<string, PlainForm>> = {
  'meta.v1.Time': {
    toJson: (time) => formatTimestamp(time, 0),
    toFields: (text) => timeFields(text, 0),
  },
  'meta.v1.MicroTime': {
    toJson: (time) => formatTimestamp(time, 6),
    toFields: (text) => timeFields(text, 6),
  },
  'resource.Quantity': {
    toJson: ({ string: text }) => text ?? '0',
    // A quantity that has not been canonicalized may be a number.
    toFields: (quantity) => ({
      string: typeof quantity === 'string' ? quantity : stringifyJson(quantity),
    }),
  },
  'intstr.IntOrString': {
    toJson: ({ type, intVal, strVal }) => (type === 1 ? (strVal ?? '') : (intVal ?? 0)),
    toFields: (value) =>
      typeof value === 'string' ? { type: 1, strVal: value } : { type: 0, intVal: value },
  },
  'authentication.v1.AttestationValue': stringList,
  'authentication.v1.ExtraValue': stringList,
  'authorization.v1.ExtraValue': stringList,
  'certificates.v1.ExtraValue': stringList,
  'meta.v1.Verbs': stringList,
  'apiextensions.v1.JSONSchemaPropsOrArray': {
    toJson: ({ schema, jSONSchemas }) => schema ?? jSONSchemas,
    toFields: (value) => (Array.isArray(value) ? { jSONSchemas: value } : { schema: value }),
  },
  'apiextensions.v1.JSONSchemaPropsOrBool': {
    toJson: ({ schema, allows }) => schema ?? allows ?? false,
    toFields: (value) =>
      isJsonObject(value) ? { allows: true, schema: value } : { allows: value },
  },
  'apiextensions.v1.JSONSchemaPropsOrStringArray': {
    toJson: ({ schema, property }) => schema ?? property,
    toFields: (value) => (Array.isArray(value) ? { property: value } : { schema: value }),
  },
};

/** Messages whose first field holds JSON text, which is not Base64-encoded in JSON. */
export const embeddedJsonTypes: ReadonlySet<string> = new Set([
  'runtime.RawExtension',
  'meta.v1.FieldsV1',
  'apiextensions.v1.JSON',
]);

/** The range of a JavaScript Date. */
const maxDateMs = 8.64e15;

/** RFC 3339. Go's zero time is an empty message; the first second of 1970 has both fields. */
function formatTimestamp({ seconds, nanos }: JsonObject, digits: number): string | undefined {
  if (seconds === undefined && nanos === undefined) return undefined;
  const ms = Number(integerOf(seconds)) * 1000;
  if (Math.abs(ms) > maxDateMs) throw new WireError('time out of range');
  const text = formatTime(ms);
  if (digits === 0) return text;
  return `${text.slice(0, -1)}.${String(integerOf(nanos)).padStart(9, '0').slice(0, digits)}Z`;
}

function timeFields(text: Json, digits: number): JsonObject {
  // An invalid time is encoded as unset.
  if (typeof text !== 'string') return {};
  const ms = Date.parse(text);
  if (Number.isNaN(ms)) return {};
  const seconds = Math.floor(ms / 1000);
  if (digits === 0) return { seconds, nanos: 0 };
  const fraction = /\.(\d+)/.exec(text)?.[1] ?? '';
  return { seconds, nanos: Number(fraction.slice(0, digits).padEnd(9, '0')) };
}

const integerOf = (value: Json | undefined): number | bigint =>
  typeof value === 'number' || typeof value === 'bigint' ? value : 0;
