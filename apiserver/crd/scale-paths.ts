// Reads and validates the fields behind the scale subresource. Paths are dot-separated field names
// such as `.spec.replicas`; the leading dot is optional.
import { invalid, type FieldError } from '../apimachinery/validation/field-error.ts';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.ts';
import { goType, goValue } from '../patch/managed-fields/go-format.ts';
import type { ScalePaths } from '../kinds/resource.ts';

export const splitScalePath = (path: string): string[] =>
  path.split('.').filter((field) => field !== '');

/** Returns the value at a path. An empty path returns undefined. */
export function valueAtPath(object: JsonObject, path: string): Json | undefined {
  if (path === '') return undefined;
  let value: Json | undefined = object;
  for (const field of splitScalePath(path))
    value = isJsonObject(value) && Object.hasOwn(value, field) ? value[field] : undefined;
  return value;
}

const maxReplicas = 2 ** 31 - 1;

/** Returns the errors that would prevent reading a custom resource as a Scale. */
export function scaleErrors(object: JsonObject, paths: ScalePaths): FieldError[] {
  return [...replicasErrors(object, paths.specReplicasPath), ...scaleStatusErrors(object, paths)];
}

export function scaleStatusErrors(object: JsonObject, paths: ScalePaths): FieldError[] {
  const { statusReplicasPath, labelSelectorPath = '' } = paths;
  const errors = replicasErrors(object, statusReplicasPath);
  const selector = valueAtPath(object, labelSelectorPath);
  if (selector !== undefined && typeof selector !== 'string')
    errors.push(
      invalid(labelSelectorPath, '', accessorError(labelSelectorPath, selector, 'string')),
    );
  return errors;
}

function replicasErrors(object: JsonObject, path: string): FieldError[] {
  const replicas = valueAtPath(object, path);
  if (replicas === undefined) return [];
  if (goType(replicas) !== 'int64')
    return [invalid(path, 0, accessorError(path, replicas, 'int64'))];
  if (Number(replicas) < 0) return [invalid(path, replicas, 'should be a non-negative integer')];
  if (Number(replicas) <= maxReplicas) return [];
  return [invalid(path, replicas, `should be less than or equal to ${maxReplicas}`)];
}

const accessorError = (path: string, value: Json, expected: string): string =>
  `${path} accessor error: ${goValue(value)} is of the type ${value === null ? '<nil>' : goType(value)}, expected ${expected}`;
