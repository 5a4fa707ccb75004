// Handles the values that SOPS has encrypted, which have the form `ENC[…]`.
// https://fluxcd.io/flux/components/kustomize/kustomizations/#decryption
import { getObject, isSet } from '../../../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  type Json,
  type KubeObject,
} from '../../../../../apiserver/apimachinery/kube-object.js';
import type { SourceManifest } from '../../../../../apiserver/apimachinery/manifest-reader.js';
import type { FieldPath } from '../../../../../apiserver/apimachinery/yaml/field-line.js';
import { splitComplaints, withoutObject } from '../../../rules/shared/complaints.js';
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

/** Returns the path of each field that holds a substitute. */
export function listHiddenFields(value: Json | undefined, path: FieldPath = []): FieldPath[] {
  if (Array.isArray(value))
    return value.flatMap((item, index) => listHiddenFields(item, [...path, index]));
  if (isJsonObject(value))
    return Object.entries(value).flatMap(([key, it]) => listHiddenFields(it, [...path, key]));
  return typeof value === 'string' && hasHiddenValue(value) ? [path] : [];
}

/**
 * Whether an error has the field's whole path, in one of the notations of the server and of Helm:
 * `spec.ports[0].port:`, `.spec.ports[name="a"].port:`, `ServicePort.spec.ports.port` or `'/image/tag'`.
 */
function namesField(error: string, path: FieldPath): boolean {
  const segments = path.map((segment, index) => {
    if (typeof segment === 'number')
      return String.raw`(\[${segment}\]|[./]${segment}|\[\w+=[^\]]*\])?`;
    return (index === 0 ? '' : '[./]') + segment.replace(/\W/g, '\\$&');
  });
  const field = segments.join('');
  const withRoot = String.raw`(\.?[A-Z]\w*)?[./]${field}(?=[:'"> ]|$)`;
  return new RegExp(String.raw`(?<![\w./\]-])(${withRoot}|${field}:)`).test(error);
}

/** Whether each complaint of an error quotes a substitute, or names a field that holds one. */
export const isAboutHiddenValue = (error: string, hiddenFields: readonly FieldPath[]): boolean =>
  splitComplaints(error)
    .map(withoutObject)
    .every((it) => hasHiddenValue(it) || hiddenFields.some((path) => namesField(it, path)));

/** Removes the substitutes that `error` is about, or all of them if it is undefined. */
export function withoutHiddenFields(
  value: Json | undefined,
  error?: string,
  path: FieldPath = [],
): Json | undefined {
  if (typeof value === 'string' && hasHiddenValue(value))
    return error === undefined || error.includes(value) || namesField(error, path)
      ? undefined
      : value;
  if (Array.isArray(value))
    return value
      .map((it, index) => withoutHiddenFields(it, error, [...path, index]))
      .filter((it) => it !== undefined);
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).map(
    ([key, it]) => [key, withoutHiddenFields(it, error, [...path, key])] as const,
  );
  return Object.fromEntries(entries.filter(([, it]) => it !== undefined));
}
