// Handles the values that SOPS has encrypted, which have the form `ENC[…]`.
// https://fluxcd.io/flux/components/kustomize/kustomizations/#decryption
import { getObject, isSet } from '../../../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  type Json,
  type KubeObject,
} from '../../../../../apiserver/apimachinery/kube-object.js';
import type { SourceManifest } from '../../../../../apiserver/apimachinery/manifest-reader.js';
import { hasHiddenValue, hiddenValueFor } from '../../../rules/shared/hidden-values.js';

export const isEncrypted = (text: string): boolean => text.includes('ENC[');

/** The value of an encrypted Secret's keys. It is JSON, because an image pull Secret needs that. */
const encryptedData = Buffer.from('{"value":"ENC[]"}').toString('base64');

function replaceEncrypted(value: Json | undefined, field: string): Json | undefined {
  if (typeof value === 'string') return value.startsWith('ENC[') ? hiddenValueFor(field) : value;
  if (Array.isArray(value)) return value.map((item) => replaceEncrypted(item, field) ?? null);
  if (!isJsonObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([k, it]) => [k, replaceEncrypted(it, k)]));
}

/** Removes the SOPS metadata. A Secret keeps its keys, so that references to them can be checked. */
export function withoutEncryption(manifest: SourceManifest): SourceManifest {
  if (!isSet(manifest.object, 'sops')) return manifest;
  const object = { ...manifest.object };
  delete object['sops'];
  if (object.kind === 'Secret') {
    const keys = Object.keys({ ...getObject(object, 'data'), ...getObject(object, 'stringData') });
    delete object['stringData'];
    object['data'] = Object.fromEntries(keys.map((key) => [key, encryptedData]));
  }
  // Safe because only strings are replaced.
  return { ...manifest, object: replaceEncrypted(object, '') as KubeObject };
}

/** Returns the names of the fields, at any depth, that have the substitute of an encrypted value. */
export function listHiddenFields(value: Json | undefined, field = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => listHiddenFields(item, field));
  if (isJsonObject(value))
    return Object.entries(value).flatMap(([k, it]) => listHiddenFields(it, k));
  return typeof value === 'string' && hasHiddenValue(value) ? [field] : [];
}

/** Whether a path in the error ends with the field, as in `spec.replicas:` or `'/image/tag'`. */
const namesField = (error: string, field: string): boolean =>
  [...error.matchAll(/(?<=[./])[\w-]+(?=[:'" ]|\[\d+\]:|$)/g)].some(([name]) => name === field);

/** Whether an error quotes a substitute, or names one of the fields that have one. */
export const isAboutHiddenValue = (error: string, hiddenFields: readonly string[]): boolean =>
  hasHiddenValue(error) || hiddenFields.some((field) => namesField(error, field));

/** Removes the substitutes that `error` is about, or all of them if it is undefined. */
export function withoutHiddenFields(
  value: Json | undefined,
  error?: string,
  field = '',
): Json | undefined {
  const isRemoved = (member: Json | undefined, name: string): boolean =>
    typeof member === 'string' &&
    hasHiddenValue(member) &&
    (error === undefined || error.includes(member) || namesField(error, name));
  if (Array.isArray(value))
    return value
      .filter((it) => !isRemoved(it, field))
      .map((it) => withoutHiddenFields(it, error, field) ?? null);
  if (!isJsonObject(value)) return value;
  const kept = Object.entries(value).filter(([key, it]) => !isRemoved(it, key));
  return Object.fromEntries(kept.map(([key, it]) => [key, withoutHiddenFields(it, error, key)]));
}
