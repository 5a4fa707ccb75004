// Coerces a stored custom resource as apiextensions does when it decodes from storage: drops
// unknown fields and malformed metadata, and applies the current defaults of its stored version.
import { chargeIteration, largeObjectBytes } from '../../../runtime/scheduler/yield.ts';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import { objectMeta, typeOf } from '../compile-type.ts';
import { findDecodeError } from '../decode-error.ts';
import { fillDefaults, maxDefaultBytes, smallDefaultBytes } from '../defaults.ts';
import type { SchemaName, TypeRegistry } from '../type-registry.ts';
import { prune } from '../prune.ts';
import { embeddedResources } from './validate-custom-resource.ts';

/** A new default in the items of a list can multiply the size of an object. */
const maxGrowthFactor = 16;

const withOmittedDefaults = new WeakSet<JsonObject | Uint8Array>();

/** Returns true if `coerceStored` has omitted defaults from the object, or from its bytes. */
export const hasOmittedDefaults = (object: JsonObject | Uint8Array): boolean =>
  withOmittedDefaults.has(object);

/** Returns `bytes`, which are `object` serialized, and lets `hasOmittedDefaults` recognize them. */
export function trackOmittedDefaults(object: JsonObject, bytes: Uint8Array): Uint8Array {
  if (withOmittedDefaults.has(object)) withOmittedDefaults.add(bytes);
  return bytes;
}

/**
 * Mutates `object` and returns whether it changed. Memory is budgeted by `storedBytes`,
 * so defaults that would make the object much larger than that are omitted.
 * docs/reference/limits.md has the limit.
 */
export function coerceStored(
  object: JsonObject,
  schema: SchemaName,
  types: TypeRegistry,
  storedBytes: number,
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
  const maxBytes = Math.min(smallDefaultBytes + maxGrowthFactor * storedBytes, maxDefaultBytes);
  const { addedBytes, isComplete } = fillDefaults(object, type, maxBytes);
  if (!isComplete) withOmittedDefaults.add(object);
  // The scheduler has been charged only for the stored size. Charging it for the defaults too makes
  // a loop over many objects yield to the event loop sooner.
  if (addedBytes > 0) chargeIteration(addedBytes / (2 * largeObjectBytes));
  return addedBytes > 0 || isChanged;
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
