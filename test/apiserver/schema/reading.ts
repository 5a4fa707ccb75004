// Shared helpers for the schema tests: the built-in types, and a function that decodes a body as
// the server does.
import { decodeBody } from '../../../apiserver/schema/decode.ts';
import { loadBuiltInTypes } from '../../../apiserver/schema/type-registry.ts';
import {
  readObject,
  type FieldValidation,
  type ReadOptions,
} from '../../../apiserver/schema/read-object.ts';
import { Validator } from '../../../apiserver/schema/validator.ts';
import type { Json, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';

export const types = loadBuiltInTypes();
export const validator = new Validator(types);

export const pod = {
  gvk: { group: '', version: 'v1', kind: 'Pod' },
  schemaName: 'io.k8s.api.core.v1.Pod',
};
export const deployment = {
  gvk: { group: 'apps', version: 'v1', kind: 'Deployment' },
  schemaName: 'io.k8s.api.apps.v1.Deployment',
};
export type KindInfo = Pick<ReadOptions, 'gvk' | 'schemaName'>;

export interface ReadResult {
  readonly object: KubeObject;
  readonly warnings: string[];
}

export function read(
  body: string | Uint8Array | Json,
  kind: KindInfo = pod,
  fieldValidation: FieldValidation = 'Strict',
  mediaType = 'application/json',
): ReadResult {
  const bytes =
    body instanceof Uint8Array
      ? body
      : Buffer.from(typeof body === 'string' ? body : stringifyJson(body));
  const { value, duplicates } = decodeBody(bytes, mediaType, kind.gvk.kind);
  const warnings: string[] = [];
  const object = readObject(value, duplicates, {
    ...kind,
    fieldValidation,
    warn: (text) => warnings.push(text),
    types,
    validator,
  });
  return { object, warnings };
}

/** Returns the message of the 400 error, or 'no error'. */
export function getBadRequestMessage(...input: Parameters<typeof read>): string {
  try {
    read(...input);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 400) return error.message;
    throw error;
  }
  return 'no error';
}
