// Coerces a stored custom resource as apiextensions does when it decodes from storage: drops
// unknown fields and malformed metadata, and applies the current defaults of its stored version.
import type { DefaultsSharing } from '../../apimachinery/json/spliced-defaults.js';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.js';
import { objectMeta, typeOf } from '../compile-type.js';
import { findDecodeError } from '../decode-error.js';
import { fillDefaults } from '../defaults.js';
import type { SchemaName, TypeRegistry } from '../type-registry.js';
import { prune } from '../prune.js';
import { embeddedResources } from './validate-custom-resource.js';

/** Mutates `object` and returns whether it changed. For `sharing`, see fillDefaults. */
export function coerceStored(
  object: JsonObject,
  schema: SchemaName,
  types: TypeRegistry,
  sharing?: DefaultsSharing,
): boolean {
  const type = typeOf(schema, types);
  let isChanged = false;
  const { metadata } = object;
  if (!isJsonObject(metadata)) {
    object['metadata'] = { generation: 1 };
    isChanged = true;
  } else {
    isChanged = dropMalformed(metadata);
    // Very old objects have no generation.
    if (!metadata['generation']) {
      metadata['generation'] = 1;
      isChanged = true;
    }
  }
  for (const { resource } of embeddedResources(object, types.get(schema))) {
    const embeddedMetadata = resource['metadata'];
    if (isJsonObject(embeddedMetadata)) isChanged = dropMalformed(embeddedMetadata) || isChanged;
  }
  isChanged = prune(object, type).hasDropped || isChanged;
  return fillDefaults(object, type, sharing).isChanged || isChanged;
}

/** Drops whole metadata fields, so one malformed label removes all labels. */
function dropMalformed(metadata: JsonObject): boolean {
  if (findDecodeError(metadata, objectMeta()) === undefined) return false;
  for (const key of Object.keys(metadata)) {
    const value = metadata[key];
    if (value !== undefined && !isValidMetadataField(key, value))
      Reflect.deleteProperty(metadata, key);
  }
  return true;
}

const isValidMetadataField = (key: string, value: Json): boolean =>
  findDecodeError(Object.fromEntries([[key, value]]), objectMeta()) === undefined;
