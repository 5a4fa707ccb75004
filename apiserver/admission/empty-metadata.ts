// A custom resource has no Go type, so kube-apiserver keeps an empty `labels` that one mutation
// leaves, and the next mutation can add to it. The stored object has no such field.
import { getObject } from '../apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.ts';

const collections = ['labels', 'annotations', 'finalizers', 'ownerReferences'];

/** Returns the maps and lists in the object's metadata that are empty. */
export function findEmptyMetadata(object: JsonObject): JsonObject {
  const empty: JsonObject = {};
  for (const name of collections) {
    const value = getObject(object, 'metadata')?.[name];
    if (typeof value === 'object' && value !== null && Object.keys(value).length === 0)
      empty[name] = value;
  }
  return empty;
}

export function dropEmptyMetadata(object: KubeObject): void {
  for (const name in findEmptyMetadata(object)) Reflect.deleteProperty(object.metadata, name);
}
