// Reads the apiVersion and kind of a document, and tells a faulty manifest from other YAML.
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import { memberAt, type Problem } from './problem.ts';
import { describeType, findMisspelled, quote } from './wording.ts';

const typeFields = ['apiVersion', 'kind'] as const;

const findKey = (object: JsonObject, name: string): string | undefined =>
  Object.hasOwn(object, name) ? name : findMisspelled(name, Object.keys(object).slice(0, 20));

/** Two keys must match, because a Chart.yaml has an apiVersion, and some values files have a kind. */
export function resemblesManifest(value: Json): boolean {
  if (Array.isArray(value))
    return value.some((item) =>
      [...typeFields, 'metadata'].every((key) => memberAt(item, [key]) !== undefined),
    );
  if (!isJsonObject(value)) return false;
  const count = typeFields.filter((name) => findKey(value, name) !== undefined).length;
  return (
    count === 2 ||
    (memberAt(value, ['metadata', 'name']) !== undefined && (count === 1 || 'spec' in value))
  );
}

/** Whether text that does not parse has two of a manifest's top-level keys. */
export function resemblesManifestText(text: string): boolean {
  const [indent = ''] = /^[ \t]*(?=[^\s#])/m.exec(text) ?? [];
  const keyStart = /^\s*[{[]/.test(text) ? '\\b' : `^[ \\t]{0,${indent.length + 2}}["']?`;
  return (
    [...typeFields, 'metadata'].filter((key) => new RegExp(`${keyStart}${key}\\b`, 'im').test(text))
      .length >= 2
  );
}

/** Returns the problems of the two fields, and the object with their keys spelled correctly. */
export function checkTypeFields(written: JsonObject): { object: JsonObject; problems: Problem[] } {
  const code = 'not-an-object';
  const problems: Problem[] = [];
  let object = written;
  if (typeFields.every((name) => findKey(written, name) === undefined))
    return {
      object,
      problems: [
        {
          code,
          path: [],
          message: 'apiVersion and kind are missing',
          hint: 'each object needs both; does a stray "---" split one in two?',
        },
      ],
    };
  for (const name of typeFields) {
    const key = findKey(object, name);
    const value = key === undefined ? null : (object[key] ?? null);
    if (key === undefined) problems.push({ code, path: [], message: `${name} is missing` });
    else if (key !== name) {
      problems.push({
        code,
        path: [key],
        isAtKey: true,
        message: `unknown field ${quote(key)}`,
        hint: `did you mean "${name}"?`,
        changes: [{ type: 'rename', key: name }],
      });
      object = { ...object, [name]: value };
      Reflect.deleteProperty(object, key);
    } else if (value === null || value === '')
      problems.push({ code, path: [key], message: `${name} must not be empty` });
    else if (typeof value !== 'string')
      problems.push({
        code,
        path: [key],
        message: `${name} must be a string, not ${describeType(value)}`,
      });
  }
  return { object, problems };
}
