// Merges the values of a HelmRelease into one document, so that Helm gets no value of a Secret in its
// arguments, which other users of the machine can read.
// https://fluxcd.io/flux/components/helm/helmreleases/#values
import {
  getBool,
  getObject,
  getObjects,
  getString,
} from '../../../../../apiserver/apimachinery/field-accessors.js';
import { ownValue } from '../../../../../apiserver/apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../../../../apiserver/apimachinery/kube-object.js';
import { readDocuments } from '../../../../../apiserver/apimachinery/manifest-reader.js';
import { fallBackOnError } from '../../../../command.js';
import { missingKeyRule } from '../../../rules/installation/missing-key.js';
import { problemOf } from '../../../rules/rule.js';
import { hiddenValueFor } from '../../../rules/shared/hidden-values.js';
import type { GitOpsContext } from '../model/delivery.js';
import { isEncrypted } from '../model/encryption.js';
import { readData } from '../render/flux-sources.js';
import { NotRendered } from '../model/not-rendered.js';

/** Flux cannot read the values. The message quotes none of them. */
export class InvalidValues extends Error {}

function merge(base: JsonObject, overrides: JsonObject): JsonObject {
  const merged = Object.entries(overrides).map(([key, value]) => {
    const old = ownValue(base, key);
    return [key, isJsonObject(old) && isJsonObject(value) ? merge(old, value) : value] as const;
  });
  return { ...base, ...Object.fromEntries(merged) };
}

/** Reads a value as `helm --set` does. Quotes keep it a string. */
function parseValue(text: string): Json {
  const quoted = /^(['"])(.*)\1$/s.exec(text)?.[2];
  if (quoted !== undefined) return quoted;
  const items = /^\{(.*)\}$/s.exec(text)?.[1];
  return items === undefined ? parseScalar(text) : items.split(/(?<!\\),/).map(parseScalar);
}

function parseScalar(text: string): Json {
  const word = text.toLowerCase();
  if (word === 'true' || word === 'false') return word === 'true';
  if (word === 'null') return null;
  const isInteger = /^(0|-?[1-9]\d*)$/.test(text) && Number.isSafeInteger(Number(text));
  return isInteger ? Number(text) : text.replace(/\\(.)/gs, '$1');
}

/** Gives `['a.b', 'c', 0]` for `a\.b.c[0]`. Helm allows no index of more than five digits. */
const parsePath = (path: string): (string | number)[] =>
  [...path.matchAll(/\[(\d{1,5})\]|(?:\\.|[^.[])+/g)].map(([key, index]) =>
    index === undefined ? key.replace(/\\(.)/g, '$1') : Number(index),
  );

function withValueAt(parent: Json | undefined, path: (string | number)[], value: Json): Json {
  const [key, ...rest] = path;
  if (key === undefined) return value;
  if (typeof key === 'string') {
    const object = isJsonObject(parent) ? parent : {};
    return { ...object, [key]: withValueAt(ownValue(object, key), rest, value) };
  }
  const items = Array.isArray(parent) ? parent : [];
  return Array.from({ length: Math.max(items.length, key + 1) }, (_, index) =>
    index === key ? withValueAt(items[index], rest, value) : (items[index] ?? null),
  );
}

/**
 * A later entry of `valuesFrom` wins, the inline values win over those, and a `targetPath` over all.
 * @throws NotRendered if a required value is missing, or if a whole document is encrypted.
 * @throws InvalidValues
 */
export function readValues(object: KubeObject, context: GitOpsContext): JsonObject {
  let values: JsonObject = {};
  const assignments: { path: string; value: Json }[] = [];
  for (const reference of getObjects(object, 'spec', 'valuesFrom')) {
    const key = getString(reference, 'valuesKey') || 'values.yaml';
    const label = `${getString(reference, 'kind')} "${getString(reference, 'name')}"`;
    const text = ownValue(readData(reference, object, context), key);
    if (text === undefined && getBool(reference, 'optional')) continue;
    if (text === undefined) {
      const message = `${label} has no key "${key}" (valuesFrom)`;
      throw new NotRendered(message, problemOf(missingKeyRule, { message }));
    }
    const path = getString(reference, 'targetPath');
    if (path === '') values = merge(values, parseDocument(text, `the key "${key}" of ${label}`));
    else
      assignments.push({ path, value: isEncrypted(text) ? hiddenValueFor(key) : parseValue(text) });
  }
  let result: Json = merge(values, getObject(object, 'spec', 'values') ?? {});
  for (const { path, value } of assignments) result = withValueAt(result, parsePath(path), value);
  if (!isJsonObject(result)) throw new InvalidValues('a targetPath must start with a key');
  return result;
}

function parseDocument(text: string, description: string): JsonObject {
  if (isEncrypted(text)) throw new NotRendered('it needs values that are encrypted');
  const document = fallBackOnError<Json>(
    '',
    () => readDocuments(Buffer.from(text))[0]?.value ?? {},
  );
  if (isJsonObject(document)) return document;
  throw new InvalidValues(`${description} is not a YAML map of values`);
}
