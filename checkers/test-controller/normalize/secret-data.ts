// Replaces the values of Secrets with digests, before two runs of a controller are compared. Each
// value is decoded and normalized first, so `expires=2026-01-02T10:00:00Z` is hashed as
// `expires=<time>`, and a time inside a Secret is ignored as in any other field.
import { createHash } from 'node:crypto';
import { getObject } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { masksIn } from '../model/masks.ts';

export const isSecretObject = ({ apiVersion, kind }: KubeObject): boolean =>
  apiVersion === 'v1' && kind === 'Secret';

/** Returns the keys and base64 values of a Secret, and nothing for another kind. */
function dataOf(object: KubeObject): [key: string, value: string][] {
  const data = isSecretObject(object) ? getObject(object, 'data') : undefined;
  return Object.entries(data ?? {}).map(([key, value]) => [
    key,
    typeof value === 'string' ? value : '',
  ]);
}

/** Latin-1 maps each byte to one character, so binary values stay distinct. */
const decode = (base64: string): string => Buffer.from(base64, 'base64').toString('latin1');

/** Returns the decoded values of a Secret, and nothing for another kind. */
export const secretTextsOf = (object: KubeObject): string[] =>
  dataOf(object).map(([, value]) => decode(value));

/**
 * Replaces each value of a Secret with a digest. Empty values and other kinds stay as they are.
 * @param normalize Replaces what varies between runs with masks such as `<time>`.
 */
export function withSecretDigests(
  object: KubeObject,
  normalize: (text: string) => string,
): KubeObject {
  const entries = dataOf(object);
  if (entries.length === 0) return object;
  const digestOf = (value: string): string => {
    if (value === '') return value;
    const text = normalize(decode(value));
    const digest = createHash('sha256').update(text).digest('base64url');
    // The masks stay visible, so that the report can list what was not compared.
    return [`sha256:${digest}`, ...masksIn(text)].join(' ');
  };
  const data = Object.fromEntries(entries.map(([key, value]) => [key, digestOf(value)]));
  return { ...object, data };
}
