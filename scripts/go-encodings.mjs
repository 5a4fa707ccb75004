// Finds out how Go encodes the zero value of each field in JSON, for build-schemas.mjs. Neither
// OpenAPI nor protobuf says so, but the field's type and `json` tag in types.go do.

/**
 * @import { Field } from './kubernetes-release.mjs'
 * @typedef {'omitempty' | 'nilable' | { zero: unknown }} GoEncoding
 * @typedef {{ isPointer: boolean, options: string[] }} GoField
 */

const structPattern = /^type (\w+) struct \{$(.*?)^\}/gms;
/** An embedded struct, such as ObjectMeta, has a type but no name. */
const fieldPattern = /^\t(?:\w+ +)?(\S+) +`json:"([^"]+)"/gm;

/**
 * Returns the fields of the structs in a Go file, by `Struct.jsonName`.
 *
 * @param {string} source
 */
export function parseGoFields(source) {
  /** @type {Map<string, GoField>} */
  const fields = new Map();
  for (const [, struct, body = ''] of source.matchAll(structPattern))
    for (const [, type = '', tag = ''] of body.matchAll(fieldPattern)) {
      const [name, ...options] = tag.split(',');
      fields.set(`${struct}.${name}`, { isPointer: type.startsWith('*'), options });
    }
  return fields;
}

/**
 * The JSON of the zero values that are neither a number nor an empty object.
 *
 * @type {Record<string, unknown>}
 */
const zeroByType = {
  string: '',
  bool: false,
  'meta.v1.Time': null,
  'meta.v1.MicroTime': null,
  'runtime.RawExtension': null,
  'resource.Quantity': '0',
  'intstr.IntOrString': 0,
};

/**
 * @param {Field} field
 * @param {GoField} goField
 * @returns {GoEncoding}
 */
export function encodingOf({ type, shape }, { isPointer, options }) {
  const isOmitted = options.includes('omitempty') || options.includes('omitzero');
  const isNilable = isPointer || shape === 'list' || shape === 'map' || type === 'bytes';
  if (isNilable) return isOmitted ? 'nilable' : { zero: null };
  const isStruct = type.includes('.');
  if (!isStruct && isOmitted) return 'omitempty';
  // `omitempty` has no effect on a struct, but `omitzero` has.
  if (options.includes('omitzero')) return 'nilable';
  if (type in zeroByType) return { zero: zeroByType[type] };
  return { zero: isStruct ? {} : 0 };
}
