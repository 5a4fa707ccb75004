// The conditions of `frontdesk wait --for`.
import {
  getInt,
  getObjects,
  getOptionalInt,
  getString,
} from '../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { JsonPathBoundsError } from '../../apiserver/crd/json-path.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { compileFlag, parseFieldPath, type FieldPath } from '../output/json-path-template.ts';

export type WaitCondition =
  | { readonly type: 'create' | 'delete' }
  | { readonly type: 'state'; readonly isMet: (object: KubeObject) => boolean };

export function parseWaitCondition(text: string): WaitCondition {
  const keyword = text.toLowerCase();
  if (keyword === 'create' || keyword === 'delete') return { type: keyword };
  const [type, argument = ''] = text.split(/=(.*)/s);
  if (type?.toLowerCase() === 'condition' && argument !== '')
    return { type: 'state', isMet: hasCondition(argument) };
  if (type === 'jsonpath') return { type: 'state', isMet: hasValue(argument) };
  throw new UsageError(
    `unrecognized condition: ${JSON.stringify(text)}; use --for=condition=NAME, jsonpath={PATH}=VALUE, create or delete`,
  );
}

/** Parses `NAME[=STATUS]`. A condition that describes an earlier generation does not count. */
function hasCondition(text: string): (object: KubeObject) => boolean {
  const [name, status = 'true'] = text.toLowerCase().split(/=(.*)/s);
  return (object) => {
    const condition = getObjects(object, 'status', 'conditions').find(
      (each) => getString(each, 'type').toLowerCase() === name,
    );
    const observed =
      getOptionalInt(condition, 'observedGeneration') ??
      getOptionalInt(object, 'status', 'observedGeneration') ??
      Infinity;
    return (
      condition !== undefined &&
      observed >= getInt(object, 'metadata', 'generation') &&
      getString(condition, 'status').toLowerCase() === status
    );
  };
}

/** Parses `{PATH}[=VALUE]`. Without a value, the field only has to exist. */
function hasValue(text: string): (object: KubeObject) => boolean {
  // The `==` of a filter is inside brackets.
  const [, pathText = '', value] = /^((?:\[[^\]]*\]|[^=])*)(?:=(.*))?$/s.exec(text) ?? [];
  if (value === '') throw new UsageError('jsonpath wait has to have a value after equal sign');
  const path = compileFlag('--for=jsonpath', parseFieldPath, pathText);
  const expected = value?.replace(/^['"]+|['"]+$/g, '').trim();
  return (object) => {
    const [found, ...others] = evaluate(path, object);
    if (found === undefined || expected === undefined) return found !== undefined;
    if (others.length > 0) throw new Error('given jsonpath expression matches more than one value');
    if (typeof found === 'object' && found !== null)
      throw new Error('jsonpath leads to a nested object or list which is not supported');
    return String(found).trim() === expected;
  };
}

/** A list that is too short for an index may still grow. */
function evaluate(path: FieldPath, object: KubeObject): ReturnType<FieldPath> {
  try {
    return path(object);
  } catch (error) {
    if (error instanceof JsonPathBoundsError) return [];
    throw error;
  }
}
