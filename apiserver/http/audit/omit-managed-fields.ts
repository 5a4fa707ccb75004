// Applies a policy's `omitManagedFields` to a serialized response.
import { getObjects } from '../../apimachinery/field-accessors.ts';
import { parseTrustedJson, stringifyJson } from '../../apimachinery/json/json.ts';
import { metadataSpans } from '../../apimachinery/json/metadata-offsets.ts';
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.ts';
import { withoutManagedFields } from '../../apimachinery/without-managed-fields.ts';

const key = '"managedFields":';

/** Cuts the field out of an object, without parsing it. */
export function omitFromObject(json: Buffer): string {
  const { managedFields } = metadataSpans(json);
  if (managedFields === undefined) return json.toString();
  const [start, end] = managedFields;
  const before = json.toString('utf8', 0, start - key.length);
  const after = json.toString('utf8', end);
  return before.endsWith(',') ? before.slice(0, -1) + after : before + after.replace(/^,/, '');
}

/** Removes the field from each object in a Table, a PartialObjectMetadata or a list of those. */
export function omitFromConverted(json: Buffer): string {
  // Safe because the server has just serialized this object.
  const response = parseTrustedJson(json.toString()) as JsonObject;
  for (const row of getObjects(response, 'rows'))
    if (isJsonObject(row['object'])) row['object'] = withoutManagedFields(row['object']);
  if (Array.isArray(response['items']))
    response['items'] = response['items'].map(withoutManagedFields);
  return stringifyJson(withoutManagedFields(response));
}
