// Names the immutable fields that a rejected update has changed, such as
// `spec.volumeClaimTemplates[0].spec.storageClassName`. For a PersistentVolumeClaim and a
// StatefulSet, the server's error names only `spec`, so this file compares what the request sent
// with the stored object.
import {
  getObject,
  getObjects,
  getString,
  isSet,
  quantitiesEqual,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../../../apiserver/apimachinery/kube-object.ts';
import type { RecordedRequest } from '../../../live/recorder.ts';
import type { AnyObject, Entry } from '../../snapshot/snapshot.ts';

/** The fields of `spec` that can change, for the kinds whose error does not name the field. */
const mutableFields: Readonly<Record<string, readonly string[]>> = {
  PersistentVolumeClaim: ['volumeAttributesClassName'],
  StatefulSet: [
    'minReadySeconds',
    'ordinals',
    'persistentVolumeClaimRetentionPolicy',
    'replicas',
    'revisionHistoryLimit',
    'template',
    'updateStrategy',
  ],
};

/** The server fills in these fields of a claim template, so a manifest may leave them out. */
const defaultedFields = ['apiVersion', 'kind', 'creationTimestamp', 'status', 'volumeMode'];

const unionOfKeys = (...objects: JsonObject[]): string[] => [
  ...new Set(objects.flatMap(Object.keys)),
];

/**
 * Returns the paths at which the sent value differs from the stored one.
 * @param mode With `merge`, as in a patch, a field that was not sent stays as it is. With `replace`,
 * it counts as removed. That applies inside a list, which a patch replaces as a whole.
 */
function differingPaths(
  path: string,
  sent: Json | undefined,
  stored: Json | undefined,
  mode: 'merge' | 'replace',
): string[] {
  if (Array.isArray(sent) && Array.isArray(stored) && sent.length === stored.length)
    return sent.flatMap((item, index) =>
      differingPaths(`${path}[${index}]`, item, stored[index], 'replace'),
    );
  // `quantitiesEqual` compares any two values, and tolerates the rounding of a quantity.
  if (!isJsonObject(sent) || !isJsonObject(stored))
    return quantitiesEqual(sent, stored) ? [] : [path];
  const keys = mode === 'replace' ? unionOfKeys(sent, stored) : Object.keys(sent);
  const isLeftToDefault = (key: string): boolean =>
    defaultedFields.includes(key) && !isSet(sent, key);
  return keys
    .filter((key) => !isLeftToDefault(key))
    .flatMap((key) => differingPaths(`${path}.${key}`, sent[key], stored[key], mode));
}

/** A server-side apply removes the fields of `spec` that its manager has set before, and now omits. */
function removedByApply(request: RecordedRequest, sentSpec: JsonObject, stored: AnyObject) {
  const manager = request.query.get('fieldManager');
  const owned = getObjects(stored.metadata, 'managedFields').find(
    (it) => it['manager'] === manager && it['operation'] === 'Apply',
  );
  // `fieldsV1` has the form `{ "f:spec": { "f:replicas": {} } }`.
  return Object.keys(getObject(owned, 'fieldsV1', 'f:spec') ?? {})
    .map((key) => key.slice('f:'.length))
    .filter((key) => !(key in sentSpec));
}

/**
 * Returns the paths of the immutable fields in which the request differs from the stored `object`.
 * There are none if its kind (`type`) is not in `mutableFields`, or if the body was not recorded.
 */
export function findChangedFields(request: RecordedRequest, { type, object }: Entry): string[] {
  const mutable = mutableFields[type];
  if (mutable === undefined) return [];
  const storedSpec = getObject(object, 'spec') ?? {};
  // A JSON patch has one part for each value that it sets. Any other body is a single part.
  const sentParts = request.readSentFields?.() ?? [];
  const paths = sentParts.flatMap((sent) => {
    const sentSpec = getObject(sent, 'spec') ?? {};
    // A key such as `$setElementOrder` is a directive of a strategic merge patch.
    const sentKeys = Object.keys(sentSpec).filter((key) => !key.startsWith('$'));
    return [...sentKeys, ...removedByApply(request, sentSpec, object)]
      .filter((key) => !mutable.includes(key))
      .flatMap((key) => differingPaths(`spec.${key}`, sentSpec[key], storedSpec[key], 'merge'));
  });
  // A bound claim can grow, so its size is not immutable.
  const isBound = getString(object, 'status', 'phase') === 'Bound';
  return paths.filter((path) => !isBound || path !== 'spec.resources.requests.storage');
}
