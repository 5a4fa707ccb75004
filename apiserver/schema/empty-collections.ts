// Decoding drops an empty list or map, as storage does. Go keeps it until then, and a few of
// kube-apiserver's rules tell it from an absent one, so decoding records what it has dropped.
import { isSet } from '../apimachinery/field-accessors.ts';
import type { JsonObject } from '../apimachinery/kube-object.ts';

const droppedFields = new WeakMap<JsonObject, readonly string[]>();

export function dropEmptyCollection(struct: JsonObject, field: string): void {
  Reflect.deleteProperty(struct, field);
  droppedFields.set(struct, [...(droppedFields.get(struct) ?? []), field]);
}

/** Whether the request had `[]` or `{}` in this field. Copying the struct loses the record. */
export const wasSentEmpty = (struct: JsonObject, field: string): boolean =>
  droppedFields.get(struct)?.includes(field) === true;

/** Go's `field != nil`. */
export const isNonNil = (struct: JsonObject, field: string): boolean =>
  isSet(struct, field) || wasSentEmpty(struct, field);
