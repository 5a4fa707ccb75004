// Limits the number of fields whose ownership is tracked, because a pass over an object does not
// yield to the event loop.
import { entityTooLarge } from '../../apimachinery/api-error.ts';
import type { Type } from '../../apimachinery/compiled-type.ts';
import { isJsonObject, type Json, type KubeObject } from '../../apimachinery/kube-object.ts';
import type { WriteInput } from './ownership.ts';
import { mapFieldType } from './typed-value.ts';

/**
 * A field and its entry in managedFields take at least 18 bytes, so an object with more fields
 * would also exceed the size limit of 1.5 MiB.
 */
const maxTrackedFields = 100_000;

/** @throws 413 if `object` has too many fields, unless the stored object already has. */
export function checkFieldLimit({ type, live, isLarge }: WriteInput, object: KubeObject): void {
  if (isLarge !== true || countFields(type, object) <= maxTrackedFields) return;
  if (live !== undefined && countFields(type, live) > maxTrackedFields) return;
  throw entityTooLarge(`the object has more than ${maxTrackedFields} fields and list items`);
}

/** Counts the fields and items inside a value. An atomic map or list is owned as a whole. */
function countFields({ map, list }: Type, value: Json | undefined): number {
  let count = 0;
  if (Array.isArray(value) && list !== undefined && list.kind !== 'atomic')
    for (const item of value) count += 1 + countFields(list.item, item);
  else if (isJsonObject(value) && map?.isAtomic === false)
    for (const name in value) count += 1 + countFields(mapFieldType(map, name), value[name]);
  return count;
}
