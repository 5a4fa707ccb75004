// Supports upgrading from kubectl's client-side apply, which stores its last configuration in an
// annotation. A server-side apply by "kubectl" may take over the fields in that annotation without
// conflicts, and keeps the annotation up to date.
import { goJson } from '../../apimachinery/json/go-json.ts';
import { cloneJson, parseJson } from '../../apimachinery/json/json.ts';
import { isJsonObject, type JsonObject, type KubeObject } from '../../apimachinery/kube-object.ts';
import type { Type } from '../../apimachinery/compiled-type.ts';
import { appliedFields } from './applied-fields.ts';
import { compareValues } from './compare-values.ts';
import { difference, emptySet, union, type FieldSet } from './field-set.ts';
import { typeErrors } from './type-errors.ts';

export const lastAppliedAnnotation = 'kubectl.kubernetes.io/last-applied-configuration';
/** The field manager of `kubectl apply --server-side`. Other managers get no special handling. */
export const kubectlManager = 'kubectl';
const maxAnnotationBytes = 256 * 1024;

/** Returns the fields of the last-applied configuration whose live values still match it. */
export function fieldsOfLastApplied(type: Type, live: KubeObject): FieldSet {
  const configuration = readAnnotation(live);
  if (configuration?.['apiVersion'] !== live.apiVersion) return emptySet;
  if (typeErrors(type, configuration).length > 0) return emptySet;
  const { modified, removed } = compareValues(type, configuration, live);
  return difference(appliedFields(type, configuration), union(modified, removed));
}

function readAnnotation(live: KubeObject): JsonObject | undefined {
  const text = live.metadata.annotations?.[lastAppliedAnnotation];
  if (text === undefined) return undefined;
  try {
    const value = parseJson(text);
    return isJsonObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Updates the annotation in place, if `object` has one. Removes it if the annotations would exceed
 * their size limit.
 */
export function refreshLastApplied(object: KubeObject, applied: KubeObject): void {
  const annotations = object.metadata.annotations;
  if (annotations === undefined || (annotations[lastAppliedAnnotation] ?? '') === '') return;
  const configuration = cloneJson(applied);
  delete configuration.metadata.annotations?.[lastAppliedAnnotation];
  annotations[lastAppliedAnnotation] = `${goJson(configuration)}\n`;
  const bytes = Object.entries(annotations).reduce(
    (sum, [key, value]) => sum + Buffer.byteLength(key) + Buffer.byteLength(value),
    0,
  );
  if (bytes > maxAnnotationBytes) Reflect.deleteProperty(annotations, lastAppliedAnnotation);
}
