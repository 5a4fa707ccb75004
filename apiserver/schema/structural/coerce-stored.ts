// repairStored: a custom resource as it lies in the store, whoever wrote it there, made one that can be served: unknown
// members and malformed metadata go, defaults come. By the schema as it is now of the version it was written in; source:
// apiextensions' decoding from storage.
import type { InsteadOfCopies } from '../../apimachinery/json/spliced-defaults.js';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.js';
import { objectMeta, typeOf } from '../compile-type.js';
import { decodeProblem } from '../decode-error.js';
import { fillDefaults } from '../defaults.js';
import type { SchemaName, TypeRegistry } from '../type-registry.js';
import { prune } from '../prune.js';
import { embeddedResources } from './validate-custom-resource.js';

/** Changes `object`; false: there was nothing to do. `instead`: as fillDefaults has it. */
export function repairStored(
  object: JsonObject,
  schema: SchemaName,
  types: TypeRegistry,
  instead?: InsteadOfCopies,
): boolean {
  const type = typeOf(schema, types);
  let isChanged = false;
  const { metadata } = object;
  if (!isJsonObject(metadata)) {
    object['metadata'] = { generation: 1 };
    isChanged = true;
  } else {
    isChanged = dropMalformed(metadata);
    // Very old objects have none.
    if (!metadata['generation']) {
      metadata['generation'] = 1;
      isChanged = true;
    }
  }
  for (const { resource } of embeddedResources(object, types.get(schema))) {
    const inner = resource['metadata'];
    if (isJsonObject(inner)) isChanged = dropMalformed(inner) || isChanged;
  }
  isChanged = prune(object, type).hasDropped || isChanged;
  return fillDefaults(object, type, instead).isChanged || isChanged;
}

/** Member by member: one wrong label costs all labels. */
function dropMalformed(metadata: JsonObject): boolean {
  if (decodeProblem(metadata, objectMeta()) === undefined) return false;
  for (const key of Object.keys(metadata)) {
    const value = metadata[key];
    if (value !== undefined && !fits(key, value)) Reflect.deleteProperty(metadata, key);
  }
  return true;
}

const fits = (key: string, value: Json): boolean =>
  decodeProblem(Object.fromEntries([[key, value]]), objectMeta()) === undefined;
