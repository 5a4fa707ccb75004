// Drops `metadata.managedFields`, before an object is compared, logged or displayed.
import { setKey } from './json/json.ts';
import { isJsonObject, type JsonObject } from './kube-object.ts';

/** Returns a shallow copy, or the value itself if it has no managedFields. */
export function withoutManagedFields<T>(value: T): T {
  // Safe because the shape is checked before use.
  const metadata = (value as JsonObject | null | undefined)?.['metadata'];
  if (!isJsonObject(metadata) || metadata['managedFields'] === undefined) return value;
  // Deleting a field from a copy would make V8 store the copy as a hash table.
  const trimmed: JsonObject = {};
  for (const name in metadata) {
    const field = metadata[name];
    if (name !== 'managedFields' && field !== undefined) setKey(trimmed, name, field);
  }
  return { ...value, metadata: trimmed };
}
