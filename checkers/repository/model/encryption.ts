// Handles the values that SOPS has encrypted, which have the form `ENC[…]`.
// https://fluxcd.io/flux/components/kustomize/kustomizations/#decryption
import { getObject, isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import type { FieldPath } from '../../../apiserver/apimachinery/yaml/field-line.ts';
import { findPaths } from '../../../client/diagnostics/problem.ts';
import { hasHiddenValue, hiddenValueFor } from './hidden-values.ts';
import type { RenderedManifest } from './rendering.ts';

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
export function withoutEncryption(manifest: RenderedManifest): RenderedManifest {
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
export const listHiddenFields = (value: Json | undefined): FieldPath[] =>
  findPaths(value, [], (it) => typeof it === 'string' && hasHiddenValue(it));
